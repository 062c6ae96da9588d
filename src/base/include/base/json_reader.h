// The JSON reader: checks a text against RFC 8259 and passes its values to a handler. Most code wants the tree that
// parse_json() in base/json.h builds with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace dohle {

inline constexpr std::size_t kMaxJsonDepth = 300;

struct JsonReadOptions {
  std::size_t max_depth = kMaxJsonDepth;  // of nested arrays and objects
  bool ignore_trailing_text = false;      // stop after the first value
};

// Receives the parts of a text in order, repeated keys included. It may move from the strings.
class JsonHandler {
 public:
  virtual void on_null() = 0;
  virtual void on_bool(bool value) = 0;
  virtual void on_integer(std::int64_t value) = 0;
  // A number with a fraction or an exponent, or outside the range of int64. Returning false stops the reader.
  virtual bool on_number(double nearest, const std::string& text) = 0;
  virtual void on_string(std::string& text) = 0;
  virtual void on_key(std::string& name) = 0;
  virtual void on_object_start() = 0;
  virtual void on_object_end() = 0;
  virtual void on_array_start() = 0;
  virtual void on_array_end() = 0;

 protected:
  ~JsonHandler() = default;
};

struct JsonError {
  enum class Cause : std::uint8_t { kSyntax, kTooDeep, kHandler };
  Cause cause = Cause::kHandler;
  // Only for kSyntax:
  std::size_t bytes_read = 0;  // the end of the text counts as one byte
  std::size_t offset = 0;      // of the unexpected token or character; the text's size if it ends too early
};

// Does not recurse. Invalid UTF-8, unpaired surrogates and numbers beyond the range of a double are syntax errors.
// A leading UTF-8 byte order mark is skipped, and a zero byte outside a string ends the text.
[[nodiscard]] std::expected<void, JsonError> read_json(std::string_view text, JsonHandler& handler,
                                                       JsonReadOptions options = {});

}  // namespace dohle
