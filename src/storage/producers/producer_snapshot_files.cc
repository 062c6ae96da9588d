#include "producers/producer_snapshot_files.h"

#include <algorithm>

#include <base/log.h>
#include <base/mark.h>

#include "files/ignoring.h"
#include "files/log_files.h"

namespace dohle::storage {

namespace {

constexpr std::uint64_t kMaxSnapshotBytes = 1U << 30U;

// Apart from the times of the appends, which a replay can only estimate.
bool is_snapshot_of(Bytes content, ProducerMap producers) {
  const auto stored = parse_producer_snapshot(content);
  if (!stored) return false;
  for (auto& [id, entry] : producers) {
    if (const auto at = stored->find(id); at != stored->end()) entry.appended_ms = at->second.last_timestamp;
  }
  return std::ranges::equal(content, format_producer_snapshot(producers));
}

}  // namespace

std::string ProducerSnapshotFiles::path(Offset offset) const {
  return runtime::join_path(directory_, file_name(offset, kSnapshotSuffix));
}

// Another one may come to lie there.
bool ProducerSnapshotFiles::forget(Offset offset) {
  if (offset == empty_) empty_.reset();
  return offsets_.erase(offset) > 0;
}

void ProducerSnapshotFiles::forget_removed_by(const ProducerSnapshotFiles& copy) {
  offsets_ = copy.offsets_;
  empty_ = copy.empty_;
}

Result<> ProducerSnapshotFiles::remove(Offset offset) {
  forget(offset);
  return ignoring(Errc::kNotFound, fs_.remove_file(path(offset)));
}

Result<> ProducerSnapshotFiles::remove_strays(const std::set<Offset>& segment_bases) {
  const std::set<Offset> all = offsets_;
  const bool newest_stays = !all.empty() && (segment_bases.empty() || *all.rbegin() > *segment_bases.rbegin());
  for (const Offset offset : all) {
    if (segment_bases.contains(offset) || (newest_stays && offset == *all.rbegin())) continue;
    DOHLE_TRY(remove(offset));
  }
  return {};
}

std::optional<WholeFile> ProducerSnapshotFiles::prepare(const ProducerState& state) const {
  if (!offsets_.empty() && *offsets_.rbegin() >= state.end()) return std::nullopt;
  return WholeFile{.path = path(state.end()),
                   .content = std::string(as_text(format_producer_snapshot(state.producers())))};
}

Result<runtime::FileRef> ProducerSnapshotFiles::write(const ProducerState& state) {
  auto snapshot = prepare(state);
  if (!snapshot) return runtime::FileRef{};
  if (auto written = snapshot->run(fs_); !written) {
    static_cast<void>(fs_.remove_file(snapshot->path));  // it may hold a part
    return std::unexpected(written.error());
  }
  offsets_.insert(state.end());
  return snapshot->file;
}

Result<bool> ProducerSnapshotFiles::load_newest(Offset upto, std::int64_t now_ms, ProducerState& state) {
  while (!offsets_.empty()) {
    auto at = offsets_.upper_bound(upto);
    if (at == offsets_.begin()) return false;
    const Offset offset = *std::prev(at);
    if (offset == empty_) {
      state.load({}, offset, now_ms);
      return true;
    }
    auto content = runtime::read_file(fs_, path(offset), kMaxSnapshotBytes);
    if (content) {
      auto producers = parse_producer_snapshot(as_bytes(*content));
      if (producers) {
        state.load(*producers, offset, now_ms);
        return true;
      }
      DOHLE_MARK("storage.older_snapshot");
      log::warn("storage", "{}: {}; using an older one", path(offset), producers.error().message);
    } else if (content.error().code != Errc::kNotFound) {
      return fail(content.error());
    }
    DOHLE_TRY(remove(offset));
  }
  return false;
}

Result<> ProducerSnapshotFiles::remove_outside(Offset low, Offset high) {
  const std::set<Offset> all = offsets_;
  for (const Offset offset : all) {
    if (offset <= low || offset > high) DOHLE_TRY(remove(offset));
  }
  return {};
}

Result<> ProducerSnapshotFiles::remove_unconfirmed(Offset low, const ProducerState& state) {
  const std::set<Offset> all = offsets_;
  for (auto at = all.upper_bound(low); at != all.end(); ++at) {
    if (*at == state.end()) {
      const auto content = runtime::read_file(fs_, path(*at), kMaxSnapshotBytes);
      if (content && is_snapshot_of(as_bytes(*content), state.producers())) continue;
    }
    DOHLE_TRY(remove(*at));
  }
  return {};
}

Result<std::string> ProducerSnapshotFiles::retire(Offset offset) {
  if (!forget(offset)) return std::string{};
  std::string to = path(offset).append(kDeletedSuffix);
  auto renamed = fs_.rename(path(offset), to);
  if (!renamed && renamed.error().code == Errc::kNotFound) return std::string{};
  if (!renamed) return fail(renamed.error());
  return to;
}

}  // namespace dohle::storage
