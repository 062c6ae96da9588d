// Generates strings that match a regular expression.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/random.h>

namespace dohle::connect::datagen {

class StringPattern {
 public:
  // Supports literals, ".", classes, \d \w \s and their negations, groups, "|" and quantifiers. "." and negated classes
  // yield printable ASCII. An unbounded quantifier repeats at most `max_extra` times more than it must.
  // kInvalidConfig: other syntax, or a match could take more than a million steps.
  [[nodiscard]] static Result<StringPattern> parse(std::string_view regex, std::size_t max_extra);

  [[nodiscard]] std::string generate(runtime::Random& random) const;

 private:
  class Parser;
  void append(runtime::Random& random, std::string& out) const;

  // A pattern is one of `characters_`, or else one of `alternatives_`, repeated.
  std::u32string characters_;
  std::vector<std::vector<StringPattern>> alternatives_;
  std::size_t min_ = 1;
  std::size_t max_ = 1;
  std::size_t max_steps_ = 1;
};

}  // namespace dohle::connect::datagen
