// The path of a field in a record, as filters, columns and masks write it: value.items[0].sku, headers["trace id"].
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::console {

// A step that names a member applies to each item of an array.
struct PathStep {
  enum class Kind : std::uint8_t { kMember, kAnyMember, kAnyDepth, kItem, kAnyItem };  // .name .* .** [0] [*]
  Kind kind = Kind::kMember;
  std::string name;
  std::size_t index = 0;

  [[nodiscard]] bool selects_items() const { return kind == Kind::kItem || kind == Kind::kAnyItem; }
};
using PathSteps = std::span<const PathStep>;

struct FieldPath {
  enum class Root : std::uint8_t { kKey, kValue, kHeaders, kPartition, kOffset, kTimestamp };
  Root root = Root::kValue;
  std::vector<PathStep> steps;  // for kHeaders, the first is a kMember or kAnyMember that selects the header

  [[nodiscard]] bool is_all_value_members() const {
    return root == Root::kValue && steps.size() == 1 && steps.front().kind == PathStep::Kind::kAnyMember;
  }
};

// Only masks may use `**`, and they cannot name the partition, offset or timestamp.
enum class PathUse : std::uint8_t { kRead, kMask };

// Both remove what they have read from the front of `text`, and fail with kMalformed.
[[nodiscard]] Result<FieldPath> take_field_path(std::string_view& text, PathUse use);
// A JSON string, or a string in single quotes, which has no escapes.
[[nodiscard]] Result<std::string> take_quoted(std::string_view& text);

[[nodiscard]] Result<FieldPath> parse_field_path(std::string_view text, PathUse use);

struct NamedPath {
  std::string text;
  FieldPath path;
};
// Paths with commas between them.
[[nodiscard]] Result<std::vector<NamedPath>> parse_path_list(std::string_view text, PathUse use);

}  // namespace dohle::console
