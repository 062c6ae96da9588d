#include "cli/line_reader.h"

#include <base/check.h>
#include <base/config_keys.h>
#include <fmt/core.h>

#include "cli/options.h"

namespace dohle::app {

std::optional<std::string> LineSplitter::next() {
  const auto end = pending_.find_first_of("\r\n", at_);
  // A \r at the very end may be half of a \r\n.
  const bool undecided = end != std::string::npos && pending_[end] == '\r' && end + 1 == pending_.size();
  if (end == std::string::npos || (undecided && !finished_)) {
    pending_.erase(0, std::exchange(at_, 0));
    if (finished_ && !pending_.empty()) return std::exchange(pending_, {});
    return std::nullopt;
  }
  std::string line = pending_.substr(at_, end - at_);
  at_ = end + (pending_.compare(end, 2, "\r\n") == 0 ? 2 : 1);
  return line;
}

std::expected<LineReader, std::string> LineReader::from(const client::Properties& properties) {
  LineReader out;
  const ConfigKeys keys{config_key("parse.key", out.parse_key_, "Lines begin with a key."),
                        config_key("parse.headers", out.parse_headers_, "Lines begin with headers."),
                        config_key("ignore.error", out.ignore_error_, "Accepts lines without a separator."),
                        config_key("key.separator", out.key_separator_, "Follows the key."),
                        config_key("headers.delimiter", out.headers_delimiter_, "Follows the headers."),
                        config_key("headers.separator", out.headers_separator_, "Separates headers."),
                        config_key("headers.key.separator", out.headers_key_separator_, "Follows a header's key.")};
  DOHLE_CHECK(read_keys(properties, keys, kUntrimmed | kLenient));
  if (const auto marker = properties.find("null.marker"); marker != properties.end()) out.null_marker_ = marker->second;

  using Setting = std::pair<std::string_view, std::optional<std::string>>;
  const Setting delimiter{"headers.delimiter", out.headers_delimiter_};
  const Setting separator{"headers.separator", out.headers_separator_};
  const Setting header_key{"headers.key.separator", out.headers_key_separator_};
  const Setting key{"key.separator", out.key_separator_};
  const Setting null{"null.marker", out.null_marker_};
  for (const auto& [a, b] : {std::pair{delimiter, separator}, {delimiter, header_key}, {separator, header_key},
                             {null, key}, {null, separator}, {null, delimiter}, {null, header_key}}) {
    if (a.second == b.second) return std::unexpected(fmt::format("{} and {} may not be equal", a.first, b.first));
  }
  return out;
}

std::expected<std::optional<std::string>, std::string> LineReader::take(std::string_view line, std::string_view& rest,
                                                                        std::string_view separator,
                                                                        std::string_view what) const {
  const auto end = rest.find(separator);
  if (end == std::string_view::npos) {
    if (ignore_error_) return std::nullopt;
    return std::unexpected(fmt::format("No {} found on line number {}: '{}'", what, line_number_, line));
  }
  std::string out(rest.substr(0, end));
  rest.remove_prefix(end + separator.size());
  return out;
}

std::expected<void, std::string> LineReader::read_headers(std::string_view text, LineRecord& out) const {
  while (!text.empty()) {
    const auto end = headers_separator_.empty() ? std::string_view::npos : text.find(headers_separator_);
    const std::string_view pair = text.substr(0, end);
    text = end == std::string_view::npos ? std::string_view{} : text.substr(end + headers_separator_.size());
    const auto colon = pair.find(headers_key_separator_);
    if (colon == std::string_view::npos) {
      if (!ignore_error_) {
        return std::unexpected(
            fmt::format("No header key separator found in pair '{}' on line number {}", pair, line_number_));
      }
      out.headers.emplace_back(pair, std::nullopt);
      continue;
    }
    const std::string_view key = pair.substr(0, colon);
    if (is_null(key)) {
      return std::unexpected(
          fmt::format("Header keys should not be equal to the null marker '{}' as they can't be null", *null_marker_));
    }
    const std::string_view value = pair.substr(colon + headers_key_separator_.size());
    out.headers.emplace_back(key, is_null(value) ? std::nullopt : std::optional<std::string>(value));
  }
  return {};
}

std::expected<LineRecord, std::string> LineReader::read(std::string_view line) {
  ++line_number_;
  LineRecord out;
  std::string_view rest = line;
  if (parse_headers_) {
    DOHLE_ASSIGN(const auto headers, take(line, rest, headers_delimiter_, "headers delimiter"));
    if (headers && !is_null(*headers)) {
      DOHLE_TRY(read_headers(*headers, out));
    }
  }
  if (parse_key_) {
    DOHLE_ASSIGN(auto key, take(line, rest, key_separator_, "key separator"));
    if (key && !is_null(*key)) out.key = std::move(*key);
  }
  if (!is_null(rest)) out.value = std::string(rest);
  return out;
}

}  // namespace dohle::app
