// A member of a consumer group (KIP-848), heartbeat by heartbeat: reads what it is given, commits, and notes who owned
// what when. Now and then it commits what it may not any more.
#include <algorithm>
#include <set>

#include <client/consumer.h>
#include <fmt/format.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_fetch_request.h>

#include "client_program.h"
#include "reading.h"

namespace dohle::scenarios {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr auto kHeartbeatInterval = std::chrono::seconds(1);
// Of the group; an answer that took half of it may be older than what the group thinks of this member by now.
constexpr auto kSession = std::chrono::seconds(6);
constexpr std::int32_t kJoining = 0;
constexpr std::int32_t kLeaving = -1;
constexpr std::int32_t kLeavingForNow = -2;

std::string list(const std::set<TopicPartition>& partitions) {
  std::string out;
  for (const auto& partition : partitions) out += (out.empty() ? "" : ",") + partition_json(partition);
  return "[" + out + "]";
}

class YoungMemberClient final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  // Who it was, and what it had, at some time.
  struct Past {
    std::string member;
    std::int32_t epoch = 0;
    TopicPartition partition;
    std::int64_t position = 0;
  };

  Task<void> body(client::Cluster& cluster) override {
    client::ConsumerConfig config;
    config.auto_offset_reset = client::OffsetReset::kLatest;
    config.enable_auto_commit = false;
    config.fetch_max_wait_ms = 200;
    client::Consumer reader(cluster, std::move(config));
    if (arguments().choose(random(), "static", "false|true") == "true") instance_ = name();
    begin_anew();
    auto due = machine().clock().now();
    while (!finishing()) {
      if (machine().clock().now() >= due) {
        co_await heartbeat(cluster, reader);
        due = machine().clock().now() + kHeartbeatInterval;
      }
      if (owned_.empty()) {
        static_cast<void>(co_await pause(0.2));
        continue;
      }
      auto records = co_await reader.poll(200);
      if (!records) {
        note("poll_failed", sim::Json().field("why", protocol::name(records.error().code)));
        static_cast<void>(co_await pause(0.2));
        continue;
      }
      note_records(history(), name(), *records);
      for (const auto& [partition, at] : reader.positions()) positions_[partition] = at.offset;
      if (!records->empty() && random().below(3) == 0) co_await commit_positions(cluster, reader);
      if (!past_.empty() && random().below(10) == 0) co_await commit_as_before(cluster);
    }
    co_await commit_positions(cluster, reader);
    co_await leave(cluster);
    co_await reader.close();
    let_go("left", owned_);
  }

  [[nodiscard]] std::string group() const { return arguments().text("group", "g"); }
  [[nodiscard]] sim::Json fields() const {
    return sim::Json().field("g", group()).field("m", member_).field("gen", epoch_).field("young", true);
  }
  void begin_anew() {
    member_ = random().uuid().to_string();
    epoch_ = kJoining;
  }
  // What it had is told as past, in case somebody believes it later.
  void let_go(std::string_view event, const std::set<TopicPartition>& partitions) {
    if (!partitions.empty()) note(event, fields().raw("p", list(partitions)));
    for (const auto& partition : partitions) {
      const auto position = positions_.extract(partition);
      if (!position.empty()) past_.push_back({member_, epoch_, partition, position.mapped()});
    }
    constexpr std::size_t kMostPast = 8;
    if (past_.size() > kMostPast) past_.erase(past_.begin(), past_.end() - kMostPast);
    auto kept = owned_;
    for (const auto& partition : partitions) kept.erase(partition);
    owned_ = std::move(kept);
  }
  void lose_all(client::Consumer& reader) {
    let_go("lost", owned_);
    reader.assign({});
    begin_anew();
  }

  template <typename Request>
  Task<client::Answer<client::Reply<typename Request::Response>>> ask(client::Cluster& cluster, Request request) {
    const auto way = co_await cluster.coordinator(client::CoordinatorType::kGroup, group());
    if (!way) co_return std::unexpected(way.error());
    auto answer = co_await cluster.send(*way, std::move(request), {.max_version = 9});
    if (!answer) cluster.forget_coordinator(client::CoordinatorType::kGroup, group());
    co_return answer;
  }

