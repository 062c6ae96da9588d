// The topic settings that decide which records a topic accepts and keeps. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>

namespace dohle::mirror {

// A setting with which a copy rejects, changes or deletes records that its source keeps.
struct Shortfall {
  enum class Effect { kRejects, kRejectsOld, kChangesTimestamps, kDeletes };
  std::string key;
  std::string present;
  std::string needed;
  Effect effect = Effect::kRejects;
  std::string cause = {};  // if the settings alone do not explain it

  // "retention.ms=1, so it deletes records that its source keeps (it needs -1)"
  [[nodiscard]] std::string describe() const;
};

// Whether a larger value of the setting, or another cleanup policy, can make a topic accept or keep more records.
[[nodiscard]] bool is_topic_limit(std::string_view key);
// A missing or malformed number counts as no limit.
[[nodiscard]] std::vector<Shortfall> find_shortfalls(const PropertyMap& copy, const PropertyMap& source);
// A MarkerLead up to this is always tolerated, since every transaction takes some time.
inline constexpr std::int64_t kToleratedLeadMs = 60'000;
// The retention.ms that a copy without transaction markers needs, if its source has this MarkerLead. Nothing if the
// copy's is short of it by at most kToleratedLeadMs or a tenth of the source's.
[[nodiscard]] std::optional<Shortfall> find_early_expiry(const PropertyMap& copy, const PropertyMap& source,
                                                         std::int64_t lead_ms);

}  // namespace dohle::mirror
