#include "remote/segment_removal.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <runtime/settled_clock.h>
#include <tiering/manifest.h>

namespace dohle::broker {
namespace {

using runtime::Task;

bool is_recorded(const tiering::RemotePartition& partition, const tiering::ObjectNames::Parsed& name) {
  const auto around = partition.segments_around(name.start);
  return std::ranges::find(around, name.segment_id, &tiering::RemoteSegment::id) != around.end();
}

// The objects of one segment, as a listing shows them.
struct ListedSegment {
  tiering::ObjectNames::Parsed name;
  std::string stem;
  bool has_log = false;
  bool has_manifest = false;
  std::int64_t modified_ms = 0;  // of the newest

  [[nodiscard]] bool is_complete() const { return has_log && has_manifest; }
};
using ListedSegments = std::map<std::string, ListedSegment>;  // by stem

// A segment is recorded before its objects are written, so a sync after the listing shows every listed segment.
Task<Result<ListedSegments>> list_unrecorded(RemoteContext* context, TopicIdPartition partition, std::string topic) {
  const tiering::ObjectNames names = context->names(partition, topic);
  objects::ListRequest request{.prefix = names.folder()};
  ListedSegments out;
  do {
    DOHLE_CO_ASSIGN(const objects::ListPage page, co_await context->resources.store->list(request));
    DOHLE_CO_TRY(co_await context->metadata.sync(context->metadata.source_of(partition)));
    for (const objects::ObjectInfo& object : page.objects) {
      const auto name = names.parse(object.key);
      if (!name || is_recorded(context->metadata.find(partition), *name)) continue;
      const std::string stem = object.key.substr(0, object.key.rfind('.'));
      ListedSegment& segment = out.try_emplace(stem, ListedSegment{*name, stem}).first->second;
      segment.has_log = segment.has_log || object.key.ends_with(tiering::kLogObject);
      segment.has_manifest = segment.has_manifest || object.key.ends_with(tiering::kManifestObject);
      segment.modified_ms = std::max(segment.modified_ms, object.modified_ms);
    }
    request.page_token = page.next_page_token;
  } while (!request.page_token.empty());
  co_return out;
}

// Empty if the segment stays. The minimum age covers a sync with a leader that has just been replaced.
Task<Result<std::string_view>> find_reason_to_remove(RemoteContext* context, TopicIdPartition partition,
                                                     ListedSegment segment, const SweepRules* rules) {
  if (rules->removes_all) co_return "its topic was deleted";
  if (rules->condemned.contains(segment.name.segment_id)) co_return "an operator has requested it";
  const std::int64_t now_ms = context->here.settled_clock().wall_ms();
  if (segment.modified_ms > now_ms - (rules->min_age / std::chrono::milliseconds(1))) co_return "";
  if (!segment.is_complete()) co_return segment.name.start < rules->incomplete_below ? "it is incomplete" : "";
  if (!tiering::is_expired(segment.modified_ms, rules->config, now_ms)) co_return "";
  DOHLE_CO_ASSIGN(const auto described,
                  co_await download_description(context, segment.stem + std::string(tiering::kManifestObject),
                                                partition, segment.name));
  co_return described&& tiering::is_expired(described->max_timestamp, rules->config, now_ms) ? "it has expired" : "";
}

}  // namespace

Task<Result<>> remove_segment_objects(objects::ObjectStore* store, std::string stem) {
  for (const std::string_view suffix : tiering::kObjectSuffixes) {
    DOHLE_CO_TRY(co_await store->remove(stem + std::string(suffix)));
  }
  co_return Result<>{};
}

Task<Result<>> delete_segments(RemoteContext* context, tiering::RemotePartition::Segments due,
                               TopicIdPartition partition, std::string topic) {
  using tiering::SegmentState;
  constexpr std::size_t kBatchSegments = 100;
  std::vector<tiering::SegmentEvent> events;
  for (const tiering::RemoteSegment& segment : due) {
    if (segment.state == SegmentState::kDeleteStarted || events.size() == kBatchSegments) continue;
    events.push_back(context->event({partition, topic, segment}, SegmentState::kDeleteStarted));
  }
  if (!events.empty()) co_return co_await context->metadata.write(partition, events);
  DOHLE_CO_TRY(context->check_lease());
  due.resize(std::min(due.size(), kBatchSegments));
  Result<> removed;
  for (const tiering::RemoteSegment& segment : due) {
    const SegmentRef ref{partition, topic, segment};
    ++context->counts[topic].deletions.requests;
    removed = co_await remove_segment_objects(context->resources.store.get(), context->stem(ref));
    if (!removed) break;
    DOHLE_MARK("tiering.segment_deleted");
    events.push_back(context->event(ref, SegmentState::kDeleteFinished));
  }
  if (!events.empty()) DOHLE_CO_TRY(co_await context->metadata.write(partition, events));
  co_return removed;
}

Task<Result<std::optional<tiering::RemoteSegment>>> download_description(RemoteContext* context, std::string key,
                                                                         TopicIdPartition partition,
                                                                         tiering::ObjectNames::Parsed name) {
  const auto text = co_await context->resources.store->get(key, {0, tiering::kMaxManifestBytes + 1});
  if (!text && (text.error().code == Errc::kNotFound || text.error().code == Errc::kOffsetOutOfRange)) {
    co_return std::nullopt;
  }
  if (!text) co_return fail(text.error());
  auto described = co_await runtime::run_on(*context->resources.decoder,
                                            [&text] { return tiering::parse_described_segment(*text); });
  if (described && described->partition == partition && described->segment.id == name.segment_id &&
      described->segment.start == name.start) {
    co_return std::move(described->segment);
  }
  log::warn("tiering", "Ignoring {}: {}", key, described ? "it describes another segment" : described.error().message);
  co_return std::nullopt;
}

Task<Result<std::set<Uuid>>> sweep(RemoteContext* context, TopicIdPartition partition, std::string topic,
                                   std::function<Result<SweepRules>()> rules) {
  DOHLE_CO_ASSIGN(const ListedSegments listed, co_await list_unrecorded(context, partition, topic));
  DOHLE_CO_TRY(context->check_lease());
  DOHLE_CO_ASSIGN(const SweepRules current, rules());
  std::set<Uuid> kept;
  for (const auto& entry : listed) {
    const ListedSegment& segment = entry.second;
    DOHLE_CO_ASSIGN(const auto reason, co_await find_reason_to_remove(context, partition, segment, &current));
    if (reason.empty() && segment.is_complete()) kept.insert(segment.name.segment_id);
    if (reason.empty()) continue;
    DOHLE_MARK("tiering.orphan_removed");
    log::info("tiering", "Removing the segment {}, which has no metadata: {}", segment.stem, reason);
    DOHLE_CO_TRY(co_await remove_segment_objects(context->resources.store.get(), segment.stem));
  }
  co_return kept;
}

}  // namespace dohle::broker
