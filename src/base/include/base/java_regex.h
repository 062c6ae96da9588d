// JavaRegex: the patterns and replacement strings of java.util.regex, on PCRE2. docs/REGULAR-EXPRESSIONS.md lists the
// differences from Java and the limits.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle {

// Immutable: copies share the compiled pattern, and any number of threads may use it at once.
//
// Text is UTF-8. A byte that is not part of a valid sequence counts as one character and is preserved. A call that
// exceeds the limit on steps, depth or heap fails with kMalformed. No call uses stack in proportion to the text.
class JavaRegex {
 public:
  // Indexed by group number; 0 is the whole match. A group that did not take part in the match has no value.
  using Groups = std::vector<std::optional<std::string>>;

  // `flags` are the letters of Java's inline flags, such as "i". Fails with kInvalidConfig. A default-constructed
  // JavaRegex may only be assigned to.
  [[nodiscard]] static Result<JavaRegex> compile(std::string_view pattern, std::string_view flags = {});

  // Matcher.matches(): whether the whole text matches.
  [[nodiscard]] Result<bool> matches(std::string_view text) const;
  // The same without limits, for filters on names, where neither result is a safe substitute for the right one. It can
  // take exponential time for the patterns that docs/REGULAR-EXPRESSIONS.md lists, some of which are fast in Java.
  [[nodiscard]] bool matches_name(std::string_view name) const;
  // The groups after Matcher.matches() and after Matcher.find(). Empty if there is no match.
  [[nodiscard]] Result<Groups> match(std::string_view text) const;
  [[nodiscard]] Result<Groups> find(std::string_view text) const;

  // In `replacement`, `$1` and `${name}` are groups and a backslash escapes. These also fail with kMalformed if there
  // is a match and the replacement is malformed or names a group that does not exist.
  [[nodiscard]] Result<std::string> replace_first(std::string_view text, std::string_view replacement) const;
  [[nodiscard]] Result<std::string> replace_all(std::string_view text, std::string_view replacement) const;
  // replace_first() if the whole text matches, as in Kafka's RegexRouter; otherwise no value.
  [[nodiscard]] Result<std::optional<std::string>> replace_if_matches(std::string_view text,
                                                                      std::string_view replacement) const;

  // Does not count group 0.
  [[nodiscard]] std::size_t group_count() const;
  [[nodiscard]] std::optional<std::size_t> group_number(std::string_view name) const;

 private:
  struct Compiled;
  class Matcher;

  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace dohle
