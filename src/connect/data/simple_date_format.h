// SimpleDateFormat: times by the patterns that Java's class of that name has, in UTC and English.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/time/civil_time.h>
#include <absl/time/time.h>
#include <base/result.h>

namespace dohle::connect {

// The syntax that the patterns of Java and Joda-Time share: runs of a letter, and literal text, which may be quoted.
struct DatePattern {
  struct Piece {
    char letter = 0;  // 0: `text` is a literal
    std::size_t count = 0;
    std::string text = {};

    // In SimpleDateFormat's meaning of the letter. `millis` is the fraction of the second.
    [[nodiscard]] std::string format(absl::CivilSecond time, std::int64_t millis) const;
  };
  std::vector<Piece> pieces;
  bool has_open_quote = false;
  char unknown_letter = 0;  // the first that is not among `letters`; parsing ends there

  [[nodiscard]] static DatePattern parse(std::string_view pattern, std::string_view letters);
};

class SimpleDateFormat {
 public:
  // "yyyy-MM-dd'T'HH:mm:ss.SSSX". kInvalidConfig names a letter that means nothing.
  [[nodiscard]] static Result<SimpleDateFormat> make(std::string_view pattern);

  [[nodiscard]] std::string format(std::int64_t ms) const;
  // Milliseconds since 1970; nothing where the text does not begin as the pattern says. As in Java the 35th of January
  // is the 4th of February. A year of two digits is one of the hundred that begin 80 years before `now_ms`.
  [[nodiscard]] std::optional<std::int64_t> parse(std::string_view text, std::int64_t now_ms = 0) const;

  // In these two, S is the fraction of the second, as in Java's DateTimeFormatter, and not a count of milliseconds.
  [[nodiscard]] std::string format_with_fraction(absl::Time time) const;
  // Nothing if a field is out of its range, or if text follows the pattern.
  [[nodiscard]] std::optional<absl::Time> parse_strictly(std::string_view text, std::int64_t now_ms) const;

 private:
  DatePattern pattern_;
};

}  // namespace dohle::connect
