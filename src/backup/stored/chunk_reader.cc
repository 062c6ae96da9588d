#include "stored/chunk_reader.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <runtime/start_all.h>

namespace dohle::backup {
namespace {

using runtime::Task;
using PackDownloads = std::deque<runtime::Future<std::vector<Result<LoadedPack>>>>;

constexpr std::size_t kMaxPackDownloads = 3;

Task<Result<LoadedPack>> load_pack(Archive& archive, Pack pack) {
  DOHLE_CO_ASSIGN(std::string bytes, co_await archive.read_chunks(pack));
  co_return LoadedPack{std::move(pack), std::move(bytes)};
}

// Keeps the chunks that continue a wanted range, and removes their offsets from it.
void select_chunks(Pack& pack, WantedOffsets& wanted) {
  for (Chunk& chunk : std::exchange(pack.chunks, {})) {
    const auto range = wanted.find(chunk.log);
    if (range == wanted.end() || range->second.start < chunk.from || range->second.start >= chunk.to) continue;
    range->second.start = chunk.to;
    if (chunk.to >= range->second.end) wanted.erase(range);
    pack.chunks.push_back(std::move(chunk));
  }
}

Task<Result<>> visit_downloads(PackDownloads& downloads, std::size_t keep, Meter& meter, const PackVisitor& visit) {
  while (downloads.size() > keep) {
    auto oldest = std::move(downloads.front());
    downloads.pop_front();
    auto results = co_await oldest;
    DOHLE_CO_ASSIGN(const LoadedPack loaded, std::move(results.front()));
    if (visit) DOHLE_CO_TRY(co_await visit(loaded));
    std::int64_t offsets = 0;
    for (const Chunk& chunk : loaded.pack.chunks) offsets += chunk.to - chunk.from;
    co_await meter.add(std::ssize(loaded.bytes), offsets);
  }
  co_return Result<>{};
}

Task<Result<>> download_packs(Archive& archive, const Manifest& manifest, WantedOffsets& wanted, Meter& meter,
                              const PackVisitor& visit, PackDownloads& downloads) {
  for (const std::string& key : manifest.all_indexes()) {
    if (wanted.empty()) break;
    DOHLE_CO_ASSIGN(Index index, co_await archive.read_index(key));
    for (Pack& pack : index) {
      select_chunks(pack, wanted);
      if (pack.chunks.empty()) continue;
      std::vector<Task<Result<LoadedPack>>> download;
      download.push_back(load_pack(archive, std::move(pack)));
      downloads.push_back(runtime::start_all(std::move(download)));
      DOHLE_CO_TRY(co_await visit_downloads(downloads, kMaxPackDownloads, meter, visit));
    }
  }
  co_return co_await visit_downloads(downloads, 0, meter, visit);
}

}  // namespace

Bytes LoadedPack::bytes_of(const Chunk& chunk) const {
  return as_bytes(bytes).subspan(static_cast<std::size_t>(chunk.position - pack.chunks.front().position),
                                 static_cast<std::size_t>(chunk.size));
}

Task<Result<>> read_packs(Archive& archive, const Manifest& manifest, WantedOffsets wanted, Meter& meter,
                          std::string_view phase, PackVisitor visit) {
  std::erase_if(wanted, [](const auto& entry) { return entry.second.start >= entry.second.end; });
  std::int64_t offsets = 0;
  for (const auto& [log, range] : wanted) offsets += range.end - range.start;
  meter.begin(phase, offsets);
  PackDownloads downloads;
  const Result<> read = co_await download_packs(archive, manifest, wanted, meter, visit, downloads);
  for (auto& download : downloads) co_await download;
  DOHLE_CO_TRY(read);
  for (const auto& [name, topic] : manifest.topics) {
    const auto log = std::ranges::find_if(topic.logs, [&wanted](const Log& one) { return wanted.contains(one.id); });
    if (log == topic.logs.end()) continue;
    co_return fail(Errc::kCorrupt, fmt::format("No index of the restore point has offset {} of {}-{}",
                                               wanted.at(log->id).start, name, log - topic.logs.begin()));
  }
  co_return Result<>{};
}

}  // namespace dohle::backup
