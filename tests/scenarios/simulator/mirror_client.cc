// Mirrors one topic into another with mirror::Copier. From time to time it ends without warning, as after a kill, and
// begins again from the positions that it happened to store.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <mirror/copying/copier.h>
#include <mirror/preserving/topic_links.h>

#include "client_program.h"

namespace dohle::scenarios {
namespace {

using runtime::Task;

class MirrorClient final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  Task<void> body(client::Cluster& cluster) override {
    note("mirrors", sim::Json().field("from", from_).field("to", to_));
    while (!is_complete_) {
      client::Cluster own(cluster.shard(), client_config());
      co_await live(own);
      co_await own.close();
    }
  }

  mirror::CopyRules rules() {
    const auto on_loss = [this](const std::string& /*topic*/, const std::string& text) {
      note("mirror_loss", sim::Json().field("why", text));
    };
    const auto on_sync = [this](mirror::PartitionCopy& copy, const mirror::OffsetRun& run) {
      note("mirror_sync", sim::Json()
                              .raw("tp", partition_json(copy.source()))
                              .field("up", run.upstream)
                              .field("down", run.downstream)
                              .field("length", run.length));
    };
    return {.mode = mirror::CopyMode::kBatches, .tracks_foreign_records = true, .on_loss = on_loss, .on_sync = on_sync};
  }

  Task<void> live(client::Cluster& cluster) {
    client::Admin admin(cluster);
    const auto listed = co_await admin.refresh_metadata();
    const client::TopicInfo* source = cluster.metadata().topic(from_);
    const client::TopicInfo* target = cluster.metadata().topic(to_);
    if (!listed || source == nullptr || target == nullptr) co_return;
    std::vector<mirror::CopyAssignment> assignments;
    for (const TopicPartition& key : partitions()) {
      if (key.topic == from_) assignments.push_back({key, source->id, {{to_, key.partition}, target->id, ""}});
    }
    mirror::Copier::Options options{
        .rules = rules(), .source = admin, .target = admin, .reading = cluster, .consumer = {}, .writing = &cluster};
    options.consumer.auto_offset_reset = client::OffsetReset::kEarliest;
    options.consumer.isolation_level = client::IsolationLevel::kReadCommitted;
    options.stored_position = [this](const TopicPartition& key) { return stored_[key]; };
    options.on_assigned = [](mirror::PartitionCopy& /*copy*/) {};
    options.on_forwarded = [](mirror::PartitionCopy& copy, const mirror::OutgoingBatch& /*batch*/) { copy.sync(5); };
    options.on_outdated = [] {};
    mirror::Copier copier(std::move(options));
    copier.assign(assignments);
    runtime::StopSource stop;
    runtime::Gate gate;
    runtime::spawn(maintain(copier, admin, stop, gate.enter()));
    const std::int64_t end_ms = cluster.now().ms() + 1000 * arguments().draw_int(random(), "life", "2..10");
    while (!is_complete_ && (finishing() || cluster.now().ms() < end_ms)) {
      if (!co_await copier.fetch_batches(100)) co_await runtime::sleep_for(kStep);
      copier.forward();
      if (random().below(20) != 0) continue;
      for (const TopicPartition& key : std::exchange(copier.changed(), {}))
        stored_[key] = copier.partitions().at(key).position();
    }
    stop.stop();
    cluster.cut();
    co_await gate.wait_empty();
    co_await copier.close();
  }

  // Beside the copying, as in MirrorSourceTask.
  Task<void> maintain(mirror::Copier& copier, client::Admin& admin, runtime::StopSource& stop,
                      runtime::Gate::Pass pass) {
    const auto inside = std::move(pass);
    do {
      if (!co_await copier.prepare(admin.cluster().now().ms())) static_cast<void>(co_await admin.refresh_metadata());
      if (stop.stopped()) co_return;
      copier.follow_reader();
      if (finishing()) co_await check_completion(copier, admin);
    } while (co_await runtime::sleep_for(kStep, &stop));
  }

  // The copy has to reach the ends that the source had when the faults were over.
  Task<void> check_completion(mirror::Copier& copier, client::Admin& admin) {
    for (const auto& [key, copy] : copier.partitions()) {
      if (!ends_.contains(key)) {
        const std::map<TopicPartition, std::int64_t> wanted{{key, client::kLatestTimestamp}};
        const auto ends = co_await admin.list_offsets(wanted, client::IsolationLevel::kReadCommitted);
        if (!ends.at(key)) co_return;
        ends_[key] = ends.at(key)->offset;
      }
      if (std::max<std::int64_t>(copy.position().next, 0) < ends_.at(key)) co_return;
    }
    if (std::exchange(is_complete_, true)) co_return;
    for (const auto& [key, end] : ends_) note("mirrored", sim::Json().raw("tp", partition_json(key)).field("o", end));
  }

  static constexpr std::chrono::milliseconds kStep{300};
  const std::string from_ = arguments().text("from", "");
  const std::string to_ = arguments().text("to", "");
  bool is_complete_ = false;
  std::map<TopicPartition, mirror::SourcePosition> stored_;
  std::map<TopicPartition, std::int64_t> ends_;
};

}  // namespace

std::unique_ptr<ClientProgram> make_mirror(ClientSurroundings surroundings) {
  return std::make_unique<MirrorClient>(std::move(surroundings));
}

}  // namespace dohle::scenarios