  [[nodiscard]] protocol::ConsumerGroupHeartbeatRequest request() const {
    protocol::ConsumerGroupHeartbeatRequest out;
    out.group_id = group();
    out.member_id = member_;
    out.member_epoch = epoch_;
    if (instance_) out.instance_id = Text(*instance_);
    return out;
  }

  // Always says everything: an answer that was lost is given again.
  Task<void> heartbeat(client::Cluster& cluster, client::Consumer& reader) {
    auto beat = request();
    beat.rebalance_timeout_ms = 10'000;
    beat.subscribed_topic_names.emplace();
    for (const auto& topic : topics()) beat.subscribed_topic_names->push_back(Text(topic.name));
    beat.topic_partitions.emplace();
    for (const auto& topic : topics()) {
      const auto id = ids_.find(topic.name);
      if (id == ids_.end()) continue;
      protocol::ConsumerGroupHeartbeatRequest::TopicPartitions row;
      row.topic_id = id->second;
      for (const auto& each : owned_) {
        if (each.topic == topic.name) row.partitions.push_back(each.partition);
      }
      if (!row.partitions.empty()) beat.topic_partitions->push_back(std::move(row));
    }
    const auto sent = machine().clock().now();
    const auto answer = co_await ask(cluster, std::move(beat));
    if (machine().clock().now() - sent > kSession / 2) co_return lose_all(reader);
    if (!answer) co_return;
    const auto error = static_cast<ErrorCode>(answer->body.error_code);
    switch (error) {
      case ErrorCode::kNone:
        break;
      case ErrorCode::kNotCoordinator:
      case ErrorCode::kCoordinatorNotAvailable:
      case ErrorCode::kCoordinatorLoadInProgress:
        cluster.forget_coordinator(client::CoordinatorType::kGroup, group());
        co_return;
      case ErrorCode::kUnreleasedInstanceId:
        co_return;  // its session has not ended yet
      default:
        note("fenced", fields().field("why", protocol::name(error)));
        co_return lose_all(reader);
    }
    epoch_ = answer->body.member_epoch;
    if (answer->body.assignment) co_await take(cluster, reader, *answer->body.assignment);
  }

