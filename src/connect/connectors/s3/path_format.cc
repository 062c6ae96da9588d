#include "connectors/s3/path_format.h"

#include <algorithm>

#include <absl/time/civil_time.h>
#include <absl/time/time.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

// The letters whose meaning differs from SimpleDateFormat's.
constexpr std::string_view kJodaLetters = "yYxwe";

std::int64_t joda_field(const DatePattern::Piece& piece, absl::CivilDay day) {
  const int weekday = static_cast<int>(absl::GetWeekday(day)) + 1;  // Monday is 1
  const absl::CivilDay thursday = day + (4 - weekday);              // decides the year of its week
  if (piece.letter == 'e') return weekday;
  if (piece.letter == 'w') return (absl::GetYearDay(thursday) - 1) / 7 + 1;
  const std::int64_t year = (piece.letter == 'x' ? thursday : day).year();
  return piece.count == 2 ? year % 100 : year;
}

}  // namespace

Result<PathFormat> PathFormat::make(std::string_view pattern) {
  constexpr std::string_view kLetters = "yYxweEMDdaHkKhms";
  PathFormat out;
  out.pattern_ = DatePattern::parse(pattern, kLetters);
  const char c = out.pattern_.unknown_letter;
  if (c == 0) return out;
  return fail(Errc::kInvalidConfig,
              fmt::format("path.format has the letter {}; supported are {}, and text in single quotes", c, kLetters));
}

bool PathFormat::has_names() const {
  return std::ranges::any_of(pattern_.pieces, [](const DatePattern::Piece& piece) {
    return piece.letter == 'E' || piece.letter == 'a' || (piece.letter == 'M' && piece.count >= 3);
  });
}

std::string PathFormat::format(std::int64_t local_ms) const {
  const absl::CivilSecond time = absl::ToCivilSecond(absl::FromUnixMillis(local_ms), absl::UTCTimeZone());
  std::string out;
  for (const DatePattern::Piece& piece : pattern_.pieces) {
    out += kJodaLetters.contains(piece.letter)
               ? fmt::format("{:0{}}", joda_field(piece, absl::CivilDay(time)), piece.count)
               : piece.format(time, 0);
  }
  return out;
}

}  // namespace dohle::connect
