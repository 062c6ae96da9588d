// settle: members of one group of the consumer protocol (KIP-848), all at once, until the partitions are spread evenly.
//
//   group= members=500 topic= partitions= (as many as it has)
//
// Each has a connection and sends heartbeats as clients do: at the interval that the broker asks for, and at once when
// it has taken or given up partitions. A request here is a member that has its share; its latency counts from the
// beginning.
#include <optional>

#include <protocol/error_code.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>

#include "groups.h"
#include "loads.h"
#include "report.h"

namespace dohle::load {
namespace {

using Request = protocol::ConsumerGroupHeartbeatRequest;
using Response = protocol::ConsumerGroupHeartbeatResponse;

constexpr std::int16_t kVersion = 1;
constexpr std::int32_t kLeaves = -1;  // the epoch of a member that goes
constexpr auto kPatience = std::chrono::seconds(180);

struct Member {
  std::string id;
  std::int32_t epoch = 0;
  std::vector<Request::TopicPartitions> owned;
  std::size_t partitions = 0;
  bool is_waiting = false;
  Time next_heartbeat;
  Frame frame;
};

class ConsumerGroup final : public Load {
 public:
  ConsumerGroup(std::string name, std::string topic, std::size_t partitions, int members, const Endpoint& broker)
      : name_(std::move(name)),
        topic_(std::move(topic)),
        partitions_(partitions),
        wires_(*this, broker, members, 4096),
        members_(static_cast<std::size_t>(members)) {
    for (int i = 0; i < members; ++i) members_[static_cast<std::size_t>(i)].id = name_ + "-" + std::to_string(i);
  }

  void run(const Endpoint& broker) {
    report_.ready();
    const auto start = now();
    while (!is_settled()) {
      if (now() > start + kPatience) give_up("the group does not settle");
      const auto time = now();
      for (int i = 0; i < wires_.size(); ++i) {
        if (const Member& member = of(wires_.at(i)); !member.is_waiting && member.next_heartbeat <= time) {
          heartbeat(wires_.at(i));
        }
      }
      wires_.turn(time + std::chrono::milliseconds(20));
    }
    const auto elapsed = now() - start;
    for (int i = 0; i < wires_.size(); ++i) report_.add_latency(elapsed);
    report_.note("heartbeats", heartbeats_);
    report_.print(elapsed);
    leave(broker);
  }

  void answered(Wire& wire, Bytes bytes) override {
    Member& member = of(wire);
    const auto answer = parse_answer<Response>(bytes, kVersion);
    check_error(answer.error_code, "ConsumerGroupHeartbeat");
    member.is_waiting = false;
    member.epoch = answer.member_epoch;
    member.next_heartbeat = now() + std::chrono::milliseconds(answer.heartbeat_interval_ms);
    if (!answer.assignment) return;
    member.owned.clear();
    member.partitions = 0;
    for (const auto& topic : answer.assignment->topic_partitions) {
      member.owned.push_back({.topic_id = topic.topic_id, .partitions = topic.partitions, .unknown_tags = {}});
      member.partitions += topic.partitions.size();
    }
    heartbeat(wire);
  }

  void sent(Wire& /*wire*/) override {}

 private:
  Member& of(const Wire& wire) { return members_[static_cast<std::size_t>(wire.index())]; }

  // No member has two more than another, and all partitions have somebody.
  [[nodiscard]] bool is_settled() const {
    std::size_t owned = 0;
    const std::size_t least = partitions_ / members_.size();
    for (const Member& member : members_) {
      if (member.partitions < least || member.partitions > least + 1) return false;
      owned += member.partitions;
    }
    return owned == partitions_;
  }

  void heartbeat(Wire& wire) {
    Member& member = of(wire);
    Request request;
    request.group_id = Text(name_);
    request.member_id = Text(member.id);
    request.member_epoch = member.epoch;
    if (member.epoch == 0) {
      request.rebalance_timeout_ms = 300'000;
      request.subscribed_topic_names.emplace().emplace_back(Text(topic_));
    }
    // What has not changed is left out.
    if (member.epoch == 0 || member.next_heartbeat > now()) request.topic_partitions = member.owned;
    member.frame = make_frame(request, kVersion);
    member.is_waiting = true;
    ++heartbeats_;
    wire.send(member.frame);
  }

  void leave(const Endpoint& broker) {
    Caller caller(broker);
    for (const Member& member : members_) {
      Request request;
      request.group_id = Text(name_);
      request.member_id = Text(member.id);
      request.member_epoch = kLeaves;
      check_error(caller.call(request, kVersion).error_code, "ConsumerGroupHeartbeat of a member that leaves");
    }
  }

  std::string name_;
  std::string topic_;
  std::size_t partitions_;
  Wires wires_;
  std::vector<Member> members_;
  int heartbeats_ = 0;
  Report report_;
};

}  // namespace

void settle(const Options& options) {
  const auto broker = options.broker();
  const auto name = options.required("group");
  const auto topic = options.required("topic");
  const auto partitions = static_cast<std::size_t>(options.number("partitions", 1));
  const auto members = static_cast<int>(options.number("members", 500));
  options.check_all_used();
  wait_for_coordinator(name + "-coordinator", broker);
  ConsumerGroup(name, topic, partitions, members, broker).run(broker);
}

}  // namespace dohle::load
