// Translates a pattern from Java's syntax to PCRE2's. Only constructs that the translator knows reach PCRE2, so syntax
// that Java does not have, such as recursion and backtracking verbs, cannot be used.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::regex {

struct Translation {
  std::string pattern;  // ASCII; capturing groups keep their numbers and lose their names
  std::size_t group_count = 0;
  std::map<std::string, std::size_t, std::less<>> group_numbers;
  std::size_t max_required_repeats = 0;  // the largest n of {n} and {n,m}
  bool folds_unicode_case = false;       // (?iu)
  // Offsets in `pattern` of the '|' and ')' after which the result depends only on the position in the text. That
  // excludes those in lookarounds and in atomic or counted groups, and all in a pattern with a backreference.
  std::set<std::size_t> branch_ends;
  std::size_t max_depth = 0;  // of nested groups
};

// `pattern` holds code points. The message of an error names the construct, and is not a sentence.
[[nodiscard]] Result<Translation> translate(std::u32string_view pattern);

}  // namespace dohle::regex
