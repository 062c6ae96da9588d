// Reads JSON without building a tree, for the bodies that carry records. A tree would cost more than all other work on
// a record, and up to 50 times the memory of its text. No I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/outcome.h"

namespace dohle::rest {

// Validates as it reads. After an error every call returns nothing, and finish() reports it.
class JsonCursor {
 public:
  explicit JsonCursor(std::string_view text) : text_(text) {}

  // Enters the object ('{') or array ('[') that comes next. False, and nothing is read, if another value does.
  [[nodiscard]] bool enter(char bracket);
  // The name of the next member as it is written, without quotes; nothing at the end of the object.
  [[nodiscard]] std::optional<std::string_view> next_member();
  // False at the end of the array.
  [[nodiscard]] bool next_item();
  // The text of the next value. Empty for null.
  std::string_view take_value();
  // Right after take_value(): the value has no whitespace between its tokens, and no escapes.
  [[nodiscard]] bool was_compact() const { return was_compact_; }
  // Fails with kBadRequest after an error, or unless only whitespace remains.
  [[nodiscard]] Outcome<> finish();

 private:
  [[nodiscard]] char peek();  // after whitespace; 0 at the end
  bool take_if(char wanted);  // without skipping whitespace
  [[nodiscard]] bool next_element(char closing_bracket);
  void skip_value(std::size_t depth);
  void skip_string();
  void skip_number();
  void skip_digits();
  void skip_word(std::string_view word);
  void set_error();

  std::string_view text_;
  std::size_t position_ = 0;
  bool is_first_ = false;  // no element has been read since enter()
  bool was_compact_ = true;
  std::optional<std::size_t> error_position_;
};

// Appends valid JSON without whitespace and needless escapes, so that equal keys have equal bytes. Numbers are
// unchanged.
void append_compact_json(std::string& out, std::string_view json);

// Splits concatenated JSON objects that arrive in parts. It finds their ends, and does not validate them.
class JsonSplitter {
 public:
  explicit JsonSplitter(std::size_t max_object_bytes) : max_object_bytes_(max_object_bytes) {}

  // Invalidates the texts that next() has returned.
  void feed(std::string_view part);
  // The next complete object; empty if there is none yet. Fails with kBadRequest or kTooLarge.
  [[nodiscard]] Outcome<std::string_view> next();
  [[nodiscard]] bool is_inside_object() const { return depth_ > 0; }
  // Frees the objects that next() has returned, and returns the size of the rest.
  std::size_t shrink();

 private:
  std::size_t max_object_bytes_;
  std::string buffer_;
  std::size_t start_ = 0;  // of the current object
  std::size_t position_ = 0;
  std::size_t depth_ = 0;
  bool is_at_start_ = true;  // where a byte-order mark may be
  bool is_in_string_ = false;
  bool is_escaped_ = false;
};

}  // namespace dohle::rest
