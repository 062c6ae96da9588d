#include <apply/scope.h>

#include <algorithm>
#include <array>

#include <apply/state.h>
#include <fmt/format.h>

namespace dohle::apply {

Result<Scope> Scope::parse(const std::vector<std::string>& patterns) {
  static constexpr std::array<std::string_view, 5> kKinds{"topic:", "user:", "principal:", "client:", "ip:"};
  Scope scope;
  for (const std::string& pattern : patterns) {
    const auto has_kind = [&pattern](std::string_view kind) { return pattern.starts_with(kind) && pattern != kind; };
    const bool is_known = std::ranges::any_of(kKinds, has_kind) || has_kind("config:topic:") ||
                          has_kind("config:cluster/") || has_kind("connector:") || has_kind("subject:");
    const bool is_list = pattern.contains(',') &&
                         (pattern.starts_with("topic:") || pattern.find(':', pattern.find(',')) != std::string::npos);
    if (pattern == "all" || pattern == kClusterOwner) {
      scope.names_.emplace(kClusterOwner);
      if (pattern == "all") scope.prefixes_.insert(scope.prefixes_.end(), kKinds.begin(), kKinds.end());
    } else if (!is_known || is_list || pattern.starts_with("user:User:") || pattern.find('*') < pattern.size() - 1) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("Invalid --scope '{}': expected one of topic:NAME, user:NAME, principal:TYPE:NAME, "
                              "client:ID, ip:ADDRESS, config:topic:NAME/KEY, cluster, all, connector:NAME and "
                              "subject:NAME. A name may end with *.",
                              pattern));
    } else if (pattern.ends_with('*')) {
      scope.prefixes_.push_back(pattern.substr(0, pattern.size() - 1));
    } else {
      scope.names_.insert(pattern);
    }
  }
  return scope;
}

bool Scope::contains(std::string_view owner) const {
  const auto matches = [this](std::string_view name) {
    return names_exactly(name) || std::ranges::any_of(prefixes_, [name](const std::string& prefix) {
             return name.starts_with(prefix) && name.starts_with("topic:_") == prefix.starts_with("topic:_");
           });
  };
  constexpr std::string_view kCertificateUser = "user:CN=";
  return matches(owner) ||
         (owner.starts_with(kCertificateUser) && matches(user_owner(owner.substr(kCertificateUser.size()))));
}

bool Scope::has_any(std::string_view kind) const {
  const auto has_kind = [kind](const std::string& pattern) { return pattern.starts_with(kind); };
  return std::ranges::any_of(names_, has_kind) || std::ranges::any_of(prefixes_, has_kind);
}

bool Scope::has_all(std::string_view kind) const { return std::ranges::count(prefixes_, kind) > 0; }

}  // namespace dohle::apply
