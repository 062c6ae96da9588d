#include "stored/run_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <base/crc32c.h>
#include <base/log_text.h>
#include <fmt/format.h>
#include <runtime/start_all.h>

namespace dohle::backup {
namespace {

using runtime::Task;

constexpr std::size_t kPackBytes = std::size_t{8} << 20U;
constexpr std::size_t kMaxPackUploads = 3;
// A smaller index is written again with the new packs, so that frequent runs do not make the manifest grow.
constexpr std::size_t kFullIndexChunks = 4'096;

// Without what belongs to one restore point only.
Manifest continued_manifest(Manifest base, bool is_point) {
  Manifest next{.topics = std::move(base.topics), .indexes = std::move(base.indexes)};
  if (!is_point) next.summary = std::move(base.summary);
  for (auto& [name, topic] : next.topics) {
    for (Log& log : topic.logs) log.end = log.stable;
  }
  return next;
}

}  // namespace

RunWriter::RunWriter(Archive& archive, runtime::Shard& shard)
    : archive_(archive), shard_(shard), run_(fmt::format("{:016x}", shard.random().next())) {}

std::string RunWriter::next_progress_key() { return manifest_key(shard_.clock().wall_ms(), run_, ++sequence_); }

// A prune removes manifests first, then reads those that are left, and then removes other objects. So if the
// predecessor is still there after the write, no prune removes what either refers to. False if it is gone.
Task<Result<bool>> RunWriter::write_successor(std::string key, const Manifest& manifest, std::string predecessor) {
  // This first check keeps an incomplete manifest from being visible at all, even if the process is killed.
  Result<bool> is_safe = predecessor.empty();
  if (!predecessor.empty()) is_safe = co_await archive_.exists(predecessor);
  if (!is_safe.value_or(false)) co_return is_safe;
  Result<> written = co_await archive_.write(key, encode_manifest(manifest));
  if (!written) is_safe = fail(std::move(written).error());
  if (is_safe && !predecessor.empty()) is_safe = co_await archive_.exists(predecessor);
  if (!is_safe.value_or(false)) static_cast<void>(co_await archive_.remove(key));
  co_return is_safe;
}

// Nothing if that manifest was removed meanwhile.
Task<Result<std::optional<Manifest>>> RunWriter::pin_newest(const std::string& cluster_id, bool is_full) {
  DOHLE_CO_ASSIGN(auto names, co_await archive_.list_manifests());
  Manifest manifest;
  std::string base_key;
  std::vector<std::string> damage;
  for (; !is_full && !names.empty() && base_key.empty(); names.pop_back()) {
    auto base = co_await archive_.read_manifest(names.back().key);
    if (!base && base.error().code == Errc::kNotFound) co_return std::nullopt;
    if (!base && base.error().code == Errc::kCorrupt) {
      damage.push_back(base.error().message);
      continue;
    }
    if (!base) co_return fail(base.error());
    if (base->summary.cluster_id != cluster_id) {
      co_return fail(
          Errc::kInvalidConfig,
          fmt::format("{} has backups of the cluster {}, and the source is {}; use another location, or --full",
                      archive_.name_of(), log::single_line(base->summary.cluster_id), cluster_id));
    }
    manifest = continued_manifest(std::move(*base), names.back().is_point);
    base_key = names.back().key;
  }
  for (const std::string& sentence : damage) add_sentence(manifest.summary.gaps, sentence);
  manifest.summary.cluster_id = cluster_id;
  progress_key_ = next_progress_key();
  DOHLE_CO_ASSIGN(const bool is_pinned, co_await write_successor(progress_key_, manifest, base_key));
  if (!is_pinned) co_return std::nullopt;
  co_return manifest;
}

Task<Result<Manifest>> RunWriter::begin(std::string cluster_id, bool is_full) {
  constexpr int kMaxAttempts = 10;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    DOHLE_CO_ASSIGN(auto manifest, co_await pin_newest(cluster_id, is_full));
    if (manifest) co_return std::move(*manifest);
  }
  co_return fail(Errc::kLocked, fmt::format("The newest manifest in {} keeps being removed", archive_.name_of()));
}

Task<Result<>> RunWriter::add(std::string lifetime, Chunk chunk, Bytes batches) {
  // Otherwise the reader of each broker would fill a pack of its own while the store is behind.
  const auto turn = co_await adding_.lock();
  OpenPack& pack = open_packs_[lifetime];
  chunk.position = std::ssize(pack.bytes);
  chunk.size = std::ssize(batches);
  chunk.crc32c = crc32c(batches);
  pack.chunks.push_back(std::move(chunk));
  if (pack.bytes.size() + batches.size() > kPackBytes / 8) pack.bytes.reserve(kPackBytes + (kPackBytes / 2));
  pack.bytes += as_text(batches);
  open_bytes_ += batches.size();
  while (open_bytes_ >= kPackBytes) co_await upload_largest();
  co_return uploaded_;
}

