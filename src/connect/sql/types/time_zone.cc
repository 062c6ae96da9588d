#include "sql/types/time_zone.h"

#include <fmt/format.h>

namespace dohle::connect {

std::optional<int> TimeZone::fixed_offset_seconds(std::string_view name) {
  if (name == "Z" || name == "UTC" || name == "GMT") return 0;
  if (name.starts_with("UTC") || name.starts_with("GMT")) name.remove_prefix(3);
  if (!name.starts_with('+') && !name.starts_with('-')) return std::nullopt;
  std::string digits(name.substr(1));
  if (digits.size() == 5 && digits[2] == ':') digits.erase(2, 1);
  if (digits.size() == 1) digits.insert(0, "0");
  if (digits.size() == 2) digits += "00";
  if (digits.size() != 4 || digits.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  const int hours = (digits[0] - '0') * 10 + (digits[1] - '0');
  const int minutes = (digits[2] - '0') * 10 + (digits[3] - '0');
  if (hours > 18 || minutes > 59) return std::nullopt;
  return (hours * 3600 + minutes * 60) * (name.front() == '-' ? -1 : 1);
}

Result<TimeZone> TimeZone::of(const std::string& name) {
  TimeZone out;
  if (const auto offset = fixed_offset_seconds(name)) {
    if (*offset != 0) out.zone_ = absl::FixedTimeZone(*offset);
    return out;
  }
  if (name.empty() || absl::LoadTimeZone(name, &out.zone_)) return out;
  return fail(
      Errc::kInvalidConfig,
      fmt::format("db.timezone is '{}', which this machine does not know; it is a name like Europe/Berlin", name));
}

std::int64_t TimeZone::local_of(std::int64_t moment) const {
  if (is_utc()) return moment;
  return moment + std::int64_t{zone_.At(absl::FromUnixMicros(moment)).offset} * 1'000'000;
}

std::int64_t TimeZone::moment_of(std::int64_t local) const {
  if (is_utc()) return local;
  const absl::Time as_utc = absl::FromUnixMicros(local);
  const absl::CivilSecond civil = absl::ToCivilSecond(as_utc, absl::UTCTimeZone());
  const absl::TimeZone::TimeInfo found = zone_.At(civil);
  const absl::Time second = found.kind == absl::TimeZone::TimeInfo::REPEATED ? found.post : found.pre;
  return absl::ToUnixMicros(second + (as_utc - absl::FromCivil(civil, absl::UTCTimeZone())));
}

}  // namespace dohle::connect
