#include "json_slices.h"

#include <base/json.h>
#include <base/json_scanner.h>

namespace dohle::v1::detail {

std::vector<std::pair<std::string, std::string_view>> slices_of(std::string_view json) {
  std::vector<std::pair<std::string, std::string_view>> out;
  JsonScanner scanner(json);
  const bool is_object = scanner.take_if('{');
  if (!is_object && !scanner.take_if('[')) return out;
  while (scanner.has_element()) {
    std::string name = is_object ? text_of(scanner.take_name()) : "";
    if (scanner.has_more()) out.emplace_back(std::move(name), scanner.take_value());
  }
  return out;
}

std::string_view slice_at(std::string_view object, std::string_view name) {
  for (const auto& [known, value] : slices_of(object)) {
    if (known == name) return value;
  }
  return "null";
}

std::string text_of(std::string_view json) {
  if (json.size() < 2 || json.front() != '"') return std::string(json);
  const std::string_view content = json.substr(1, json.size() - 2);
  if (!content.contains('\\')) return std::string(content);
  const auto decoded = dohle::parse_json(json);
  return decoded ? decoded->as_string() : std::string(content);
}

std::string json_quoted(std::string_view text) { return dohle::Json(text).dump(); }

}  // namespace dohle::v1::detail
