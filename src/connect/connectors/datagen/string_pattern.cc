#include "connectors/datagen/string_pattern.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>

#include "data/text_syntax.h"

namespace dohle::connect::datagen {
namespace {

constexpr std::size_t kMaxPatternSteps = 1'000'000;
constexpr int kMaxGroupDepth = 50;

std::u32string characters_between(char32_t first, char32_t last) {
  std::u32string out;
  for (char32_t c = first; c <= last; ++c) {
    if (c < 0xd800 || c > 0xdfff) out += c;
  }
  return out;
}

std::u32string printable_except(const std::u32string& excluded) {
  std::u32string out = characters_between(' ', '~');
  std::erase_if(out, [&](char32_t c) { return excluded.contains(c); });
  return out;
}

}  // namespace

class StringPattern::Parser {
 public:
  Parser(std::string_view regex, std::size_t max_extra) : regex_(regex), left_(regex), max_extra_(max_extra) {}

  Result<StringPattern> parse_all() {
    static_cast<void>(take("^"));
    DOHLE_ASSIGN(StringPattern root, parse_alternatives(0));
    if (!left_.empty()) return invalid("an unmatched )");
    return root;
  }

 private:
  [[nodiscard]] std::unexpected<Error> invalid(std::string_view what) const {
    return fail(Errc::kInvalidConfig, fmt::format("the regex '{}' has {}", regex_.substr(0, 100), what));
  }

  bool take(std::string_view token) { return take_prefix(left_, token); }

  // One character of UTF-8.
  Result<char32_t> take_character() {
    if (left_.empty()) return invalid("an unexpected end");
    const auto [code, size] = decode_utf8(left_);
    if (code >= 0x80 && size == 1) return invalid("invalid UTF-8");
    left_.remove_prefix(size);
    return static_cast<char32_t>(code);
  }

  std::optional<std::size_t> take_count() {
    return take_integer<std::size_t>(left_).transform([](std::size_t n) { return std::min(n, kMaxPatternSteps + 1); });
  }

  // A character or an escape, as the characters that it stands for.
  Result<std::u32string> parse_characters() {
    const bool is_escaped = take("\\");
    DOHLE_ASSIGN(const char32_t c, take_character());
    if (!is_escaped || c >= 0x80 || std::isalnum(static_cast<int>(c)) == 0) return std::u32string(1, c);
    if (c == 't' || c == 'n' || c == 'r') return std::u32string(c == 't' ? U"\t" : c == 'n' ? U"\n" : U"\r");
    const int kind = std::tolower(static_cast<int>(c));
    if (kind != 'd' && kind != 'w' && kind != 's') return invalid("an unsupported escape");
    std::u32string out = kind == 's' ? U" " : characters_between('0', '9');
    if (kind == 'w') out += characters_between('a', 'z') + characters_between('A', 'Z') + U"_";
    return std::cmp_equal(kind, static_cast<int>(c)) ? out : printable_except(out);
  }

  // After the "[".
  Result<std::u32string> parse_class() {
    const bool is_negated = take("^");
    std::u32string out;
    while (!take("]")) {
      DOHLE_ASSIGN(std::u32string first, parse_characters());
      if (first.size() == 1 && !left_.starts_with("-]") && take("-")) {
        DOHLE_ASSIGN(const std::u32string last, parse_characters());
        if (last.size() != 1 || last[0] < first[0]) return invalid("an invalid range");
        first = characters_between(first[0], last[0]);
      }
      out += first;
      class_characters_ += first.size();
      if (class_characters_ > kMaxPatternSteps) return invalid("too many characters in classes");
    }
    if (is_negated) out = printable_except(out);
    if (out.empty()) return invalid("an empty class");
    return out;
  }

  Result<> parse_quantifier(StringPattern& node) {
    if (take("?")) {
      node.min_ = 0;
    } else if (left_.starts_with('*') || left_.starts_with('+')) {
      node.min_ = left_.starts_with('+') ? 1 : 0;
      node.max_ = node.min_ + max_extra_;
      left_.remove_prefix(1);
    } else if (take("{")) {
      const auto min = take_count();
      if (!min) return invalid("an invalid quantifier");
      node.min_ = *min;
      node.max_ = take(",") ? take_count().value_or(*min + max_extra_) : *min;
      if (!take("}") || node.max_ < node.min_) return invalid("an invalid quantifier");
    } else {
      return {};
    }
    static_cast<void>(take("?"));  // a lazy quantifier matches the same strings
    node.max_steps_ *= std::max<std::size_t>(node.max_, 1);
    return {};
  }

  Result<StringPattern> parse_atom(int depth) {
    StringPattern out;
    if (take("(")) {
      if (!take("?:") && left_.starts_with('?')) return invalid("an unsupported kind of group");
      DOHLE_ASSIGN(out, parse_alternatives(depth + 1));
      if (!take(")")) return invalid("an unmatched (");
    } else if (take("[")) {
      DOHLE_ASSIGN(out.characters_, parse_class());
    } else if (take(".")) {
      out.characters_ = printable_except({});
    } else if (std::string_view("*+?").contains(left_.front())) {
      return invalid("a quantifier without an operand");
    } else {
      DOHLE_ASSIGN(out.characters_, parse_characters());
    }
    DOHLE_TRY(parse_quantifier(out));
    return out;
  }

  Result<StringPattern> parse_alternatives(int depth) {
    if (depth > kMaxGroupDepth) return invalid("too many nested groups");
    StringPattern out;
    do {
      std::vector<StringPattern>& sequence = out.alternatives_.emplace_back();
      std::size_t steps = 1;
      while (!left_.empty() && left_.front() != '|' && left_.front() != ')') {
        if (left_ == "$" && take("$")) break;
        DOHLE_ASSIGN(StringPattern atom, parse_atom(depth));
        steps += atom.max_steps_;
        if (steps > kMaxPatternSteps) return invalid("matches that are too long");
        sequence.push_back(std::move(atom));
      }
      out.max_steps_ = std::max(out.max_steps_, steps);
    } while (take("|"));
    return out;
  }

  std::string_view regex_;
  std::string_view left_;
  std::size_t max_extra_;
  std::size_t class_characters_ = 0;
};

Result<StringPattern> StringPattern::parse(std::string_view regex, std::size_t max_extra) {
  return Parser(regex, std::min(max_extra, kMaxPatternSteps)).parse_all();
}

std::string StringPattern::generate(runtime::Random& random) const {
  std::string out;
  append(random, out);
  return out;
}

void StringPattern::append(runtime::Random& random, std::string& out) const {
  for (std::size_t left = min_ + random.below(max_ - min_ + 1); left > 0; --left) {
    if (alternatives_.empty()) {
      append_utf8(out, characters_[random.below(characters_.size())]);
      continue;
    }
    for (const StringPattern& part : alternatives_[random.below(alternatives_.size())]) part.append(random, out);
  }
}

}  // namespace dohle::connect::datagen
