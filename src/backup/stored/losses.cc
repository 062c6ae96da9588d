#include <backup/stored/losses.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::backup {
namespace {

using runtime::Task;

// Its objects are markers: their keys have all that is read, so that one listing gives the state.
constexpr std::string_view kLossFolder = "losses/";

struct LossMarkers {
  std::map<std::int64_t, std::int64_t> losses;  // the last point before each, by the time when it was found
  std::int64_t accepted_ms = 0;
};

Task<Result<LossMarkers>> list_markers(Archive& archive) {
  DOHLE_CO_ASSIGN(const auto listed, co_await archive.list(kLossFolder));
  LossMarkers markers;
  for (const objects::ObjectInfo& object : listed) {
    const std::string_view name = std::string_view(object.key).substr(kLossFolder.size());
    const std::string_view times = name.substr(0, name.find('.'));
    const auto first_ms = parse_number<std::int64_t>(times.substr(0, times.find('-')));
    const auto last_ms = parse_number<std::int64_t>(times.substr(times.find('-') + 1));
    if (first_ms && name.ends_with(".accepted")) markers.accepted_ms = std::max(markers.accepted_ms, *first_ms);
    if (first_ms && last_ms && name.ends_with(".loss")) markers.losses[*first_ms] = *last_ms;
  }
  co_return markers;
}

// The bytes of the log from this offset on, if all offsets have the same size.
double bytes_from(const Log& log, std::int64_t offset) {
  const std::int64_t offsets = log.stable - std::max(offset, log.start);
  if (offsets <= 0) return 0;
  return static_cast<double>(log.bytes) * static_cast<double>(offsets) / static_cast<double>(log.stable - log.start);
}

// The bytes of `before` beyond the ends of the logs that `after` has copied again.
double truncated_bytes(const Topic& before, const Topic& after) {
  double bytes = 0;
  for (std::size_t index = 0; index < std::min(before.logs.size(), after.logs.size()); ++index)
    bytes += bytes_from(before.logs[index], after.logs[index].end);
  return bytes;
}

}  // namespace

void compare_points(const Manifest& previous, Manifest& next) {
  std::multimap<double, TopicLoss, std::greater<>> losses;  // by their bytes
  const std::int64_t previous_ms = previous.summary.time_ms;
  double all_bytes = 0;
  for (const auto& [name, before] : previous.topics) {
    double bytes = 0;
    for (const Log& log : before.logs) bytes += bytes_from(log, 0);
    all_bytes += bytes;
    const Topic* after = find_or_null(next.topics, name);
    if (after == nullptr || after->id != before.id) {
      losses.emplace(bytes, TopicLoss{name, after == nullptr ? LossKind::kVanished : LossKind::kReplaced, previous_ms});
    } else if (after->rewound_ms > before.rewound_ms) {
      losses.emplace(truncated_bytes(before, *after), TopicLoss{name, LossKind::kRewound, previous_ms});
    }
  }
  Summary& summary = next.summary;
  summary.losses.clear();
  double lost_bytes = 0;
  for (const auto& [bytes, loss] : losses) {
    lost_bytes += bytes;
    if (summary.losses.size() < kMaxSummaryItems) summary.losses.push_back(loss);
  }
  summary.lost_topics = std::ssize(losses);
  summary.has_lost_most = lost_bytes > all_bytes / 2;
}

Task<Result<LossState>> read_loss_state(Archive& archive) {
  DOHLE_CO_ASSIGN(const LossMarkers markers, co_await list_markers(archive));
  LossState state{std::nullopt, markers.accepted_ms};
  const auto first = markers.losses.upper_bound(markers.accepted_ms);
  if (first != markers.losses.end()) state.unaccepted = MajorLoss{first->first, first->second};
  co_return state;
}

Task<Result<>> record_major_loss(Archive& archive, const Summary& summary) {
  return archive.write(fmt::format("{}{}-{}.loss", kLossFolder, summary.time_ms, summary.losses.front().last_point_ms),
                       encode_index({}));
}

// The time comes from the archive, so that a clock that is ahead does not accept future losses.
Task<Result<>> accept_losses(Archive& archive) {
  DOHLE_CO_ASSIGN(const LossMarkers markers, co_await list_markers(archive));
  DOHLE_CO_ASSIGN(const auto names, co_await archive.list_manifests());
  std::int64_t time_ms = markers.losses.empty() ? 0 : markers.losses.rbegin()->first;
  for (const ManifestName& name : names) time_ms = std::max(time_ms, name.is_point ? name.time_ms : 0);
  if (time_ms <= markers.accepted_ms) co_return Result<>{};
  co_return co_await archive.write(fmt::format("{}{}.accepted", kLossFolder, time_ms), encode_index({}));
}

}  // namespace dohle::backup