  Task<void> take(client::Cluster& cluster, client::Consumer& reader,
                  const protocol::ConsumerGroupHeartbeatResponse::Assignment& assignment) {
    std::set<TopicPartition> given;
    for (const auto& topic : topics()) {
      if (!ids_.contains(topic.name)) {
        const auto found = co_await cluster.topic(topic.name, 1'000);
        if (!found) co_return;
        ids_[topic.name] = (*found)->id;
      }
      for (const auto& row : assignment.topic_partitions) {
        if (row.topic_id != ids_[topic.name]) continue;
        for (const std::int32_t partition : row.partitions) given.insert({topic.name, partition});
      }
    }
    std::set<TopicPartition> revoked;
    std::ranges::set_difference(owned_, given, std::inserter(revoked, revoked.end()));
    let_go("revoked", revoked);
    std::set<TopicPartition> added;
    std::ranges::set_difference(given, owned_, std::inserter(added, added.end()));
    reader.assign({owned_.begin(), owned_.end()});
    if (added.empty()) co_return;
    note("assigned", fields().raw("p", list(added)));
    owned_.insert(added.begin(), added.end());
    const auto starts = co_await committed(cluster, added);
    if (starts.size() != added.size()) co_return lose_all(reader);
    reader.assign({owned_.begin(), owned_.end()});
    for (const auto& [partition, offset] : starts) {
      if (offset < 0) {
        reader.seek_to_beginning({partition});
      } else {
        reader.seek(partition, offset);
      }
    }
  }

  // -1 where nothing is committed; fewer than asked for when the group did not answer.
  Task<std::map<TopicPartition, std::int64_t>> committed(client::Cluster& cluster,
                                                         const std::set<TopicPartition>& partitions) {
    std::map<TopicPartition, std::int64_t> out;
    protocol::OffsetFetchRequest fetch;
    fetch.require_stable = true;
    auto& row = fetch.groups.emplace_back();
    row.group_id = group();
    row.member_id = Text(member_);
    row.member_epoch = epoch_;
    row.topics.emplace();
    for (const auto& partition : partitions) {
      auto& topic = row.topics->emplace_back();
      topic.name = partition.topic;
      topic.partition_indexes = {partition.partition};
    }
    const auto answer = co_await ask(cluster, std::move(fetch));
    if (!answer || answer->body.groups.empty() || answer->body.groups[0].error_code != 0) co_return out;
    for (const auto& topic : answer->body.groups[0].topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code == 0) out[{topic.name.str(), each.partition_index}] = each.committed_offset;
      }
    }
    co_return out;
  }

  Task<void> commit_positions(client::Cluster& cluster, client::Consumer& reader) {
    std::map<TopicPartition, std::int64_t> offsets;
    for (const auto& partition : owned_) {
      const auto position = co_await reader.position(partition, 500);
      if (position) offsets[partition] = *position;
    }
    // It may have lost some of them meanwhile.
    std::erase_if(offsets, [this](const auto& each) { return !owned_.contains(each.first); });
    if (!offsets.empty()) co_await commit(cluster, member_, epoch_, std::move(offsets));
  }

  // As somebody it was, what it had read then: unless nobody else has got the partition since, the group must refuse
  // it.
  Task<void> commit_as_before(client::Cluster& cluster) {
    const Past past = past_[random().below(past_.size())];
    co_await commit(cluster, past.member, past.epoch, {{past.partition, past.position}});
  }

  Task<void> commit(client::Cluster& cluster, std::string member, std::int32_t epoch,
                    std::map<TopicPartition, std::int64_t> offsets) {
    protocol::OffsetCommitRequest commit;
    commit.group_id = group();
    commit.member_id = member;
    commit.generation_id_or_member_epoch = epoch;
    std::string shown;
    for (const auto& [partition, offset] : offsets) {
      auto& topic = commit.topics.emplace_back();
      topic.name = partition.topic;
      auto& row = topic.partitions.emplace_back();
      row.partition_index = partition.partition;
      row.committed_offset = offset;
      shown += fmt::format("{}[\"{}\",{},{}]", shown.empty() ? "" : ",", partition.topic, partition.partition, offset);
    }
    const auto said = sim::Json()
                          .field("g", group())
                          .field("m", member)
                          .field("gen", epoch)
                          .field("young", true)
                          .field("id", ++commits_)
                          .raw("o", "[" + shown + "]");
    note("commit", said);
    const auto answer = co_await ask(cluster, std::move(commit));
    ErrorCode error = answer ? ErrorCode::kNone : answer.error().code;
    if (answer) {
      for (const auto& topic : answer->body.topics) {
        for (const auto& row : topic.partitions) {
          if (row.error_code != 0) error = static_cast<ErrorCode>(row.error_code);
        }
      }
    }
    auto outcome = said;
    if (error == ErrorCode::kNone) {
      note_answer("committed", outcome);
    } else {
      note("uncommitted", outcome.field("why", protocol::name(error)));
    }
  }

  Task<void> leave(client::Cluster& cluster) {
    auto last = request();
    last.member_epoch = instance_ && random().below(2) == 0 ? kLeavingForNow : kLeaving;
    static_cast<void>(co_await ask(cluster, std::move(last)));
  }

  std::string member_;
  std::optional<std::string> instance_;
  std::int32_t epoch_ = kJoining;
  std::set<TopicPartition> owned_;
  std::map<TopicPartition, std::int64_t> positions_;  // of the next record, where one was read
  std::map<std::string, Uuid> ids_;
  std::vector<Past> past_;
  std::int64_t commits_ = 0;
};

}  // namespace

std::unique_ptr<ClientProgram> make_young_member(ClientSurroundings surroundings) {
  return std::make_unique<YoungMemberClient>(std::move(surroundings));
}

}  // namespace dohle::scenarios
