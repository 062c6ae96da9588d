// Any sequence of StreamsGroupHeartbeat requests yields responses or errors, and records that can be replayed.
// Input: requests of version 1, one after the other.
#include <base/check.h>
#include <base/reader.h>
#include <runtime/memory/seeded_random.h>

#include "group/machine/group_machine.h"
#include "testing/test_topics.h"

namespace {

class IgnoredTimers final : public dohle::coordinator::Timers {
 public:
  void schedule(const std::string& /*key*/, std::int64_t /*delay_ms*/,
                dohle::coordinator::TimerAction /*action*/) override {}
  void cancel(const std::string& /*key*/) override {}
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;
  runtime::SeededRandom random(1);
  IgnoredTimers timers;
  const coordinator::GroupConfig config{
      .streams = {.assignment_interval_ms = 0, .initial_rebalance_delay_ms = 0, .standby_replicas = 1}};
  coordinator::TestTopics topics;
  for (const char* topic : {"t", "r", "c"}) topics.set(topic, 2);
  coordinator::GroupMachine machine(config, random, topics);
  coordinator::UndoLog undo;
  Reader reader(Bytes(data, size));
  while (const auto request = protocol::StreamsGroupHeartbeatRequest::decode(reader, 1)) {
    if (!coordinator::streams::check_heartbeat(*request)) continue;
    coordinator::Turn turn(1, 1, timers, undo);
    const auto result = machine.streams().heartbeat(turn, {.api_version = 1}, *request);
    DOHLE_CHECK(result || turn.records().empty());
    for (const auto& record : turn.records()) {
      coordinator::ReplayedRecord replayed{.offset = Offset(0), .key = record.key};
      if (record.value) replayed.value = Bytes(*record.value);
      DOHLE_CHECK(machine.replay(replayed, undo));
    }
    (void)machine.groups().describe<coordinator::streams::StreamsGroup>({request->group_id.str()}, machine.streams());
  }
  undo.revert_to(0);
  return 0;
}
