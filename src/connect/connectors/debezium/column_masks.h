// ColumnMask: columns whose texts leave the database in part, as a digest or not at all: column.mask.* and
// column.truncate.*
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/schema.h>

namespace dohle::connect::debezium {

class ColumnMask {
 public:
  // kInvalidConfig for a setting that is none of these, or a digest that is not there.
  [[nodiscard]] static Result<ColumnMask> parse(std::string_view setting);

  // Tells readers of it, where texts of the column may be longer than what is left of them.
  void mark(Schema& schema, std::size_t longest) const;
  // Of a text; a digest is no longer than the column.
  [[nodiscard]] Value apply(Value value, std::size_t longest) const;
  // Of several masks for a column, the first one counts.
  enum class Kind : std::uint8_t { kCut, kStars, kDigestOfObject, kDigest };
  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] bool is_truncation() const { return kind_ == Kind::kCut; }

 private:
  Kind kind_ = Kind::kStars;
  std::size_t size_ = 0;
  bool is_long_ = false;  // SHA-512, not SHA-256
  std::string salt_;
};

// Whether a setting is of this kind: column.mask.with.5.chars
[[nodiscard]] bool is_mask(std::string_view setting);

}  // namespace dohle::connect::debezium
