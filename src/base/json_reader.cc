#include <base/json_reader.h>

#include <algorithm>
#include <utility>

// Only this file includes the library, whose header takes seconds to compile.
#include <nlohmann/json.hpp>

namespace dohle {
namespace {

// The library reports where it stopped, which is the end of an unexpected token. Only its message names the kind of
// token: "... while parsing object - unexpected string literal; expected '}'".
std::size_t syntax_error_offset(std::string_view text, std::size_t bytes_read, std::string_view last_token,
                                std::string_view message) {
  const std::string_view reason = message.substr(std::min(message.find(" - "), message.size()));
  if (reason.starts_with(" - unexpected string") || reason.starts_with(" - unexpected number")) {
    return bytes_read - std::min(last_token.size(), bytes_read);
  }
  std::size_t offset = std::min(bytes_read - 1, text.size());
  if (reason.substr(0, reason.find(';')).ends_with(" literal")) {
    while (offset > 0 && text[offset - 1] >= 'a' && text[offset - 1] <= 'z') --offset;
  }
  return offset;
}

// Implements the library's SAX interface.
class SaxAdapter {
 public:
  SaxAdapter(std::string_view text, JsonHandler& handler, std::size_t max_depth)
      : text_(text), handler_(handler), levels_left_(max_depth) {}

  bool null() { return forward(&JsonHandler::on_null); }
  bool boolean(bool value) { return forward(&JsonHandler::on_bool, value); }
  bool number_integer(std::int64_t value) { return forward(&JsonHandler::on_integer, value); }
  bool number_unsigned(std::uint64_t value) {
    if (std::in_range<std::int64_t>(value)) return number_integer(static_cast<std::int64_t>(value));
    return number_float(static_cast<double>(value), std::to_string(value));
  }
  bool number_float(double value, const std::string& text) { return handler_.on_number(value, text); }
  bool string(std::string& text) { return forward(&JsonHandler::on_string, text); }
  bool binary(nlohmann::json::binary_t& /*bytes*/) { return false; }  // only in the library's binary formats
  bool key(std::string& name) { return forward(&JsonHandler::on_key, name); }
  bool start_object(std::size_t /*size*/) { return enter() && forward(&JsonHandler::on_object_start); }
  bool start_array(std::size_t /*size*/) { return enter() && forward(&JsonHandler::on_array_start); }
  bool end_object() { return leave() && forward(&JsonHandler::on_object_end); }
  bool end_array() { return leave() && forward(&JsonHandler::on_array_end); }
  bool parse_error(std::size_t bytes_read, const std::string& last_token, const nlohmann::json::exception& why) {
    error_ = {JsonError::Cause::kSyntax, bytes_read, syntax_error_offset(text_, bytes_read, last_token, why.what())};
    return false;
  }

  [[nodiscard]] const JsonError& error() const { return error_; }

 private:
  template <typename Event, typename... Arguments>
  bool forward(Event event, Arguments&... arguments) {
    (handler_.*event)(arguments...);
    return true;
  }
  bool enter() {
    if (levels_left_ == 0) {
      error_.cause = JsonError::Cause::kTooDeep;
      return false;
    }
    --levels_left_;
    return true;
  }
  bool leave() {
    ++levels_left_;
    return true;
  }

  std::string_view text_;
  JsonHandler& handler_;
  std::size_t levels_left_;
  JsonError error_;
};

}  // namespace

std::expected<void, JsonError> read_json(std::string_view text, JsonHandler& handler, JsonReadOptions options) {
  SaxAdapter adapter(text, handler, options.max_depth);
  if (nlohmann::json::sax_parse(text.begin(), text.end(), &adapter, nlohmann::json::input_format_t::json,
                                /*strict=*/!options.ignore_trailing_text)) {
    return {};
  }
  return std::unexpected(adapter.error());
}

}  // namespace dohle
