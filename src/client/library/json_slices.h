// JSON as far as a connector's conversation needs it: an object or list is cut into the texts of what is in it.
// Record values must reach the program byte for byte, so they are not parsed (docs/development/DEPENDENCIES.md).
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dohle::v1::detail {

// The names and values of an object, or nothing but values of a list. Of a text that is neither: what can be told.
[[nodiscard]] std::vector<std::pair<std::string, std::string_view>> slices_of(std::string_view json);
// The value of that name; "null" when there is none.
[[nodiscard]] std::string_view slice_at(std::string_view object, std::string_view name);
// What a string says; of all else its text.
[[nodiscard]] std::string text_of(std::string_view json);
[[nodiscard]] std::string json_quoted(std::string_view text);

}  // namespace dohle::v1::detail
