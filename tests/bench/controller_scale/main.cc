// dohle_controller_scale BROKERS PARTITIONS RESTARTS: builds a cluster in simulated time, takes it through the
// scenarios below, and prints their costs as one JSON object a line. It aborts if a scenario has a wrong outcome.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/check.h>
#include <base/log.h>
#include <fmt/format.h>
#include <runtime/start_all.h>

#include "fleet.h"

namespace dohle::scale {
namespace {

using std::chrono::seconds;

constexpr std::int32_t kFirstBroker = 100;
constexpr std::int32_t kPartitionsPerTopic = 100;
constexpr std::int32_t kTopicsPerRequest = 50;

double in_ms(std::chrono::nanoseconds time) { return std::chrono::duration<double, std::milli>(time).count(); }

runtime::Task<runtime::Unit> start_after(Fleet& fleet, std::int32_t id, runtime::Duration delay) {
  co_await runtime::sleep_for(delay);
  co_await fleet.start(id);
  co_return runtime::Unit{};
}

// Over one heartbeat interval.
runtime::Task<void> start_brokers(Fleet& fleet, std::int32_t count) {
  std::vector<runtime::Task<runtime::Unit>> starts;
  starts.reserve(static_cast<std::size_t>(count));
  for (std::int32_t i = 0; i < count; ++i) {
    starts.push_back(start_after(fleet, kFirstBroker + i, runtime::Duration(seconds(2)) * i / count));
  }
  co_await runtime::start_all(std::move(starts));
}

runtime::Task<void> create_topics(Fleet& fleet, std::int32_t count) {
  for (std::int32_t created = 0; created < count;) {
    protocol::CreateTopicsRequest request;
    for (std::int32_t i = 0; i < kTopicsPerRequest && created < count; ++i) {
      auto& topic = request.topics.emplace_back();
      topic.name = fmt::format("topic-{}", created++);
      topic.num_partitions = kPartitionsPerTopic;
      topic.replication_factor = 3;
    }
    const auto response = (co_await fleet.send(request, {})).value();
    for (const auto& topic : response.topics) DOHLE_CHECK(topic.error_code == 0);
  }
}

// Gives every tenth partition another preferred leader, as a rolling restart does.
runtime::Task<void> rotate_replicas(Fleet& fleet) {
  std::vector<protocol::AlterPartitionReassignmentsRequest> requests;
  for (const auto& [name, topic] : fleet.image().topics().by_name()) {
    if (requests.empty() || requests.back().topics.size() == 10 * kTopicsPerRequest) requests.emplace_back();
    auto& reassigned = requests.back().topics.emplace_back();
    reassigned.name = name;
    for (std::int32_t index = 0; index < kPartitionsPerTopic; index += 10) {
      std::vector<std::int32_t> replicas = topic->find(index)->replicas;
      std::ranges::rotate(replicas, replicas.begin() + 1);
      reassigned.partitions.push_back({index, std::move(replicas), {}});
    }
  }
  for (const auto& request : requests) {
    const auto response = (co_await fleet.send(request, {})).value();
    DOHLE_CHECK(response.error_code == 0);
  }
}

runtime::Task<void> set_when_done(runtime::Task<void> task, bool* is_done) {
  co_await std::move(task);
  *is_done = true;
}

class Scenarios {
 public:
  Scenarios() {
    for (const auto& node : quorum_.nodes) machines_.push_back(node.get());
    machines_.push_back(&fleet_);
    run_until([this] { return quorum_.active() != nullptr; });
    before_imbalance_check_ = now() + (kImbalanceCheckInterval - 2 * kTick);
  }

  void create_cluster(std::int32_t brokers, std::int32_t partitions) {
    const std::int32_t topics = partitions / kPartitionsPerTopic;
    run(start_brokers(fleet_, brokers));
    begin();
    run(create_topics(fleet_, topics));
    propagate();
    report("creation", topics);
  }

  void idle() {
    begin();
    run_to(now() + seconds(4));
    report("idle", 4);
  }

  // From the expiry of the broker's session until all others know the new leaders.
  void broker_failure() {
    run(fleet_.stop(kFirstBroker, false));
    run_until([this] {
      if (log_end() > first_offset_ + 1) return true;  // more than a NoOp record
      begin();
      return false;
    });
    propagate();
    report("failure");
    DOHLE_CHECK(count_partitions([](const auto& p) { return p.is_in_sync(kFirstBroker) || !p.has_leader(); }) == 0);
    run(fleet_.start(kFirstBroker));
    run(fleet_.rejoin_isrs(kFirstBroker));
    propagate();
  }

  // For each broker: controlled shutdown, registration, unfencing, and its return to all ISRs.
  void rolling_restart(std::int32_t restarts) {
    begin();
    for (std::int32_t id = kFirstBroker + 1; id <= kFirstBroker + restarts; ++id) {
      run(fleet_.stop(id, true));
      run(fleet_.start(id));
      run(fleet_.rejoin_isrs(id));
      propagate();
    }
    report("restart", restarts);
    DOHLE_CHECK(count_partitions([](const auto& p) { return p.isr.size() != 3 || !p.has_leader(); }) == 0);
  }

  void preferred_elections() {
    run(rotate_replicas(fleet_));
    propagate();
    const std::int64_t due = count_partitions([](const auto& p) { return !p.has_preferred_leader(); });
    DOHLE_CHECK(due > 0 && now() < before_imbalance_check_);
    run_to(before_imbalance_check_);
    begin();
    run_until([this, due] { return log_end() >= first_offset_ + due; });
    propagate();
    report("election");
    DOHLE_CHECK(count_partitions([](const auto& p) { return !p.has_preferred_leader(); }) == 0);
  }

