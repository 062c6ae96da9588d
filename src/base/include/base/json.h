// Json: a JSON value that keeps the order of what it has, and numbers as they were written: schemas are compared and
// shown as text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/json_reader.h>
#include <base/result.h>

namespace dohle {

class Json {
 public:
  enum class Kind : std::uint8_t { kNull, kBool, kInteger, kNumber, kString, kArray, kObject };
  struct Member;

  Json();
  Json(std::string text);       // NOLINT: implicit by design
  Json(std::string_view text);  // NOLINT
  Json(const char* text);       // NOLINT
  Json(bool value);             // NOLINT
  Json(int value);              // NOLINT
  Json(std::int64_t value);     // NOLINT
  Json(const Json& other);
  Json(Json&& other) noexcept;
  Json& operator=(const Json& other);
  Json& operator=(Json&& other) noexcept;
  ~Json();
  [[nodiscard]] static Json number(std::string text);  // with a fraction, an exponent, or too large for 64 bits
  [[nodiscard]] static Json array(std::vector<Json> items = {});
  // An array of the projection of each item.
  template <typename Range, typename Projection = std::identity>
  [[nodiscard]] static Json array_of(const Range& items, Projection project = {}) {
    Json out = array();
    for (const auto& item : items) out.add(std::invoke(project, item));
    return out;
  }
  [[nodiscard]] static Json object();
  [[nodiscard]] static Json object(std::vector<Member> members);

  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] bool is_null() const { return kind_ == Kind::kNull; }
  [[nodiscard]] bool is_string() const { return kind_ == Kind::kString; }
  [[nodiscard]] bool is_integer() const { return kind_ == Kind::kInteger; }
  [[nodiscard]] bool is_number() const { return is_integer() || kind_ == Kind::kNumber; }
  [[nodiscard]] bool is_array() const { return kind_ == Kind::kArray; }
  [[nodiscard]] bool is_object() const { return kind_ == Kind::kObject; }
  [[nodiscard]] bool as_bool() const { return kind_ == Kind::kBool && integer_ != 0; }
  [[nodiscard]] std::int64_t as_integer() const { return integer_; }
  [[nodiscard]] const std::string& as_string() const {
    return text_;
  }  // of a number that is no integer: how it was written
  [[nodiscard]] const std::vector<Json>& items() const { return items_; }
  [[nodiscard]] const std::vector<Member>& members() const { return members_; }

  // Null where there is none, or this is no object.
  [[nodiscard]] const Json* find(std::string_view name) const;
  // A JSON null if the member is missing.
  [[nodiscard]] const Json& member(std::string_view name) const;
  // The text or number of a member; the default where it is missing or of another kind.
  [[nodiscard]] std::string text_of(std::string_view name, std::string_view otherwise = "") const;
  [[nodiscard]] std::int64_t integer_of(std::string_view name, std::int64_t otherwise) const;
  // Adds to an object or an array; `name` must not be there yet.
  Json& add(std::string name, Json value);
  Json& add(Json item);
  // The last of several members of one name stays. Called by the parser.
  void drop_repeated();

  // Without blanks.
  [[nodiscard]] std::string dump() const;
  void dump_to(std::string& out) const;

  friend bool operator==(const Json&, const Json&);

 private:
  Kind kind_ = Kind::kNull;
  std::int64_t integer_ = 0;
  std::string text_;
  std::vector<Json> items_;
  std::vector<Member> members_;
};

struct Json::Member {
  std::string name;
  Json value;
  friend bool operator==(const Member&, const Member&) = default;
};

// With the members of all objects in the order of their names.
[[nodiscard]] Json sorted(const Json& json);

// kMalformed says where it is no JSON; deeper than kMaxJsonDepth is refused too.
[[nodiscard]] Result<Json> parse_json(std::string_view text);

enum class RepeatedKeys : std::uint8_t { kKeepLast, kKeepAll };  // with kKeepAll, find() returns the first

// parse_json() for a caller with its own limits or error messages.
[[nodiscard]] std::expected<Json, JsonError> read_json_tree(std::string_view text, JsonReadOptions options,
                                                            RepeatedKeys repeated = RepeatedKeys::kKeepLast);

// What a string escapes besides quotes, backslashes and the characters below U+0020.
enum class JsonEscapes : std::uint8_t {
  kNone,
  kSurrogatePairs,  // the characters above U+FFFF, as Jackson does
  kInvisible,       // other control characters, line separators and the like, and invalid bytes as U+FFFD
};

// Appends `text` as a JSON string.
void append_quoted(std::string& out, std::string_view text, JsonEscapes escapes = JsonEscapes::kNone);

}  // namespace dohle
