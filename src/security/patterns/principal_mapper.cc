#include <security/principal_mapper.h>

#include <clocale>
#include <cwctype>
#include <optional>

#include <fmt/format.h>

#include <base/java_regex.h>
#include <base/text_encoding.h>
#include <base/trim.h>

#include "ascii.h"

namespace dohle::security {
namespace {

// Takes the text up to the next slash that no backslash escapes, and the slash.
std::optional<std::string_view> take_rule_part(std::string_view& text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '/') {
      const std::string_view part = text.substr(0, i);
      text.remove_prefix(i + 1);
      return part;
    }
  }
  return std::nullopt;
}

std::string with_case(std::string_view text, bool upper) {
  static const locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  constexpr wint_t kSharpS = 0xDF;
  std::string out;
  while (!text.empty()) {
    const auto [code, length] = decode_utf8_unchecked(text);
    text.remove_prefix(length);
    if (upper && code == kSharpS) {
      out += "SS";
    } else if (unicode != nullptr) {
      append_utf8(out, upper ? towupper_l(code, unicode) : towlower_l(code, unicode));
    } else {
      append_utf8(out, upper ? std::towupper(code) : std::towlower(code));
    }
  }
  return out;
}

// Kafka takes a reference to a group that the pattern does not have for literal text.
std::string escape_unknown_groups(std::string_view replacement, int groups) {
  std::string out;
  for (std::size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (replacement[i] == '$' && next <= '9' && next - '0' > groups) out += '\\';
    out += replacement[i];
    if (replacement[i] == '\\' && next != '\0') out += replacement[++i];
  }
  return out;
}

}  // namespace

struct PrincipalMapper::Rule {
  std::optional<JavaRegex> pattern;  // none: DEFAULT
  std::string replacement;
  char letter_case = 0;  // 'L', 'U' or 0
};

Result<PrincipalMapper> PrincipalMapper::parse(std::string_view rules) {
  PrincipalMapper out;
  for (std::string_view rest = trimmed(rules); !rest.empty(); rest = trimmed(rest.substr(1))) {
    if (rest.front() == ',') continue;
    const auto invalid = [at = rest](std::string_view why) {
      return fail(Errc::kInvalidConfig, fmt::format("ssl.principal.mapping.rules is invalid at '{}': {}", at, why));
    };
    constexpr std::string_view kExpected = "expected DEFAULT or RULE:pattern/replacement/[LU]";
    auto rule = std::make_shared<Rule>();
    if (take_prefix(rest, "RULE:")) {
      const auto pattern = take_rule_part(rest);
      const auto replacement = take_rule_part(rest);
      if (!pattern || !replacement) return invalid(kExpected);
      auto compiled = JavaRegex::compile(*pattern);
      if (!compiled) return invalid(compiled.error().message);
      rule->replacement = escape_unknown_groups(*replacement, static_cast<int>(compiled->group_count()));
      rule->pattern = std::move(*compiled);
      if (rest.starts_with('L') || rest.starts_with('U')) {
        rule->letter_case = rest.front();
        rest.remove_prefix(1);
      }
    } else if (!take_prefix(rest, "DEFAULT")) {
      return invalid(kExpected);
    }
    out.rules_.push_back(std::move(rule));
    rest = trimmed(rest);
    if (rest.empty()) break;
    if (rest.front() != ',') return invalid(kExpected);
  }
  return out;
}

Result<std::string> PrincipalMapper::map(std::string_view subject) const {
  for (const auto& rule : rules_) {
    if (!rule->pattern) return std::string(subject);
    // An error must not fall through to a later rule, which could grant another principal.
    const auto matches = rule->pattern->matches(subject);
    if (matches && !*matches) continue;
    auto name = matches ? rule->pattern->replace_all(subject, rule->replacement) : fail(matches.error());
    if (!name) return fail(Errc::kAuthenticationFailed, "ssl.principal.mapping.rules: " + name.error().message);
    return rule->letter_case == 0 ? *name : with_case(*name, rule->letter_case == 'U');
  }
  return fail(Errc::kAuthenticationFailed,
              fmt::format("no rule of ssl.principal.mapping.rules applies to the certificate of {}", subject));
}

}  // namespace dohle::security
