#include "response_head.h"

#include <array>
#include <chrono>
#include <string_view>

#include <fmt/format.h>

namespace dohle::http {
namespace {

// As in "Sun, 06 Nov 1994 08:49:37 GMT".
std::string date_text(std::int64_t wall_ms) {
  using namespace std::chrono;
  constexpr std::array<std::string_view, 7> kDays{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array<std::string_view, 12> kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const sys_time<seconds> time(seconds(wall_ms / 1000));
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT", kDays[weekday(day).c_encoding()],
                     static_cast<unsigned>(date.day()), kMonths[static_cast<unsigned>(date.month()) - 1],
                     static_cast<int>(date.year()), clock.hours().count(), clock.minutes().count(),
                     clock.seconds().count());
}

}  // namespace

std::string response_head(const Response& response, bool keep_alive, std::int64_t wall_ms, BodyFraming framing) {
  std::size_t length = 0;
  for (const auto& part : response.body) length += part.size();
  std::string out = fmt::format("HTTP/1.1 {} {}\r\nDate: {}\r\nContent-Type: {}\r\n", response.status,
                                reason_of(response.status), date_text(wall_ms), response.content_type);
  if (framing == BodyFraming::kLength) out += fmt::format("Content-Length: {}\r\n", length);
  if (framing == BodyFraming::kChunked) out += "Transfer-Encoding: chunked\r\n";
  out += keep_alive ? "Connection: keep-alive\r\n" : "Connection: close\r\n";
  for (const auto& [name, value] : response.headers) out += fmt::format("{}: {}\r\n", name, value);
  return out + "\r\n";
}

}  // namespace dohle::http