Task<void> RunWriter::upload_largest() {
  const auto largest =
      std::ranges::max_element(open_packs_, {}, [](const auto& entry) { return entry.second.bytes.size(); });
  OpenPack pack = std::move(open_packs_.extract(largest).mapped());
  open_bytes_ -= pack.bytes.size();
  const std::string key = data_key(run_, ++sequence_, "pack");
  packs_.push_back({key, std::move(pack.chunks)});
  if (pack.bytes.empty()) co_return;
  co_await await_uploads(kMaxPackUploads - 1);
  if (!uploaded_) co_return;
  std::vector<Task<Result<>>> upload;
  upload.push_back(archive_.write_pack(key, std::move(pack.bytes)));
  uploads_.push_back(runtime::start_all(std::move(upload)));
}

Task<void> RunWriter::await_uploads(std::size_t keep) {
  for (; uploads_.size() > keep; uploads_.pop_front()) {
    auto results = co_await uploads_.front();
    if (uploaded_) uploaded_ = std::move(results.front());
  }
}

Task<Result<Index>> RunWriter::finish_packs() {
  while (!open_packs_.empty()) co_await upload_largest();
  co_await await_uploads(0);
  DOHLE_CO_TRY(uploaded_);
  co_return std::exchange(packs_, {});
}

Task<Result<>> RunWriter::replace_progress(std::string key, const Manifest& manifest) {
  DOHLE_CO_ASSIGN(const bool is_written, co_await write_successor(key, manifest, progress_key_));
  if (!is_written) {
    co_return fail(Errc::kLocked, fmt::format("{} was removed, probably by a prune that took this run for dead",
                                              archive_.name_of(progress_key_)));
  }
  // Otherwise a prune removes it later.
  static_cast<void>(co_await archive_.remove(std::exchange(progress_key_, std::move(key))));
  co_return Result<>{};
}

Task<Result<>> RunWriter::checkpoint(Manifest& manifest, Index packs) {
  if (packs.empty()) co_return Result<>{};
  if (!last_index_ && !manifest.indexes.empty()) {
    DOHLE_CO_ASSIGN(last_index_, co_await archive_.read_index(manifest.indexes.back()));
  }
  Index index = std::move(last_index_).value_or(Index{});
  std::size_t chunks = 0;
  for (const Pack& pack : index) chunks += pack.chunks.size();
  if (manifest.indexes.empty() || chunks >= kFullIndexChunks) {
    index.clear();
    manifest.indexes.emplace_back();
    ++added_indexes_;
  }
  LogStarts starts;
  add_log_starts(manifest, starts);
  std::erase_if(index, [&starts](const Pack& pack) { return !is_needed(pack, starts); });
  std::ranges::move(packs, std::back_inserter(index));
  manifest.indexes.back() = data_key(run_, ++sequence_, "index");
  DOHLE_CO_TRY(co_await archive_.write(manifest.indexes.back(), encode_index(index)));
  last_index_ = std::move(index);
  co_return co_await replace_progress(next_progress_key(), manifest);
}

// Reading all would take time in proportion to the old data. A sample keeps the unneeded ones below a quarter.
Task<Result<>> RunWriter::drop_unneeded_indexes(Manifest& manifest) {
  constexpr std::size_t kSamplesPerAddedIndex = 4;
  LogStarts starts;
  add_log_starts(manifest, starts);
  std::vector<std::string>& keys = manifest.indexes;
  for (std::size_t left = kSamplesPerAddedIndex * added_indexes_; left > 0 && keys.size() > 1; --left) {
    const auto key = keys.begin() + static_cast<std::ptrdiff_t>(shard_.random().below(keys.size() - 1));
    DOHLE_CO_ASSIGN(const Index index, co_await archive_.read_index(*key));
    if (std::ranges::none_of(index, [&starts](const Pack& pack) { return is_needed(pack, starts); })) keys.erase(key);
  }
  co_return Result<>{};
}

Task<Result<>> RunWriter::publish(Manifest& manifest, Index tail) {
  DOHLE_CO_TRY(co_await drop_unneeded_indexes(manifest));
  if (!tail.empty()) {
    manifest.tail = data_key(run_, ++sequence_, "index");
    DOHLE_CO_TRY(co_await archive_.write(manifest.tail, encode_index(tail)));
  }
  co_return co_await replace_progress(manifest_key(manifest.summary.time_ms, run_, std::nullopt), manifest);
}

}  // namespace dohle::backup
