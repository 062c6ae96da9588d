#include "stored/reclaim.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <runtime/start_all.h>

#include "stored/chunk_batches.h"

namespace dohle::backup {
namespace {

using runtime::Task;

class Reclaimer {
 public:
  Reclaimer(Archive& archive, RunWriter& writer, Manifest& manifest, bool purges)
      : archive_(archive), writer_(writer), manifest_(manifest), purges_(purges) {
    for (auto& [name, topic] : manifest.topics) {
      for (Log& log : topic.logs) logs_[log.id] = {&log, log.start};
    }
  }

  Task<Result<std::set<std::int64_t>>> run() {
    DOHLE_CO_ASSIGN(sizes_, co_await archive_.list_data());
    for (; !pending_.empty(); pending_.pop_front()) {
      const std::string& key = pending_.front();
      auto index = co_await archive_.read_index(key);
      if (!index && !is_damage(index.error())) co_return fail(index.error());
      if (index) {
        DOHLE_CO_TRY(co_await reclaim_index(key, std::move(*index)));
      } else {
        report(index.error());
      }
    }
    DOHLE_CO_TRY(co_await flush_index());
    manifest_.indexes = std::move(keys_);
    std::set<std::int64_t> incomplete;
    for (const auto& [id, found] : logs_) {
      found.log->bytes = static_cast<std::int64_t>(found.bytes);
      if (found.end < found.log->stable) incomplete.insert(id);
    }
    co_return incomplete;
  }

 private:
  // What the indexes have of a log.
  struct Found {
    Log* log = nullptr;
    std::int64_t end = 0;  // of the chunks that follow its start without a gap
    double bytes = 0;
  };

  // From 0 to 1, by offsets.
  [[nodiscard]] double live_share(const Chunk& chunk) const {
    const Found* found = find_or_null(logs_, chunk.log);
    if (found == nullptr || chunk.to <= found->log->start) return 0;
    if (chunk.from >= found->log->start) return 1;
    return static_cast<double>(chunk.to - found->log->start) / static_cast<double>(chunk.to - chunk.from);
  }

  [[nodiscard]] bool must_rewrite(const Pack& pack) const {
    bool has_deleted = false;
    double stored = 0;
    double needed = 0;
    for (const Chunk& chunk : pack.chunks) {
      const double share = live_share(chunk);
      if (share > 0 && lacks_chunk(sizes_, pack, chunk)) return true;  // which keeps only the readable chunks
      // Of a compacted log, the source may have removed a part that is not known here.
      const bool is_compacted = share > 0 && logs_.at(chunk.log).log->compacted_since_ms > 0;
      has_deleted = has_deleted || share < 1;
      stored += static_cast<double>(chunk.size);
      needed += static_cast<double>(chunk.size) * share / (is_compacted ? kMaxCompactedGrowth : 1);
    }
    return has_deleted && (purges_ || stored >= 2 * needed);
  }

  // The new pack takes the place of the old one, which keeps the chunks of each log in order.
  Task<Result<>> rewrite(Pack& pack) {
    std::erase_if(pack.chunks, [this](const Chunk& chunk) { return live_share(chunk) == 0; });
    if (pack.chunks.empty()) co_return Result<>{};
    DOHLE_CO_ASSIGN(LoadedPack loaded, co_await archive_.read_chunks(pack));
    std::vector<Chunk> chunks;
    std::string live;
    std::string buffer;
    for (Chunk& chunk : pack.chunks) {
      const Result<Bytes> batches = archive_.batches_of(loaded, chunk, buffer);
      if (!batches) {
        report(batches.error());
        continue;
      }
      const Bytes narrowed = narrow_chunk(chunk, *batches, logs_.at(chunk.log).log->start, chunk.to);
      chunk.batch_bytes = std::ssize(narrowed);
      chunk.records = count_records(chunk, narrowed);
      chunks.push_back(std::move(chunk));
      live += as_text(narrowed);
    }
    DOHLE_CO_ASSIGN(pack, co_await writer_.write_pack(std::move(chunks), std::move(live)));
    co_return Result<>{};
  }

  Task<Result<>> reclaim_index(std::string key, Index index) {
    constexpr std::size_t kConcurrentRewrites = 3;
    bool has_changed = false;
    std::vector<Task<Result<>>> rewrites;
    for (Pack& pack : index) {
      if (must_rewrite(pack)) rewrites.push_back(rewrite(pack));
      if (rewrites.empty() || (rewrites.size() < kConcurrentRewrites && &pack != &index.back())) continue;
      for (const auto results = co_await runtime::start_all(std::exchange(rewrites, {}));
           const Result<>& done : results)
        DOHLE_CO_TRY(done);
      has_changed = true;
    }
    std::erase_if(index, [](const Pack& pack) { return pack.chunks.empty(); });
    if (index.empty()) co_return Result<>{};
    for (const Pack& pack : index) add_chunks(pack);
    // Small neighbours are merged, so that the number of indexes follows the data and not its history.
    if (is_full_index(open_index_) || is_full_index(index)) DOHLE_CO_TRY(co_await flush_index());
    open_key_ = open_index_.empty() && !has_changed ? key : "";
    std::ranges::move(index, std::back_inserter(open_index_));
    co_return Result<>{};
  }

  void add_chunks(const Pack& pack) {
    for (const Chunk& chunk : pack.chunks) {
      Found* const found = find_or_null(logs_, chunk.log);
      if (found == nullptr || chunk.from > found->end || chunk.to <= found->end) continue;
      found->end = chunk.to;
      found->bytes += static_cast<double>(chunk.batch_bytes) * live_share(chunk);
    }
  }

  Task<Result<>> flush_index() {
    if (open_index_.empty()) co_return Result<>{};
    const bool is_new = open_key_.empty();
    if (is_new) {
      DOHLE_CO_ASSIGN(open_key_, co_await writer_.write_index(open_index_));
    }
    keys_.push_back(open_key_);
    open_index_.clear();
    if (!is_new || pending_.empty()) co_return Result<>{};
    manifest_.indexes = keys_;
    manifest_.indexes.insert(manifest_.indexes.end(), pending_.begin(), pending_.end());
    co_return co_await writer_.save_progress(manifest_);
  }

  void report(const Error& damage) {
    add_sentence(
        manifest_.summary.gaps,
        damage.message +
            "; earlier restore points lack its records, and this one has copied again those that the source still has");
  }

  Archive& archive_;
  RunWriter& writer_;
  Manifest& manifest_;
  bool purges_;
  ObjectSizes sizes_;
  std::map<std::int64_t, Found> logs_;  // by id
  std::vector<std::string> keys_;       // of the finished indexes
  Index open_index_;                    // follows them
  std::string open_key_;                // if an object has exactly `open_index_`
  std::deque<std::string> pending_{manifest_.indexes.begin(), manifest_.indexes.end()};  // follow it
};

}  // namespace

Task<Result<std::set<std::int64_t>>> reclaim_space(Archive& archive, RunWriter& writer, Manifest& manifest,
                                                   bool purges) {
  Reclaimer reclaimer(archive, writer, manifest, purges);
  co_return co_await reclaimer.run();
}

}  // namespace dohle::backup
