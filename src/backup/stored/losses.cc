#include <backup/stored/losses.h>

#include <algorithm>
#include <map>
#include <string>

#include <base/ascii.h>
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

}  // namespace

Task<Result<LossState>> read_loss_state(Archive& archive) {
  DOHLE_CO_ASSIGN(const LossMarkers markers, co_await list_markers(archive));
  LossState state{std::nullopt, markers.accepted_ms};
  const auto first = markers.losses.upper_bound(markers.accepted_ms);
  if (first != markers.losses.end()) state.unaccepted = MajorLoss{first->first, first->second};
  co_return state;
}

Task<Result<>> record_major_loss(Archive& archive, MajorLoss loss) {
  return archive.write(fmt::format("{}{}-{}.loss", kLossFolder, loss.found_ms, loss.last_point_ms), encode_index({}));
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
