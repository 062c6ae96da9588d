#include <mirror/offset_map.h>

#include <algorithm>

#include <base/base64.h>

namespace dohle::mirror {

void ForeignRange::add(const ForeignRange& more) {
  if (more.empty()) return;
  *this = empty() ? more : ForeignRange{std::min(first, more.first), std::max(end, more.end)};
}

std::int64_t ForeignRange::limit(std::int64_t position, std::int64_t wanted, std::int64_t log_start) const {
  const std::int64_t first_unread = std::max({first, position, log_start});
  return first_unread < end ? std::min(wanted, first_unread) : wanted;
}

std::optional<OffsetRun> RunTracker::add(std::int64_t upstream, std::int64_t downstream, bool replaces) {
  const bool continues = run_ && !replaces && upstream == run_->upstream + 1 && downstream == run_->downstream + 1;
  const auto ended = continues ? std::nullopt : take_sync(1);
  run_ = OffsetRun{upstream, downstream, continues ? run_->length + 1 : 1, continues ? run_->replaces : replaces};
  ++unsynced_;
  return ended;
}

std::optional<OffsetRun> RunTracker::take_sync(std::int64_t records) {
  if (unsynced_ < std::max<std::int64_t>(records, 1)) return std::nullopt;
  unsynced_ = 0;
  return run_;
}

void OffsetMap::add(OffsetRun run) {
  if (!runs_.empty() && run.first_upstream() == runs_.back().first_upstream() &&
      run.first_downstream() == runs_.back().first_downstream()) {
    runs_.pop_back();
  }
  // The target topic was re-created or truncated.
  if (run.first_downstream() < downstream_end()) *this = {};
  if (complete_runs_.empty() && !runs_.empty() && run.upstream < runs_.back().upstream) complete_runs_ = runs_;
  if (!complete_runs_.empty() && (run.replaces || run.upstream >= complete_runs_.back().upstream))
    complete_runs_.clear();
  // Records were copied again, or the source was truncated: the latest copy counts.
  while (!runs_.empty() && runs_.back().first_upstream() >= run.first_upstream()) runs_.pop_back();
  if (!runs_.empty() && runs_.back().upstream >= run.first_upstream()) {
    OffsetRun& last = runs_.back();
    const std::int64_t overlap = last.upstream - run.first_upstream() + 1;
    last = {last.upstream - overlap, last.downstream - overlap, last.length - overlap};
  }
  if (runs_.size() == kMaxRuns) {
    // Every other one of the older half goes, so runs get sparser with age.
    std::size_t kept = 0;
    for (std::size_t at = 0; at < kMaxRuns; ++at) {
      if (at % 2 == 0 || at >= kMaxRuns / 2) runs_[kept++] = runs_[at];
    }
    runs_.resize(kept);
  }
  runs_.push_back(run);
}

std::optional<std::int64_t> OffsetMap::translate(std::int64_t committed) const {
  const std::vector<OffsetRun>& runs = complete_runs_.empty() ? runs_ : complete_runs_;
  const auto next = std::ranges::upper_bound(runs, committed, {}, &OffsetRun::first_upstream);
  if (next == runs.begin()) return std::nullopt;
  const OffsetRun& run = *std::prev(next);
  return run.first_downstream() + std::min(committed - run.first_upstream(), run.length);
}

std::string translate_metadata(const std::string& metadata, const Uuid& original_id, const Uuid& copy_id) {
  const auto decoded = base64_decode(metadata);
  if (!decoded || original_id.is_zero()) return metadata;
  std::string bytes(as_text(*decoded));
  const auto id = original_id.bytes();
  const std::size_t at = bytes.find(as_text(id));
  if (at == std::string::npos) return metadata;
  return base64_encode(as_bytes(bytes.replace(at, id.size(), as_text(copy_id.bytes()))));
}

}  // namespace dohle::mirror
