// TimeZone: what clocks say somewhere, and what moment that is. In microseconds since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/time/time.h>
#include <base/result.h>
#include <connect/config.h>

namespace dohle::connect {

class TimeZone {
 public:
  TimeZone() = default;  // UTC
  // "Europe/Berlin", where the machine knows it, or a fixed offset.
  [[nodiscard]] static Result<TimeZone> of(const std::string& name);
  // By db.timezone.
  [[nodiscard]] static Result<TimeZone> of(const Config& config) { return of(config.text("db.timezone")); }
  // East of UTC, for the forms of Java's ZoneId: "Z", "UTC", "+09:00", "-0330", "GMT+8".
  [[nodiscard]] static std::optional<int> fixed_offset_seconds(std::string_view name);

  [[nodiscard]] std::int64_t local_of(std::int64_t moment) const;
  // As Java has it: of an hour that comes twice the second one, and one that is skipped goes on from before.
  [[nodiscard]] std::int64_t moment_of(std::int64_t local) const;
  [[nodiscard]] bool is_utc() const { return zone_ == absl::UTCTimeZone(); }

 private:
  absl::TimeZone zone_ = absl::UTCTimeZone();
};

}  // namespace dohle::connect
