// Hostile records of __consumer_offsets: whatever lies in the log, loading ends with a state or an error.
// Input: records, each two length bytes for the key and two for the value (0xffff: none), then both.
#include <coordinator/group/group_config.h>

#include <base/reader.h>

#include "group/machine/group_machine.h"
#include "testing/test_topics.h"

namespace {

class ZeroRandom final : public dohle::runtime::Random {
 public:
  std::uint64_t next() override { return 0; }
};

class NoTimers final : public dohle::coordinator::Timers {
 public:
  void schedule(const std::string&, std::int64_t, dohle::coordinator::TimerAction) override {}
  void cancel(const std::string&) override {}
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;
  ZeroRandom random;
  NoTimers timers;
  coordinator::GroupConfig config;
  coordinator::TestTopics topics;
  topics.set("t", 2);
  coordinator::GroupMachine machine(config, random, topics);
  coordinator::UndoLog undo;
  Reader reader(Bytes(data, size));
  std::int64_t offset = 0;
  while (reader.remaining() >= 4) {
    const auto key_size = reader.read<std::uint16_t>();
    const auto value_size = reader.read<std::uint16_t>();
    const Bytes key = reader.read_bytes(std::min<std::size_t>(key_size, reader.remaining()));
    coordinator::ReplayedRecord record{.offset = Offset(offset++), .key = key};
    if (value_size != 0xffff) record.value = reader.read_bytes(std::min<std::size_t>(value_size, reader.remaining()));
    (void)machine.replay(record, undo);
  }
  // A state that was loaded must bear being used.
  coordinator::Turn turn(0, 0, timers, undo);
  machine.on_loaded(turn);
  (void)machine.describe({"group"}, 6);
  (void)machine.groups().describe<coordinator::ConsumerGroup>({"group"}, machine.consumer());
  protocol::ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "group";
  heartbeat.member_id = "new";
  heartbeat.rebalance_timeout_ms = 1'000;
  heartbeat.subscribed_topic_names.emplace().push_back("t");
  heartbeat.topic_partitions.emplace();
  (void)machine.consumer().heartbeat(turn, {}, heartbeat);
  protocol::StreamsGroupHeartbeatRequest of_streams;
  of_streams.group_id = "static";
  of_streams.member_id = "b";
  of_streams.member_epoch = 3;
  (void)machine.streams().heartbeat(turn, {}, of_streams);
  (void)machine.groups().describe<coordinator::streams::StreamsGroup>({"static"}, machine.streams());
  protocol::ShareGroupHeartbeatRequest of_share;
  of_share.group_id = "group";
  of_share.member_id = "new";
  of_share.subscribed_topic_names.emplace().push_back("t");
  (void)machine.share().heartbeat(turn, {}, of_share);
  (void)machine.share().begin_initialization(turn, "group");
  (void)machine.share().begin_group_deletion(turn, "group");
  (void)machine.groups().describe<coordinator::share::ShareGroup>({"group"}, machine.share());
  machine.expire(turn);
  undo.revert_to(0);
  return 0;
}
