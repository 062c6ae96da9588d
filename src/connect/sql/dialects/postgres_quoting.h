// Quotes identifiers and string literals in PostgreSQL's syntax.
#pragma once

#include <string>
#include <string_view>

namespace dohle::connect {

// "a name" and 'a text', whatever they hold.
[[nodiscard]] std::string quoted_name(std::string_view name);
[[nodiscard]] std::string quoted_text(std::string_view text);

}  // namespace dohle::connect
