// JSON that people write and save: in whatever encoding their editor or spreadsheet chose, and with mistakes, which are
// told with their place.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>

#include "cli/tool.h"

namespace dohle::app {

// The bytes must be UTF-8. A syntax error is reported with its line and column.
[[nodiscard]] Checked<Json> parse_json_file(std::string_view bytes);

// A value and the way to it, such as partitions[2].replicas: complaints begin with it. Views the value.
class JsonPlace {
 public:
  explicit JsonPlace(const Json& value) : JsonPlace(value, {}) {}

  // A member of an object; nothing when it is not there.
  [[nodiscard]] Checked<std::optional<JsonPlace>> find(std::string_view name) const;
  [[nodiscard]] Checked<JsonPlace> member(std::string_view name) const;
  [[nodiscard]] Checked<std::vector<JsonPlace>> elements() const;
  [[nodiscard]] Checked<std::string> text() const;
  [[nodiscard]] Checked<std::int32_t> number() const;
  [[nodiscard]] Checked<std::vector<std::int32_t>> numbers() const;
  [[nodiscard]] Checked<std::vector<std::string>> texts() const;

 private:
  JsonPlace(const Json& value, std::string path) : value_(&value), path_(std::move(path)) {}
  [[nodiscard]] std::unexpected<Complaint> is_not(std::string_view what) const;

  const Json* value_;
  std::string path_;
};

// A partition by its members "topic" and "partition".
[[nodiscard]] Checked<TopicPartition> partition_of(const JsonPlace& object);

}  // namespace dohle::app
