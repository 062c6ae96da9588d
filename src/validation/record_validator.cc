#include <validation/record_validator.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <records/failed_batches.h>
#include <registry/registry_client.h>
#include <runtime/io_thread.h>

#include "batch_check.h"
#include "known_ids.h"
#include "lookup_scheduler.h"

namespace dohle::validation {
namespace {

using records::BatchPosition;
using runtime::Task;
using security::SchemaVerdict;

// In units of BatchCheck::work().
constexpr std::uint64_t kWorkOnShard = std::uint64_t{1} << 20U;
constexpr std::uint64_t kWorkPerSlice = std::uint64_t{512} << 10U;

enum class BatchFailure : std::uint8_t {
  // A retriable error, which the batches behind it must get too. A partition that does not know the producer yet would
  // append them out of order. One that does would report a gap in the sequence, at which librdkafka aborts a
  // transaction.
  kDeferred,
  // INVALID_RECORD in a transaction. librdkafka keeps its epoch and leaves a gap in the sequence. It would queue the
  // batches that get OUT_OF_ORDER_SEQUENCE_NUMBER again, never send them, and block its commit until they expire.
  kRejected,
};
// The gap remains until the producer's next transaction.
constexpr std::chrono::hours kRejectedExpiry{1};

class RegistryValidator final : public security::RecordValidator {
 public:
  RegistryValidator(runtime::Shards& shards, std::size_t shard, registry::RegistryClient registry)
      : clock_(shards.at(shard).clock()),
        registry_(std::move(registry)),
        scheduler_(
            shards.at(shard), [this](SchemaQuery query) { return fetch(std::move(query)); }, registry_.cache()),
        thread_(shards.make_io_thread(fmt::format("validate-{}", shard))) {}

  runtime::ValueTask<SchemaVerdict> validate(const security::ProducedBatch& produced,
                                             const security::SchemaRules& rules) override {
    const records::BatchView batch = *records::BatchView::parse(produced.bytes);
    const auto position = BatchPosition::of(produced.partition, produced.leader_epoch, produced.bytes);
    const runtime::MonotonicTime now = clock_.now();
    const auto earlier = failed_.failure_before(position, now.ms());
    if (earlier == BatchFailure::kDeferred) {
      return unchecked(batch, "an earlier batch of this producer is waiting for the Schema Registry");
    }
    if (earlier == BatchFailure::kRejected && !rules.counts_only) return SchemaVerdict{.is_behind_rejection = true};
    if (batch.size_bytes() <= kWorkOnShard && known_ids_.cover(produced.topic, batch, rules, registry_.cache(), now)) {
      failed_.remove(position);
      return SchemaVerdict{};
    }
    auto decompressor = batch.is_compressed() ? std::move(spare_decompressor_) : nullptr;
    if (batch.is_compressed() && decompressor == nullptr) decompressor = std::make_unique<records::Decompressor>();
    records::Decompressor* const borrowed = decompressor.get();
    Job job{batch,
            position,
            {produced.topic, rules.counts_only},
            std::move(decompressor),
            BatchCheck(produced.topic, batch, rules, borrowed)};
    const auto find_cached = [this, &job](const SchemaQuery& query) { return scheduler_.find(query, job.requester); };
    do {
      job.check.advance(kWorkOnShard, BatchCheck::Scope::kIds, find_cached);
    } while (resolve_from_cache(job));
    if (job.check.is_done()) return finish(job, job.check.take_verdict());
    return continue_on_thread(std::move(job), gate_.enter());
  }

  [[nodiscard]] security::RegistryLookups lookups() const override { return scheduler_.lookups(); }

  Task<void> close() override {
    is_closed_ = true;
    registry_.cancel();
    co_await scheduler_.close();
    co_await gate_.wait_empty();
  }

 private:
  struct Job {
    records::BatchView batch;
    BatchPosition position;
    Requester requester;
    std::unique_ptr<records::Decompressor> decompressor;
    BatchCheck check;
  };

  static SchemaVerdict unchecked(const records::BatchView& batch, std::string reason) {
    return {.unchecked_records = std::max(batch.record_count().value_or(0), 1), .unchecked_reason = std::move(reason)};
  }

  // False if the check has no query, or needs a lookup for it.
  bool resolve_from_cache(Job& job) {
    const auto& query = job.check.query();
    if (!query) return false;
    if (const QueryResult* cached = scheduler_.find(*query, job.requester)) {
      job.check.resolve(*cached);
    } else if (job.check.has_failed_query()) {
      job.check.resolve(fail(Errc::kWouldBlock, "the batch has several unknown schema ids"));
    } else {
      return false;
    }
    return true;
  }

  Task<SchemaVerdict> continue_on_thread(Job job, runtime::Gate::Pass pass) {
    const auto inside = std::move(pass);  // a parameter would live until the caller destroys the task
    BatchCheck& check = job.check;
    while (!check.is_done()) {
      if (is_closed_) co_return finish(job, unchecked(job.batch, "the broker is stopping"));
      if (const auto query = check.query(); query && !resolve_from_cache(job)) {
        check.resolve(co_await scheduler_.look_up(*query, job.requester));
      }
      co_await runtime::run_on(*thread_, [&check] {
        check.advance(check.work() + kWorkPerSlice, BatchCheck::Scope::kAll);
        return runtime::Unit{};
      });
    }
    co_return finish(job, check.take_verdict());
  }

  SchemaVerdict finish(Job& job, SchemaVerdict verdict) {
    if (job.decompressor != nullptr) spare_decompressor_ = std::move(job.decompressor);
    failed_.remove(job.position);
    if (job.requester.counts_only) return verdict;
    if (verdict.invalid_records > 0 && job.batch.is_transactional()) {
      failed_.add(job.position, BatchFailure::kRejected, clock_.now().ms(), kRejectedExpiry);
    } else if (verdict.invalid_records == 0 && verdict.unchecked_records > 0) {
      failed_.add(job.position, BatchFailure::kDeferred, clock_.now().ms());
    }
    return verdict;
  }

  Task<QueryResult> fetch(SchemaQuery query) {
    const serde::SchemaTag tag{.id = query.id};
    const auto missing = [&tag](std::string_view problem) {
      return fail(Errc::kNotFound, fmt::format("schema {} {}", tag.text(), problem));
    };
    QueryResult result = co_await registry_.fetch(query, *thread_);
    if (result || query.kind != SchemaQuery::Kind::kSchema) co_return result;
    if (is_missing(result)) co_return missing("is not registered");
    if (result.error().code == Errc::kMalformed) co_return missing("cannot be parsed: " + result.error().message);
    co_return result;
  }

  runtime::Clock& clock_;
  registry::RegistryClient registry_;
  LookupScheduler scheduler_;
  KnownIds known_ids_;
  records::FailedBatches<BatchFailure> failed_;
  std::unique_ptr<records::Decompressor> spare_decompressor_;
  bool is_closed_ = false;
  runtime::Gate gate_;
  std::unique_ptr<runtime::IoThread> thread_;
};

}  // namespace

Result<std::unique_ptr<security::RecordValidator>> make_record_validator(runtime::Shards& shards, std::size_t shard,
                                                                         const PropertyMap& settings) {
  DOHLE_ASSIGN(auto registry, registry::RegistryClient::open(shards.at(shard), settings));
  return std::make_unique<RegistryValidator>(shards, shard, std::move(registry));
}

}  // namespace dohle::validation
