#include "regex/translation.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/text_encoding.h>

namespace dohle::regex {
namespace {

constexpr std::string_view kAnyCharacter = "(?s:.)";
constexpr int kMaxClassDepth = 32;

std::unexpected<Error> invalid(std::string reason) { return fail(Errc::kInvalidConfig, std::move(reason)); }
std::unexpected<Error> unsupported(std::string_view name) { return invalid(fmt::format("{} is not supported", name)); }

bool is_one_of(char32_t c, std::string_view set) { return c < 0x80 && set.contains(static_cast<char>(c)); }
bool is_letter(char32_t c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_digit(char32_t c) { return c >= '0' && c <= '9'; }
std::string literal(char32_t c) { return fmt::format("\\x{{{:x}}}", static_cast<std::uint32_t>(c)); }

// Replaces \Q...\E with an escape for each character.
std::u32string without_quotes(std::u32string_view pattern) {
  std::u32string out;
  bool is_quoted = false;
  while (!pattern.empty()) {
    const std::size_t size = pattern.front() == '\\' && pattern.size() > 1 ? 2 : 1;
    if (pattern.starts_with(is_quoted ? U"\\E" : U"\\Q")) {
      is_quoted = !is_quoted;
    } else if (is_quoted) {
      for (const char c : literal(pattern.front())) out += static_cast<char32_t>(c);
      pattern.remove_prefix(1);
      continue;
    } else {
      out += pattern.substr(0, size);
    }
    pattern.remove_prefix(size);
  }
  return out;
}

bool is_posix_class(std::string_view name) {
  constexpr std::string_view kNames =
      " Lower Upper ASCII Alpha Digit Alnum Punct Graph Print Blank Cntrl XDigit Space ";
  return !name.contains(' ') && kNames.contains(fmt::format(" {} ", name));
}

class Translator {
 public:
  explicit Translator(std::u32string_view pattern) : rest_(pattern) {}

  Result<Translation> run() {
    for (skip_comments(); !rest_.empty(); skip_comments()) {
      const bool follows_atom = std::exchange(has_atom_, true);
      const char32_t c = next();
      if (!is_one_of(c, "*+?{")) {
        atom_start_ = out_.pattern.size();
      } else if (!follows_atom) {
        return invalid(fmt::format("dangling meta character '{}'", static_cast<char>(c)));
      }
      DOHLE_ASSIGN(const std::string text, token(c));
      out_.pattern += text;
    }
    if (flags_.size() > 1) return invalid("unclosed group");
    if (has_backreference_) out_.branch_ends.clear();
    return std::move(out_);
  }

 private:
  // One character, or a set in the form that it has between PCRE2's brackets.
  struct ClassItem {
    std::string text;
    std::optional<char32_t> character = {};
  };
  static ClassItem single(char32_t c) { return {literal(c), c}; }

  // Both return 0 at the end.
  [[nodiscard]] char32_t peek() const { return rest_.empty() ? 0 : rest_.front(); }
  char32_t next() {
    const char32_t c = peek();
    if (!rest_.empty()) rest_.remove_prefix(1);
    return c;
  }
  bool take(std::u32string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }
  std::string take_word() {
    std::string out;
    while (is_letter(peek()) || is_digit(peek()) || peek() == '_') out += static_cast<char>(next());
    return out;
  }
  // Saturates above the last code point.
  std::optional<std::uint32_t> take_number(std::uint32_t base, std::size_t min_digits, std::size_t max_digits) {
    std::uint32_t value = 0;
    std::size_t digits = 0;
    for (; digits < max_digits && (is_digit(peek()) || is_letter(peek())); ++digits, next()) {
      const std::uint32_t digit = is_digit(peek()) ? peek() - '0' : (peek() | 0x20U) - 'a' + 10;
      if (digit >= base) break;
      value = std::min(value * base + digit, 0x110000U);
    }
    return digits < min_digits ? std::nullopt : std::optional(value);
  }

  [[nodiscard]] bool has_flag(char flag) const { return flags_.back().contains(flag); }

  void skip_comments() {
    while (has_flag('x') && is_one_of(peek(), " \t\n\v\f\r#")) {
      if (next() != '#') continue;
      const std::size_t end = rest_.find_first_of(has_flag('d') ? U"\n" : U"\n\r\x85\u2028\u2029");
      rest_.remove_prefix(std::min(end, rest_.size()));
    }
  }

  // None of PCRE2's newline conventions has Java's set of line terminators, so '.', '^' and '$' are spelled out.
  [[nodiscard]] std::string_view terminators() const { return has_flag('d') ? R"(\n)" : R"(\n\r\x85\x{2028}\x{2029})"; }
  [[nodiscard]] std::string_view outside_crlf() const { return has_flag('d') ? "" : R"((?!(?<=\r)\n))"; }
  [[nodiscard]] std::string end_of_input() const {
    return fmt::format(R"((?:(?=(?:{}[{}])?\z){}))", has_flag('d') ? "" : R"(\r\n|)", terminators(), outside_crlf());
  }

  Result<std::string> token(char32_t c) {
    switch (c) {
      case '\\':
        return escape();
      case '[':
        return character_class(0);
      case '(':
        return group();
      case ')':
        if (flags_.size() == 1) return invalid("unmatched closing ')'");
        flags_.pop_back();
        end_group();
        return ")";
      case '|':
        out_.branch_ends.insert(out_.pattern.size());
        has_atom_ = false;
        return "|";
      case '.':
        return has_flag('s') ? "." : fmt::format("[^{}]", terminators());
      case '^':
        return has_flag('m') ? fmt::format(R"((?:(?!\z)(?<![^{}]){}))", terminators(), outside_crlf()) : R"((?:\A))";
      case '$':
        return has_flag('m') ? fmt::format("(?:(?![^{}]){})", terminators(), outside_crlf()) : end_of_input();
      default:
        return is_one_of(c, "*+?{") ? quantifier(static_cast<char>(c)) : literal(c);
    }
  }

  void forget_branch_ends_of_atom() {
    out_.branch_ends.erase(out_.branch_ends.lower_bound(atom_start_), out_.branch_ends.end());
  }

  void end_group() {
    out_.branch_ends.insert(out_.pattern.size());
    atom_start_ = group_starts_.back();
    group_starts_.pop_back();
    const std::string_view group = std::string_view(out_.pattern).substr(atom_start_);
    if (group.starts_with("(?") && is_one_of(group[2], "=!<>")) forget_branch_ends_of_atom();
  }

  Result<std::string> quantifier(char first) {
    std::string out(1, first);
    if (first == '{') {
      const auto min = take_number(10, 1, rest_.size());
      const auto max = take(U",") ? take_number(10, 1, rest_.size()) : min;
      if (!min || !take(U"}")) return invalid("illegal repetition");
      out = fmt::format("{{{},{}}}", *min, max ? std::to_string(*max) : "");
      out_.max_required_repeats = std::max<std::size_t>(out_.max_required_repeats, *min);
      if (max.value_or(*min) > 1) forget_branch_ends_of_atom();  // PCRE2 copies the group
    }
    skip_comments();
    if (peek() == '+') forget_branch_ends_of_atom();
    if (is_one_of(peek(), "?+")) out += static_cast<char>(next());
    has_atom_ = false;
    return out;
  }

  Result<std::string> group() {
    has_atom_ = false;
    flags_.push_back(flags_.back());
    group_starts_.push_back(out_.pattern.size());
    out_.max_depth = std::max(out_.max_depth, group_starts_.size());
    if (take(U"?")) {
      for (const std::u32string_view kind : {U":", U"=", U"!", U">", U"<=", U"<!"}) {
        if (take(kind)) return "(?" + std::string(kind.begin(), kind.end());
      }
      if (!take(U"<") && !take(U"P<")) return inline_flags();
      const std::string name = take_word();
      if (name.empty() || !take(U">")) return invalid("malformed group name");
      if (!out_.group_numbers.emplace(name, out_.group_count + 1).second) {
        return invalid(fmt::format("group <{}> is already defined", name));
      }
    }
    ++out_.group_count;
    return "(";
  }

  // "(?i-s)" applies to the rest of the enclosing group; "(?i-s:" opens a group.
  Result<std::string> inline_flags() {
    std::string flags = flags_.back();
    for (bool enables = true; is_one_of(peek(), enables ? "idmsux-" : "idmsux");) {
      const auto flag = static_cast<char>(next());
      std::erase(flags, flag);
      enables = enables && flag != '-';
      if (enables) flags += flag;
    }
    if (is_one_of(peek(), "Uc")) return unsupported(fmt::format("the flag (?{})", static_cast<char>(peek())));
    const char32_t end = next();
    if (end != ')' && end != ':') return invalid("unknown inline modifier");
    if (end == ')') {
      flags_.pop_back();
      group_starts_.pop_back();
    }
    flags_.back() = std::move(flags);
    out_.folds_unicode_case = out_.folds_unicode_case || (has_flag('i') && has_flag('u'));
    return fmt::format("(?^{}{}{}", has_flag('i') ? "i" : "", has_flag('s') ? "s" : "", static_cast<char>(end));
  }

  Result<std::string> escape() {
    if (is_one_of(peek(), "AzbBX")) return fmt::format("(?:\\{})", static_cast<char>(next()));
    if (take(U"Z")) return end_of_input();
    if (take(U"R")) return R"((?:\r\n|\v))";
    std::size_t group = 0;
    if (take(U"k<")) {
      const auto named = out_.group_numbers.find(take_word());
      if (named == out_.group_numbers.end() || !take(U">")) return invalid("\\k does not name an earlier group");
      group = named->second;
    } else if (is_one_of(peek(), "123456789")) {
      group = next() - '0';
      while (is_digit(peek()) && group * 10 + (peek() - '0') <= out_.group_count) group = group * 10 + (next() - '0');
    } else {
      DOHLE_ASSIGN(const ClassItem item, class_escape());
      return item.character ? item.text : fmt::format("[{}]", item.text);
    }
    has_backreference_ = true;
    return fmt::format("\\g{{{}}}", group);
  }

  // The escapes that are valid both inside and outside a class.
  Result<ClassItem> class_escape() {
    if (rest_.empty()) return invalid("trailing backslash");
    const char32_t c = next();
    if (!is_letter(c) && !is_digit(c)) return single(c);
    const auto letter = static_cast<char>(c);
    if (is_one_of(c, "dDsSwWhHvV")) return ClassItem{{'\\', letter}};
    if (is_one_of(c, "pP")) return property(c == 'P');
    if (is_one_of(c, "tnrfae")) return single(U"\t\n\r\f\a\x1b"[std::string_view("tnrfae").find(letter)]);
    std::optional<std::uint32_t> code;
    if (c == 'c') {
      if (!rest_.empty()) code = next() ^ 0x40U;
    } else if (c == '0') {
      code = take_number(8, 1, peek() <= '3' ? 3 : 2);
    } else if (c == 'x' && take(U"{")) {
      code = take_number(16, 1, rest_.size());
      if (!take(U"}")) code.reset();
    } else if (c == 'x') {
      code = take_number(16, 2, 2);
    } else if (c == 'u') {
      code = take_number(16, 4, 4);
      if (code >= 0xD800U && code < 0xDC00U && take(U"\\u")) {
        const std::uint32_t low = take_number(16, 4, 4).value_or(0);
        if (low < 0xDC00 || low > 0xDFFF) return unsupported("an unpaired surrogate");
        code = 0x10000 + ((*code - 0xD800) << 10U) + (low - 0xDC00);
      }
    } else {
      return unsupported(fmt::format("the escape \\{}", letter));
    }
    if (!code || *code > 0x10FFFF) return invalid(fmt::format("malformed escape \\{}", letter));
    return single(*code);
  }

  Result<ClassItem> property(bool is_negated) {
    std::string written;
    const bool has_braces = take(U"{");
    do {
      if (rest_.empty()) return invalid("unclosed character property");
      append_utf8(written, next());
    } while (has_braces && !take(U"}"));
    if (is_posix_class(written)) {
      for (char& c : written) c = static_cast<char>(c | 0x20);  // lower case
      return ClassItem{fmt::format("[:{}{}:]", is_negated ? "^" : "", written)};
    }
    const std::size_t prefix = written.starts_with("Is") ? 2 : written.find('=') + 1;
    const std::string_view key = std::string_view(written).substr(0, prefix);
    std::string name = written.substr(prefix);
    const bool is_script = key == "sc=" || key == "script=" || (key == "Is" && name.size() > 2);
    const bool is_category = (key.empty() || key == "Is" || key == "gc=" || key == "general_category=") &&
                             !name.empty() && name.size() <= 2 && is_one_of(name.front(), "CLMNPSZ");
    if ((!is_script && !is_category) || !std::ranges::all_of(name, [](char c) { return is_letter(c) || c == '_'; })) {
      return unsupported(fmt::format("the property \\p{{{}}}", written));
    }
    if (name == "LC" || (has_flag('i') && (name == "Lu" || name == "Ll" || name == "Lt"))) name = "L&";
    const bool needs_key = is_script && name != "Alphabetic";
    return ClassItem{fmt::format("\\{}{{{}{}}}", is_negated ? 'P' : 'p', needs_key ? "sc=" : "", name)};
  }

  Result<ClassItem> class_item() {
    const char32_t c = next();
    return c == '\\' ? class_escape() : single(c);
  }

  Result<std::string> class_range() {
    DOHLE_ASSIGN(const ClassItem low, class_item());
    skip_comments();
    if (!low.character || rest_.starts_with(U"-]") || rest_.starts_with(U"-[") || !take(U"-")) return low.text;
    skip_comments();
    DOHLE_ASSIGN(const ClassItem high, class_item());
    if (high.character < low.character) return invalid("illegal character range");
    return low.text + "-" + high.text;
  }

  // "[:alpha:]" in a class. Java reads it as a nested class of those letters, which is never the intent.
  std::optional<std::string> take_posix_class() {
    const std::u32string_view start = rest_;
    if (take(U"[:")) {
      const std::string name = take_word();
      if (!name.empty() && take(U":]")) return fmt::format("[:{}:]", name);
    }
    rest_ = start;
    return std::nullopt;
  }

  // PCRE2 has no nested classes or intersections: a union becomes an alternation, and an intersection a lookahead.
  Result<std::string> character_class(int depth) {
    if (depth > kMaxClassDepth) return invalid("character classes are nested too deeply");
    const bool is_negated = take(U"^");
    std::string conditions;           // the operands before the last "&&"
    std::vector<std::string> nested;  // of the current operand
    std::string items;
    const auto take_operand = [&] {
      if (!items.empty()) nested.push_back(fmt::format("[{}]", std::exchange(items, {})));
      return fmt::format("{}", fmt::join(std::exchange(nested, {}), "|"));
    };
    for (skip_comments();; skip_comments()) {
      const bool is_empty = items.empty() && nested.empty();
      if (rest_.empty()) return invalid("unclosed character class");
      if (is_empty && (rest_.starts_with(U"&&") || (!conditions.empty() && is_one_of(peek(), "]&")))) {
        return unsupported("'&&' without an operand");
      }
      if (!is_empty && take(U"]")) break;
      if (take(U"&&")) {
        conditions += fmt::format("(?={})", take_operand());
      } else if (const auto posix = take_posix_class()) {
        items += *posix;
      } else if (take(U"[")) {
        DOHLE_ASSIGN(std::string inner, character_class(depth + 1));
        nested.push_back(std::move(inner));
      } else {
        DOHLE_ASSIGN(const std::string range, class_range());
        items += range;
      }
    }
    if (conditions.empty() && nested.empty()) return fmt::format("[{}{}]", is_negated ? "^" : "", items);
    const std::string set = fmt::format("(?:{}(?>{}))", conditions, take_operand());
    return is_negated ? fmt::format("(?:(?!{}){})", set, kAnyCharacter) : set;
  }

  std::u32string_view rest_;
  Translation out_;
  std::vector<std::string> flags_{""};     // the letters in effect, for the pattern and for each open group
  bool has_atom_ = false;                  // whether a quantifier may follow
  std::size_t atom_start_ = 0;             // in the translated pattern, of what a quantifier would repeat
  std::vector<std::size_t> group_starts_;  // of the open groups
  bool has_backreference_ = false;
};

}  // namespace

Result<Translation> translate(std::u32string_view pattern) { return Translator(without_quotes(pattern)).run(); }

}  // namespace dohle::regex