  // From the loss of the active controller's machine until the sessions that the next one took over would have expired.
  void controller_failover() {
    propagate();
    QuorumNode* lost = quorum_.active();
    const auto brokers = fleet_.image().cluster().brokers;
    begin();
    lost->is_powered = false;
    run_to(now() + seconds(15));
    propagate();
    report("failover");
    DOHLE_CHECK(fleet_.image().cluster().brokers == brokers);  // none was fenced
    const std::size_t standby_bytes = standby().release_metadata();
    fmt::print(R"({{"scenario": "memory", "active_mb": {}, "standby_mb": {}}})"
               "\n",
               static_cast<double>(lost->release_metadata()) / 1e6, static_cast<double>(standby_bytes) / 1e6);
  }

  void snapshot() {
    std::size_t bytes = 0;
    const auto began = thread_cpu_time();
    metadata::write_image(fleet_.image(), [&bytes](const metadata::EncodedRecord& record) {
      bytes += record.size();
      return Result<>{};
    }).value();
    fmt::print(R"({{"scenario": "snapshot", "cpu_ms": {}, "size_mb": {}}})"
               "\n",
               in_ms(thread_cpu_time() - began), static_cast<double>(bytes) / 1e6);
  }

 private:
  [[nodiscard]] runtime::MonotonicTime now() { return fleet_.shards.clock().now(); }
  [[nodiscard]] Offset log_end() { return quorum_.active()->raft->log_end(); }
  [[nodiscard]] QuorumNode& standby() {
    return **std::ranges::find_if(
        quorum_.nodes, [this](const auto& node) { return node->is_powered && node.get() != quorum_.active(); });
  }
  [[nodiscard]] std::int64_t count_partitions(bool (*matches)(const metadata::PartitionRegistration&)) const {
    std::int64_t count = 0;
    for (const auto& [id, topic] : fleet_.image().topics().by_id()) {
      for (const auto& [index, partition] : topic->partitions) count += matches(*partition) ? 1 : 0;
    }
    return count;
  }

  void run_until(const std::function<bool()>& is_done) {
    const runtime::MonotonicTime deadline = now() + seconds(60);
    while (!is_done()) {
      DOHLE_CHECK(now() < deadline);
      for (Machine* machine : machines_) machine->receive();
      for (Machine* machine : machines_) machine->advance();
    }
  }
  void run_to(runtime::MonotonicTime time) {
    run_until([this, time] { return now() >= time; });
  }
  void run(runtime::Task<void> task) {
    bool is_done = false;
    runtime::spawn_on(fleet_.shards.at(0).executor(), set_when_done(std::move(task), &is_done));
    run_until([&is_done] { return is_done; });
  }
  // Until every running broker knows that the present end of the log is committed.
  void propagate() {
    run_until([this, end = log_end()] {
      return fleet_.image().last_offset().next() >= end && std::ranges::all_of(fleet_.brokers, [end](const auto& each) {
               return each.second.lifecycle == nullptr || each.second.high_watermark >= end;
             });
    });
  }

  void begin() {
    for (Machine* machine : machines_) machine->usage = {};
    began_ = now();
    first_offset_ = log_end();
  }
  // Prints the costs since begin(), divided by `units`.
  void report(std::string_view scenario, double units = 1) {
    const Usage& active = quorum_.active()->usage;
    fmt::print(R"({{"scenario": "{}", "cpu_ms": {}, "longest_tick_ms": {}, "lifecycle_cpu_ms": {}, "fetches": {}, )"
               R"("sent_mb": {}, "records": {}, "standby_cpu_ms": {}, "broker_cpu_ms": {}, "simulated_ms": {}}})"
               "\n",
               scenario, in_ms(active.cpu) / units, in_ms(active.longest_tick), in_ms(active.lifecycle_cpu) / units,
               static_cast<double>(active.fetches) / units, static_cast<double>(active.sent_bytes) / 1e6 / units,
               static_cast<double>(log_end().value() - first_offset_.value()) / units,
               in_ms(standby().usage.cpu) / units, in_ms(quorum_.observer().usage.cpu) / units,
               in_ms(now() - began_) / units);
    begin();
  }

  Quorum quorum_;
  Fleet fleet_{quorum_};
  std::vector<Machine*> machines_;
  runtime::MonotonicTime before_imbalance_check_;
  runtime::MonotonicTime began_;
  Offset first_offset_{0};
};

}  // namespace
}  // namespace dohle::scale

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): an exception is a failed run
  using namespace dohle;
  std::vector<std::int32_t> sizes;
  for (int i = 1; i < argc; ++i) sizes.push_back(parse_number<std::int32_t>(argv[i]).value_or(0));
  if (sizes.size() != 3 || sizes[0] < 10 || sizes[1] < scale::kPartitionsPerTopic || sizes[2] < 1 || sizes[2] > 9) {
    fmt::print(stderr,
               "Usage: dohle_controller_scale BROKERS (10 or more) PARTITIONS (100 or more) RESTARTS (1 to 9)\n");
    return 2;
  }
  log::configure(log::Level::kError, log::Format::kText);
  scale::Scenarios scenarios;
  scenarios.create_cluster(sizes[0], sizes[1]);
  scenarios.idle();
  scenarios.broker_failure();
  scenarios.rolling_restart(sizes[2]);
  scenarios.preferred_elections();
  scenarios.snapshot();
  scenarios.controller_failover();
  // The machines are still running, and nothing needs their shutdown.
  std::_Exit(std::fflush(stdout) == 0 ? 0 : 1);
}
