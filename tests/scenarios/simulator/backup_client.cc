// `backup`: two backups, a prune and a restore work on one faulty bucket at the same time, and each is killed now and
// then. Restores go to new names in the same cluster. `transfers`: transactions that keep the sum of all balances at 0.
#include "backup_client.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <backup/backup.h>
#include <backup/restore.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>
#include <runtime/start_all.h>

#include "memory_store.h"
#include "transactional_session.h"

namespace dohle::scenarios {
namespace {

using runtime::Task;

class TransferClient final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  // Each transfer sets the balances of one pair of accounts, so it does not depend on unknown outcomes.
  Task<void> body(client::Cluster& cluster) override {
    TransactionalSession session(cluster, name(), 8'000, arguments().choose(random(), "version", "0|2") == "2");
    const std::vector<TopicPartition> all = partitions();
    bool is_ready = false;
    for (std::int64_t amount = 1; co_await pause(0.001 * static_cast<double>(random().below(100))); ++amount) {
      is_ready = is_ready || co_await session.begin();
      const std::uint64_t pair = random().below(4);
      for (std::uint64_t side = 0; side < 2 && is_ready; ++side) {
        const std::string account = fmt::format("{}.{}.{}", name(), pair, side);
        const TransactionalSession::Value value{fmt::format("{}={}:", account, side == 0 ? amount : -amount),
                                                {account}};
        is_ready = (co_await session.write(all[(pair + side) % all.size()], {value})).has_value();
      }
      const bool commit = random().below(5) != 0;
      is_ready = is_ready && co_await session.end(commit) == TransactionalSession::Outcome::kDone;
      if (is_ready && commit)
        note_answer("transfer",
                    sim::Json().field("account", fmt::format("{}.{}.0", name(), pair)).field("amount", amount));
    }
  }
};

class BackupClient final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  struct Process {
    client::Cluster cluster;
    std::unique_ptr<objects::ObjectStore> store;
    backup::Archive archive{*store, "shop/"};
    backup::Meter meter{cluster.shard().clock(), 0};
  };
  using Job = Task<Result<>> (BackupClient::*)(Process&);

  Task<void> body(client::Cluster& cluster) override {
    shard_ = &cluster.shard();
    const objects::FaultPlan faults = objects::random_faults({.throttle = 20,
                                                              .fail = 20,
                                                              .lose_response = 20,
                                                              .hang = 3,
                                                              .late_effect = 5,
                                                              .lose_object = 20,
                                                              .corrupt = 20,
                                                              .max_delay = std::chrono::milliseconds(20)},
                                                             random());
    bucket_.faults = [this, faults](objects::Operation operation, std::string_view key) {
      const objects::Fault fault = finishing() ? objects::Fault{} : faults(operation, key);
      // Only --verify finds a pack that was damaged after the store had checked it.
      const bool is_at_rest = operation == objects::Operation::kPut && fault.kind == objects::Fault::Kind::kCorrupt;
      return is_at_rest ? objects::Fault{} : fault;
    };
    std::vector<Task<runtime::Unit>> loops;
    for (const Job job : {&BackupClient::back_up, &BackupClient::back_up, &BackupClient::prune, &BackupClient::restore})
      loops.push_back(repeat(job));
    co_await runtime::start_all(std::move(loops));
    for (const Job job : {&BackupClient::restore, &BackupClient::back_up, &BackupClient::prune, &BackupClient::verify,
                          &BackupClient::restore}) {
      const Result<> done = co_await live(job, std::chrono::seconds(60));
      if (!done) note("backup_broken", sim::Json().field("why", done.error().message));
    }
  }

