#include <metadata/restore.h>

#include <algorithm>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::metadata {

std::int64_t producer_id_floor(std::int64_t wall_ms) { return wall_ms * 1000; }

std::int32_t epoch_floor(std::int64_t wall_ms) {
  constexpr std::int64_t kStartOf2020Seconds = 1'577'836'800;
  constexpr std::int64_t kMaxFloor = 2'000'000'000;  // leaves room for later elections
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(wall_ms / 1000 - kStartOf2020Seconds, 0, kMaxFloor));
}

std::int64_t min_producer_id(const MetadataImage& image) {
  const ConfigMap& defaults = image.configs().of(ConfigResourceType::kBroker, "");
  const auto found = defaults.find(kMinProducerIdSetting);
  return found == defaults.end() ? 0 : parse_number<std::int64_t>(found->second).value_or(0);
}

std::optional<std::int64_t> last_restore_ms(const MetadataImage& image) {
  const std::int64_t first_id = min_producer_id(image);
  return first_id > 0 ? std::optional(first_id / producer_id_floor(1)) : std::nullopt;
}

std::string restore_marker(const MetadataImage& image) { return fmt::format("0 {}\n", min_producer_id(image)); }

}  // namespace dohle::metadata
