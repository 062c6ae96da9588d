// ShardTiering: compares the segment metadata with what the store has.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/io_thread.h>
#include <storage/log_manager.h>
#include <tiering/store_lease.h>
#include <tiering/store_sample.h>

#include "remote/segment_removal.h"
#include "remote/shard_tiering.h"
#include "remote/store_mount.h"

namespace dohle::broker {

using runtime::Task;

namespace {

// "Copy finished" may be the only record that is lost.
bool lacks_metadata(const tiering::RemotePartition& partition, const tiering::ObjectNames::Parsed& name) {
  return std::ranges::none_of(partition.segments_around(name.start), [&](const tiering::RemoteSegment& each) {
    return each.id == name.segment_id && each.state != tiering::SegmentState::kCopyStarted;
  });
}

// The result of looking for finished segments in the store. Neither member is set if there are none to look for.
struct StoreEvidence {
  bool is_found = false;
  std::string missing = {};  // the store's error for the first of them
};

enum class UploadedBy : std::uint8_t { kOtherBrokers, kAnyBroker };

std::vector<SegmentRef> sampled_segments(const tiering::StoreSample& sample) {
  std::vector<SegmentRef> out;
  for (const tiering::StoreSample::Entry& entry : sample.entries()) {
    for (const tiering::RemoteSegment& segment : entry.segments) out.push_back({entry.partition, entry.topic, segment});
  }
  return out;
}

// Any one object suffices, even an empty one: a store that has lost some objects is still the right one.
Task<Result<StoreEvidence>> find_any_object(RemoteContext* context, std::vector<SegmentRef> segments) {
  StoreEvidence out;
  for (const SegmentRef& ref : segments) {
    std::string missing;
    for (const std::string_view suffix : tiering::kObjectSuffixes) {
      const auto read = co_await context->resources.store->get(context->stem(ref) + std::string(suffix), {0, 1});
      if (read || read.error().code == Errc::kOffsetOutOfRange) co_return StoreEvidence{.is_found = true};
      // Without s3:ListBucket, S3 denies access to a missing object.
      if (read.error().code != Errc::kNotFound && read.error().code != Errc::kPermissionDenied) {
        co_return fail(Errc::kStorage, read.error().message);
      }
      if (missing.empty()) missing = read.error().message;
    }
    if (!out.missing.empty()) continue;
    DOHLE_CO_ASSIGN(const bool is_expected, co_await context->is_still_finished(ref));
    if (is_expected) out.missing = std::move(missing);
  }
  co_return out;
}

// Looks for the segments of a few partitions whose metadata this shard holds.
Task<Result<StoreEvidence>> find_on_shard(RemoteContext* context, UploadedBy uploaded_by, bool syncs) {
  if (context->stop.stopped()) co_return fail(Errc::kNotLeader, "the broker is stopping");
  const auto pass = context->gate.enter();
  tiering::StoreSample sample;
  if (uploaded_by == UploadedBy::kOtherBrokers) sample = tiering::StoreSample(context->here.broker().id());
  for (std::int32_t source = 0; source < context->metadata.partition_count(); ++source) {
    // After a failure, the cached metadata is used.
    if (syncs && !sample.is_full()) static_cast<void>(co_await context->metadata.sync(source));
    for (const auto& [id, remote] : context->metadata.cache(source).partitions) {
      if (const auto* state = context->here.image()->topics().find(id)) sample.add(id, remote, BrokerId(state->leader));
    }
  }
  co_return co_await find_any_object(context, sampled_segments(sample));
}

Task<Result<StoreEvidence>> find_in_cluster(RemoteContext* context, UploadedBy uploaded_by, bool syncs) {
  const std::size_t count = context->tiered.shards.size();
  StoreEvidence out;
  for (std::size_t step = 0; step < count; ++step) {
    const std::size_t index = (context->here.index() + step) % count;
    auto find = [other = context->tiered.shards[index].context, uploaded_by, syncs] {
      return find_on_shard(other, uploaded_by, syncs);
    };
    DOHLE_CO_ASSIGN(StoreEvidence found, co_await runtime::submit_to(context->here.broker().at(index).shard(), find));
    if (found.is_found) co_return found;
    if (out.missing.empty()) out = std::move(found);
  }
  co_return out;
}

// Whether the store has one of the segments; false if there are none. Fails if it has none of them.
Result<bool> require_segments(RemoteContext& context, const Result<StoreEvidence>& evidence, std::string_view owner) {
  if (!evidence) return fail(evidence.error());
  if (evidence->missing.empty()) return evidence->is_found;
  return fail(Errc::kInvalidConfig,
              fmt::format("broker {} may have the wrong store, because it finds no segment of {}: {}",
                          context.here.broker().id().value(), owner, evidence->missing));
}

Task<Result<bool>> check_store_is_shared(RemoteContext* context, bool syncs) {
  const auto evidence = co_await find_in_cluster(context, UploadedBy::kOtherBrokers, syncs);
  co_return require_segments(*context, evidence, "the other brokers");
}

}  // namespace

// Before an upload. With another bucket or an empty mount point the upload and its verification would succeed, and
// the records would be deleted from the disk although no other broker can read them. So the store must have segments
// that the metadata lists as finished, whether or not their records are still on disk.
Task<Result<>> ShardTiering::check_store(PartitionRef partition) {
  if (context_.tiered.lease_state.load() == tiering::LeaseState::kContested) co_return context_.check_lease();
  const TopicIdPartition id = partition->id();
  tiering::StoreSample sample;
  sample.add(id, context_.metadata.find(id), context_.here.broker().id());
  const auto own = co_await find_any_object(&context_, sampled_segments(sample));
  DOHLE_CO_ASSIGN(const bool has_own, require_segments(context_, own, "this partition"));
  // The first upload decides where the partition's segments are, so it needs current metadata.
  DOHLE_CO_ASSIGN(const bool is_shared, co_await check_store_is_shared(&context_, !has_own));
  if (has_own || is_shared) co_return Result<>{};
  const auto others = co_await find_in_cluster(&context_, UploadedBy::kAnyBroker, false);
  DOHLE_CO_ASSIGN(const bool has_others, require_segments(context_, others, "the other partitions"));
  const auto* const directory = std::get_if<objects::DirectoryOptions>(&context_.tiered.config.store);
  if (has_others || directory == nullptr) co_return Result<>{};
  DOHLE_CO_TRY(context_.check_open(*partition));
  runtime::FileSystem& files = context_.here.shard().files();
  const std::string log_path = partition->log().path();
  co_return co_await runtime::run_on(*context_.resources.encoder,
                                     [&] { return check_store_is_mounted(files, directory->root, log_path); });
}

// The lease is named after a directory id, which only a copy of the disk shares. Unrelated clusters can have the same
// cluster id and broker ids.
Task<void> ShardTiering::keep_lease() {
  constexpr std::uint64_t kMaxLeaseBytes = 256;
  constexpr std::chrono::seconds kTopicPollInterval{1};
  const auto pass = context_.gate.enter();
  while (context_.metadata.partition_count() == 0) {
    const auto pause = std::min<runtime::Duration>(interval_, kTopicPollInterval);
    if (!co_await runtime::sleep_for(pause, &context_.stop)) co_return;
  }
  objects::ObjectStore& store = *context_.resources.store;
  const std::string key = fmt::format("{}dohle-leases/{}", context_.tiered.config.prefix,
                                      context_.here.broker().logs().metadata_directory().id().to_string());
  tiering::StoreLease lease(context_.here.shard().random().uuid(), interval_);
  bool was_written = true;
  do {
    const auto read = co_await store.get(key, {0, kMaxLeaseBytes});
    // Without s3:ListBucket, S3 denies access to a missing object.
    const bool is_known = read || read.error().code == Errc::kNotFound ||
                          read.error().code == Errc::kOffsetOutOfRange || read.error().code == Errc::kPermissionDenied;
    if (!is_known) lease.on_read_failed();
    const auto content = is_known ? lease.on_read(read.value_or(""), now()) : std::nullopt;
    context_.tiered.lease_state.store(lease.state());
    if (lease.state() == tiering::LeaseState::kContested) {
      log::error("tiering", "{}", context_.check_lease().error().message);
      co_return;
    }
    if (!content) continue;
    const auto written = co_await store.put(key, *content, {});
    if (std::exchange(was_written, written.has_value()) && !written && !context_.stop.stopped()) {
      log::warn("tiering", "Cannot renew the lease in the object store: {}", written.error().message);
    }
  } while (co_await runtime::sleep_for(lease.interval(), &context_.stop));
}

// From the start until the store works, whether or not a topic is tiered.
Task<void> ShardTiering::report_store_problems() {
  const auto pass = context_.gate.enter();
  const objects::ListRequest request{.prefix = context_.tiered.config.prefix, .max_keys = 1};
  std::optional<Errc> reported;
  do {
    const auto listed = co_await context_.resources.store->list(request);
    if (listed && reported) log::info("tiering", "The object store works");
    if (listed || context_.stop.stopped()) break;
    const Error& error = listed.error();
    if (error.code == Errc::kPermissionDenied) {
      log::warn("tiering", "Tiered storage needs s3:ListBucket to remove orphans and to restore metadata: {}",
                error.message);
      break;
    }
    if (std::exchange(reported, error.code) != error.code) {
      log::warn("tiering", "Tiered storage {}: {}",
                objects::is_transient(error) ? "waits for the object store" : "is misconfigured", error.message);
    }
  } while (co_await runtime::sleep_for(interval_, &context_.stop));
}

// Local retention needs the result for the offsets below `end`. The metadata alone does not show that an object still
// exists, or that this broker has the same store and keys as the one that uploaded it.
void ShardTiering::start_object_checks(const PartitionRef& partition, Offset end) {
  const Offset start = partition->log().local_log_start();
  const tiering::RemotePartition& remote = context_.metadata.find(partition->id());
  ObjectChecks& checks = context_.object_checks[partition->id()];
  std::erase_if(checks.lost, [&](const Uuid& id) { return remote.find(id) == nullptr; });
  // A segment that is no longer due is checked again when it is, which may be days later.
  std::erase_if(checks.present, [&](const Uuid& id) {
    const tiering::RemoteSegment* const segment = remote.find(id);
    return segment == nullptr || std::max(segment->start, start) >= std::min(segment->end, end);
  });
  if (start >= end) checks.error.clear();
  if (start < end && !std::exchange(checks.is_running, true)) runtime::spawn(run_object_checks(partition, end));
}

Task<void> ShardTiering::run_object_checks(PartitionRef partition, Offset end) {
  const auto pass = context_.gate.enter();
  const auto checked = co_await check_objects(partition, end);
  if (!checked) {
    const TopicPartition name{partition->topic(), partition->id().partition};
    context_.report("keeping local segments, because the check of their upload", name, checked.error(),
                    &context_.counts[name.topic].copies);
  }
  ObjectChecks& checks = context_.object_checks[partition->id()];
  checks.is_running = false;
  checks.error = checked ? "" : checked.error().message;
}

// A lost segment is checked again at each review, until it is back or another one holds its offsets.
Task<Result<>> ShardTiering::check_objects(PartitionRef partition, Offset end) {
  const auto slot = co_await check_slots_.acquire();
  ObjectChecks& checks = context_.object_checks[partition->id()];
  std::set<Uuid> tried;
  Result<> outcome;
  bool has_checked_store = false;
  DOHLE_CO_TRY(context_.check_open(*partition));
  for (Offset next = partition->log().local_log_start();;) {
    next = context_.present_segments(*partition).covered_end(next, tiering::Match::kWhole);
    const auto range = context_.remote_log(*partition)
                           .only([&tried](const tiering::RemoteSegment& each) { return !tried.contains(each.id); })
                           .find(next, tiering::Match::kWhole);
    if (next >= end || !range) break;
    const SegmentRef ref{partition->id(), partition->topic(), *range->segment};
    tried.insert(ref.segment.id);
    outcome = co_await reader_.downloads().check_objects(ref);
    // The first uploads of a cluster may have gone to different stores at the same time.
    if (outcome && !std::exchange(has_checked_store, true)) {
      DOHLE_CO_TRY(co_await check_store_is_shared(&context_, false));
    }
    DOHLE_CO_TRY(context_.check_open(*partition));
    if (ref.segment.end <= partition->log().log_start()) {
      outcome = {};  // retention may have removed the objects meanwhile
      next = std::max(next, partition->log().local_log_start());
    } else if (outcome) {
      checks.present.insert(ref.segment.id);
      checks.lost.erase(ref.segment.id);
      if (partition->log().has_damage()) next_review_ = now();
    } else if (outcome.error().code == Errc::kCorrupt) {
      DOHLE_MARK("tiering.upload_lost");
      checks.lost.insert(ref.segment.id);
    } else {
      break;
    }
  }
  context_.reconcile(*partition);
  co_return outcome;
}

// For offsets that no segment holds, because records of the metadata topic were lost, or it has more partitions now.
// The manifest is a segment's last object, so a segment that has one is complete.
Task<Result<>> ShardTiering::restore_from_manifests(PartitionRef partition) {
  const TopicIdPartition id = partition->id();
  const tiering::ObjectNames names = context_.names(id, partition->topic());
  objects::ListRequest request{.prefix = names.folder()};
  do {
    DOHLE_CO_ASSIGN(const objects::ListPage page, co_await context_.resources.store->list(request));
    std::vector<tiering::SegmentEvent> events;
    for (const objects::ObjectInfo& object : page.objects) {
      const auto name = object.key.ends_with(tiering::kManifestObject) ? names.parse(object.key) : std::nullopt;
      if (!name || !lacks_metadata(context_.metadata.find(id), *name)) continue;
      DOHLE_CO_ASSIGN(const auto segment, co_await download_description(&context_, object.key, id, *name));
      if (!may_delete(*partition)) co_return fail(Errc::kNotLeader);
      if (!segment || !tiering::fills_gap(*segment, context_.remote_log(*partition), local_log_of(partition->log()))) {
        continue;
      }
      const SegmentRef ref{id, partition->topic(), *segment};
      events.push_back(context_.event(ref, tiering::SegmentState::kCopyStarted));
      events.push_back(context_.event(ref, tiering::SegmentState::kCopyFinished));
    }
    if (!events.empty()) {
      DOHLE_MARK("tiering.metadata_restored");
      DOHLE_CO_TRY(co_await context_.metadata.write(id, events));
      log::warn("tiering", "{}-{}: restored the metadata of {} remote segments from their manifests",
                partition->topic(), id.partition, events.size() / 2);
    }
    request.page_token = page.next_page_token;
  } while (!request.page_token.empty());
  co_return Result<>{};
}

}  // namespace dohle::broker
