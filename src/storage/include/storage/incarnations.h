// .dohle-incarnations: which runs of the broker have used a log directory. A directory that does not know the run that
// the cluster saw last is an earlier copy. Values without I/O.
//
// One line: the format's version (0), the broker epoch, 1 or 0 for `has_lost_records`, and the incarnation ids.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <base/uuid.h>

namespace dohle::storage {

inline constexpr std::string_view kIncarnationsFile = ".dohle-incarnations";

struct Incarnations {
  std::int64_t broker_epoch = -1;  // registrations up to this one are accounted for
  std::vector<Uuid> ids;           // of recent starts, oldest first; each is stored before it registers
  bool has_lost_records = false;   // committed records may be missing, and the controller has not been informed yet
  friend bool operator==(const Incarnations&, const Incarnations&) = default;
};

[[nodiscard]] std::string format_incarnations(const Incarnations& incarnations);
// kMalformed for any other text.
[[nodiscard]] Result<Incarnations> parse_incarnations(std::string_view text);

}  // namespace dohle::storage
