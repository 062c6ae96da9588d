#include "sasl/server/kerberos_rules.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include "ascii.h"

namespace dohle::security {
namespace {

Result<std::string> expand_rule_format(std::string_view format, const std::vector<std::string_view>& parts) {
  std::string out;
  while (const auto literal = consume_until(format, '$')) {
    const std::size_t digits = std::min(format.find_first_not_of("0123456789"), format.size());
    const auto index = parse_number<std::size_t>(format.substr(0, digits));
    if (!index || *index >= parts.size()) {
      return fail(Errc::kInvalidConfig, "a '$' in the format of a rule does not name a component");
    }
    out.append(*literal).append(parts[*index]);
    format.remove_prefix(digits);
  }
  return out.append(format);
}

}  // namespace

Result<KerberosRules> KerberosRules::parse(const std::vector<std::string>& rules) {
  KerberosRules out;
  for (const std::string& text : rules) {
    auto rule = parse_rule(text);
    if (!rule) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("sasl.kerberos.principal.to.local.rules: rule '{}': {}", text, rule.error().message));
    }
    out.rules_.push_back(std::move(*rule));
  }
  return out;
}

Result<KerberosRules::Rule> KerberosRules::parse_rule(std::string_view text) {
  const auto malformed = [] {
    return fail(Errc::kInvalidConfig, "expected DEFAULT or RULE:[n:format](regex)s/pattern/replacement/");
  };
  if (text == "DEFAULT") return Rule{.is_default = true};
  if (!take_prefix(text, "RULE:[")) return malformed();
  const auto components = parse_number<std::size_t>(consume_until(text, ':').value_or(""));
  const auto format = consume_until(text, ']');
  if (!components || !format) return malformed();
  Rule rule{.components = *components, .format = std::string(*format)};
  if (take_prefix(text, "(")) {
    const auto filter = consume_until(text, ')');
    if (!filter) return malformed();
    DOHLE_ASSIGN(rule.filter, JavaRegex::compile(*filter));
  }
  if (take_prefix(text, "s/")) {
    const auto pattern = consume_until(text, '/');
    const auto replacement = consume_until(text, '/');
    if (!pattern || !replacement) return malformed();
    DOHLE_ASSIGN(rule.pattern, JavaRegex::compile(*pattern));
    rule.replacement = *replacement;
    rule.replaces_all = take_prefix(text, "g");
  }
  take_prefix(text, "/");
  rule.to_lower = text == "L";
  rule.to_upper = text == "U";
  if (!text.empty() && !rule.to_lower && !rule.to_upper) return malformed();
  return rule;
}

Result<std::optional<std::string>> KerberosRules::apply(const Rule& rule, const std::vector<std::string_view>& parts) {
  if (rule.components != parts.size() - 1) return std::nullopt;
  DOHLE_ASSIGN(std::string name, expand_rule_format(rule.format, parts));
  DOHLE_ASSIGN(const bool applies, rule.filter ? rule.filter->matches(name) : true);
  if (!applies) return std::nullopt;
  if (rule.pattern) {
    DOHLE_ASSIGN(name, rule.replaces_all ? rule.pattern->replace_all(name, rule.replacement)
                                         : rule.pattern->replace_first(name, rule.replacement));
  }
  if (rule.to_lower) return ascii_lower(name);
  if (rule.to_upper) return ascii_upper(name);
  return name;
}

Result<std::string> KerberosRules::short_name(std::string_view principal, std::string_view default_realm) const {
  const auto reject = [principal](std::string_view problem) {
    return fail(Errc::kPermissionDenied, fmt::format("Kerberos principal {}: {}", principal.substr(0, 200), problem));
  };
  std::string_view realm = principal;
  const auto name = consume_until(realm, '@');
  if (!name) return std::string(principal);
  if (realm.find_first_of("/@") != std::string_view::npos || std::ranges::count(*name, '/') > 1) {
    return reject("expected name@REALM or name/host@REALM");
  }
  std::vector<std::string_view> parts = split_fields(*name, '/');
  parts.insert(parts.begin(), realm);
  for (const Rule& rule : rules_) {
    if (rule.is_default) {
      if (realm == default_realm) return std::string(parts[1]);
      continue;
    }
    DOHLE_ASSIGN(auto result, apply(rule, parts));
    if (!result) continue;
    if (result->find_first_of("/@") == std::string::npos) return std::move(*result);
    return reject("sasl.kerberos.principal.to.local.rules gives a name that contains '/' or '@'");
  }
  return reject("no rule of sasl.kerberos.principal.to.local.rules applies");
}

}  // namespace dohle::security