  Task<runtime::Unit> repeat(Job job) {
    while (co_await pause(arguments().draw(random(), "pause", "0.1..2"))) {
      const Result<> done = co_await live(job, std::chrono::milliseconds(100 + random().below(4'000)));
      if (!done) note("backup_job_failed", sim::Json().field("why", done.error().message));
    }
    co_return runtime::Unit{};
  }

  Task<Result<>> live(Job job, runtime::Duration life) {
    Process process{{*shard_, client_config()},
                    objects::make_memory_store(bucket_, shard_->clock(), {.base = std::chrono::milliseconds(500)})};
    const runtime::TimerId kill = shard_->executor().start_timer(life, [&process] {
      process.store->cancel();
      process.cluster.cut();
    });
    Result<> done = co_await (this->*job)(process);
    shard_->executor().cancel_timer(kill);
    co_await process.cluster.close();
    co_return done;
  }

  Task<Result<>> back_up(Process& process) {
    backup::BackupOptions options{.checkpoint_ms = 200, .purge_ms = 5'000};
    for (const TopicShape& topic : topics()) options.names.topic_patterns.push_back(topic.name);
    options.names.copies_topic = [](std::string_view topic) { return !topic.starts_with("restored"); };
    options.names.copies_group = [](std::string_view /*group*/) { return true; };
    const std::int64_t began_us = history().now_us();
    DOHLE_CO_ASSIGN(const auto summary, co_await take_backup(process.cluster, process.archive, process.meter, options));
    note_answer("point", sim::Json()
                             .field("at", summary.time_ms)
                             .field("began", began_us)
                             .field("doubts", fmt::format("{}", fmt::join(summary.doubts, "; "))));
    co_return Result<>{};
  }

  Task<Result<>> prune(Process& process) {
    DOHLE_CO_TRY(co_await backup::prune(process.archive, shard_->clock().wall_ms(), {.keep_ms = 8'000}));
    co_return Result<>{};
  }

  Task<Result<>> verify(Process& process) {
    DOHLE_CO_ASSIGN(const auto names, co_await backup::list_points(process.archive));
    for (const backup::ManifestName& point : names) {
      DOHLE_CO_ASSIGN(const auto manifest, co_await process.archive.read_manifest(point.key));
      DOHLE_CO_TRY(co_await verify_point(process.archive, manifest, process.meter));
    }
    co_return Result<>{};
  }

  // Continues the previous restore, unless its point has been pruned.
  Task<Result<>> restore(Process& process) {
    if (!point_ || !bucket_.objects.contains("shop/" + point_->name.key)) {
      DOHLE_CO_ASSIGN(const auto names, co_await backup::list_points(process.archive));
      if (names.empty()) co_return Result<>{};
      DOHLE_CO_ASSIGN(point_, co_await backup::load_point(process.archive));
      ++restores_;
    }
    backup::RestoreOptions options;
    for (const auto& [topic, stored] : point_->manifest.topics) options.new_names[topic] = restored_name(topic);
    DOHLE_CO_TRY(co_await backup::restore(process.cluster, process.archive, process.meter, *point_, options));
    if (const auto noted = co_await note_restored(process.cluster); !noted)
      co_return fail(Errc::kClosed, noted.error().message);
    point_.reset();
    co_return Result<>{};
  }

  [[nodiscard]] std::string restored_name(const std::string& topic) const {
    return fmt::format("restored{}.{}", restores_, topic);
  }

  Task<client::Answer<>> note_restored(client::Cluster& cluster) {
    constexpr auto kAll = client::IsolationLevel::kReadUncommitted;
    client::Admin admin(cluster);
    DOHLE_CO_ASSIGN(auto committed, co_await admin.list_group_offsets("copiers", std::nullopt));
    std::vector<std::string> logs;
    for (const TopicPartition& source : partitions()) {
      const TopicPartition copy{restored_name(source.topic), source.partition};
      DOHLE_CO_ASSIGN(const auto bounds, (co_await mirror::list_log_bounds(admin, {copy}, kAll)).at(copy));
      std::vector<std::string> records;
      mirror::RecordReader reader(cluster, copy, bounds.start, bounds.end, kAll);
      reader.on_record([&records](const client::ConsumerRecord& record) {
        const std::string_view value = as_text(record.value.value_or(Bytes{}));
        records.push_back(fmt::format("[{},\"{}\"]", record.offset, value.substr(0, value.find(':'))));
      });
      DOHLE_CO_TRY(co_await reader.take(SIZE_MAX));
      DOHLE_CO_ASSIGN(const auto position, committed[copy]);
      logs.push_back(fmt::format(R"({{"tp":{},"end":{},"group":{},"r":[{}]}})", partition_json(source), bounds.end,
                                 position.offset, fmt::join(records, ",")));
    }
    note_answer("restored", sim::Json()
                                .field("at", point_->manifest.summary.time_ms)
                                .field("consistent", point_->manifest.summary.is_consistent() ? 1 : 0)
                                .raw("logs", fmt::format("[{}]", fmt::join(logs, ","))));
    co_return client::Answer<>{};
  }

  runtime::Shard* shard_ = nullptr;
  objects::MemoryBucket bucket_;
  std::optional<backup::RestorePoint> point_;
  int restores_ = 0;
};

}  // namespace

std::unique_ptr<ClientProgram> make_transfers(ClientSurroundings surroundings) {
  return std::make_unique<TransferClient>(std::move(surroundings));
}

std::unique_ptr<ClientProgram> make_backup(ClientSurroundings surroundings) {
  return std::make_unique<BackupClient>(std::move(surroundings));
}

}  // namespace dohle::scenarios
