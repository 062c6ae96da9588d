#include <http/message.h>

#include <algorithm>
#include <array>
#include <string_view>

#include <base/collections.h>
#include <base/percent.h>
#include <base/tokens.h>
#include <base/utc_time.h>
#include <fmt/format.h>

#include "text.h"

namespace dohle::http {
namespace {

struct Reason {
  int status;
  std::string_view phrase;
};
constexpr auto kReasons = std::to_array<Reason>({
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {207, "Multi-Status"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {413, "Content Too Large"},
    {415, "Unsupported Media Type"},
    {422, "Unprocessable Content"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {503, "Service Unavailable"},
    {505, "HTTP Version Not Supported"},
});

}  // namespace

std::string response_head(const Response& response, bool keep_alive, std::int64_t wall_ms, BodyFraming framing) {
  std::size_t length = 0;
  for (const auto& part : response.body) length += part.size();
  const Reason* reason = find_by(kReasons, &Reason::status, response.status);
  std::string out =
      fmt::format("HTTP/1.1 {} {}\r\nDate: {}\r\nContent-Type: {}\r\n", response.status,
                  reason == nullptr ? "" : reason->phrase, utc_text(wall_ms, kHttpDatePattern), response.content_type);
  if (framing == BodyFraming::kLength) out += fmt::format("Content-Length: {}\r\n", length);
  if (framing == BodyFraming::kChunked) out += "Transfer-Encoding: chunked\r\n";
  out += keep_alive ? "Connection: keep-alive\r\n" : "Connection: close\r\n";
  for (const auto& [name, value] : response.headers) out += fmt::format("{}: {}\r\n", name, value);
  return out + "\r\n";
}

const std::string* Request::find_header(std::string_view name) const {
  const auto at = std::ranges::find_if(headers, [name](const Header& one) { return is_same_name(one.name, name); });
  return at == headers.end() ? nullptr : &at->value;
}

std::optional<std::string> Request::find_query(std::string_view name) const {
  for (std::string_view left = query; !left.empty();) {
    const std::string_view one = take_until(left, '&');
    const std::size_t equals = std::min(one.find('='), one.size());
    if (decode_percent(one.substr(0, equals), PercentForm::kQuery) != name) continue;
    return decode_percent(one.substr(std::min(equals + 1, one.size())), PercentForm::kQuery);
  }
  return std::nullopt;
}

Response Response::text(int status, std::string_view sentence) {
  Response out{.status = status};
  out.body.push_back(Slice::copy_of(as_bytes(std::string(sentence) + "\n")));
  return out;
}

}  // namespace dohle::http
