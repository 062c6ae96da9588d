#include <apply/acl_pattern.h>

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/topic_name.h>
#include <base/trim.h>
#include <fmt/ranges.h>

#include "files/vocabulary.h"

namespace dohle::apply {
namespace {

// Removes the part before the first colon from `rule`, and returns its value.
template <typename Table, typename T = typename Table::value_type::second_type>
Result<T> take_term(std::string_view& rule, const Table& table) {
  const std::string_view word = rule.substr(0, rule.find(':'));
  rule.remove_prefix(std::min(word.size() + 1, rule.size()));
  std::string wanted = ascii_lower(word);
  std::erase_if(wanted, [](char c) { return c == '-' || c == '_'; });
  for (const auto& [term, value] : table) {
    if (ascii_lower(term) == wanted) return value;
  }
  return fail(Errc::kInvalidConfig,
              fmt::format("'{}' is not one of {}", word, fmt::join(to_vector(table, &Table::value_type::first), ", ")));
}

}  // namespace

Result<security::Acl> parse_acl_rule(std::string_view rule, std::string principal, security::AclPermission permission) {
  security::Acl acl{.pattern = security::AclPattern::kLiteral,
                    .principal = std::move(principal),
                    .host = std::string(security::kWildcard),
                    .permission = permission};
  DOHLE_ASSIGN(acl.operation, take_term(rule, kOperationTerms));
  DOHLE_ASSIGN(acl.resource, take_term(rule, kResourceTerms));
  if (acl.resource == security::AclResource::kCluster) {
    if (!rule.empty()) return fail(Errc::kInvalidConfig, "the cluster takes no name");
    rule = security::kClusterResourceName;
  }
  acl.name = rule;
  if (rule == security::kWildcard) return acl;
  if (rule.ends_with('*')) {
    acl.name.pop_back();
    acl.pattern = security::AclPattern::kPrefixed;
  }
  DOHLE_TRY(check_acl_name(acl));
  return acl;
}

Result<> check_acl_name(const security::Acl& acl) {
  if (acl.name == security::kWildcard && acl.pattern == security::AclPattern::kLiteral) return {};
  if (acl.name.empty() || acl.name.find_first_of("*,") != std::string::npos || trimmed(acl.name) != acl.name) {
    return fail(Errc::kInvalidConfig, "expected one name, a prefix with a final *, or only *");
  }
  if (acl.resource == security::AclResource::kTopic) DOHLE_TRY(validate_topic_name(acl.name));
  return {};
}

}  // namespace dohle::apply
