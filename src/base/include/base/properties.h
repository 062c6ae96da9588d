// Java's .properties files, by java.util.Properties' rules.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle {

// Keys and values in UTF-8.
using PropertyMap = std::map<std::string, std::string, std::less<>>;

// What bytes above 0x7f mean: Java reads a stream as Latin-1 and a reader as what the reader says.
enum class PropertiesEncoding : std::uint8_t { kLatin1, kUtf8 };

// `=`, `:` or blanks between key and value, `#` and `!` comments, lines continued by a backslash, \t \n \r \f \uXXXX
// escapes. A later line wins over an earlier one, a byte order mark over `encoding`. The error names the line.
[[nodiscard]] Result<PropertyMap> parse_java_properties(std::string_view text,
                                                        PropertiesEncoding encoding = PropertiesEncoding::kLatin1);

// Removes one line and its line break from the front of `text`, and returns the line.
[[nodiscard]] std::string_view take_text_line(std::string_view& text);
// Whether the line ends in an odd number of backslashes.
[[nodiscard]] bool is_continued_line(std::string_view line);

}  // namespace dohle
