#include <http/message.h>

#include <algorithm>

#include <base/percent.h>

#include "text.h"

namespace dohle::http {
const std::string* Request::find_header(std::string_view name) const {
  const auto at = std::ranges::find_if(headers, [name](const Header& one) { return is_same_name(one.name, name); });
  return at == headers.end() ? nullptr : &at->value;
}

std::optional<std::string> Request::find_query(std::string_view name) const {
  for (std::string_view left = query; !left.empty();) {
    const std::string_view one = left.substr(0, left.find('&'));
    left.remove_prefix(std::min(one.size() + 1, left.size()));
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

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 202:
      return "Accepted";
    case 204:
      return "No Content";
    case 207:
      return "Multi-Status";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 406:
      return "Not Acceptable";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 413:
      return "Content Too Large";
    case 415:
      return "Unsupported Media Type";
    case 422:
      return "Unprocessable Content";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "";
  }
}

}  // namespace dohle::http
