// The JSON of an audit event. No I/O.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include <security/audit_log.h>

namespace dohle::security {

inline constexpr std::size_t kMaxAuditTextBytes = 1024;
inline constexpr std::size_t kMaxAuditDetailsBytes = 64U << 10U;

// In the order of AuditCategory.
inline constexpr std::array<std::string_view, 5> kAuditCategoryNames{"login", "denial", "change", "offset", "read"};

// A JSON string of valid UTF-8 on one line. Invalid bytes become U+FFFD, and a text that is longer than
// kMaxAuditTextBytes is truncated and ends with "...".
void append_audit_text(std::string& out, std::string_view text);

// The members that the event determines, without braces. Details that are too large become {"truncated":true}.
[[nodiscard]] std::string audit_members(const AuditEvent& event);

// The whole object. `source` and `members` are members without braces.
[[nodiscard]] std::string audit_line(std::int64_t time_ms, std::string_view source, std::uint64_t sequence,
                                     std::string_view members);

// Selects the events that routine traffic must not displace: changes that may have taken effect, and offset resets.
// A reset looks like the commit of a consumer that uses assign(), except that the consumer keeps repeating it.
class ChangeSelector {
 public:
  // Those of `lines`, which audit_line() has made, each with a line break.
  [[nodiscard]] std::string select(std::span<const std::string> lines, std::int64_t now_ms);

 private:
  std::map<std::size_t, std::int64_t> last_commit_ms_;  // by the hash of an event up to its first offset
};

}  // namespace dohle::security
