// The input and output that the parts of make_plan() share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <apply/plan.h>
#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::apply {

struct Planner {
  const DeclaredState& declared;
  const ObservedState& observed;
  const PlanOptions& options;
  Plan plan = {};

  [[nodiscard]] std::string message(const std::string& owner, std::string_view text) const {
    return located(find_or(declared.locations, owner), fmt::format("{}: {}", owner, text));
  }
  void reject(const std::string& owner, std::string_view reason,
              protocol::ErrorCode code = protocol::ErrorCode::kInvalidRequest) {
    if (plan.errors.empty()) plan.error_code = code;
    plan.errors.push_back(message(owner, reason));
  }

  // Empty for files.
  [[nodiscard]] const Edit& edit() const {
    static const Edit kNone;
    return declared.edit ? *declared.edit : kNone;
  }

  // A KafkaUser owns both user:NAME and user:CN=NAME, since it has one or the other depending on its authentication.
  [[nodiscard]] bool declares(const std::string& owner) const {
    constexpr std::string_view kUser = "user:";
    constexpr std::string_view kCertificateUser = "user:CN=";
    if (declared.locations.contains(owner)) return true;
    if (!owner.starts_with(kUser)) return false;
    return declared.locations.contains(owner.starts_with(kCertificateUser)
                                           ? user_owner(owner.substr(kCertificateUser.size()))
                                           : user_owner("CN=" + owner.substr(kUser.size())));
  }

  // For something that the cluster has and the files lack. If it has to stay although its owner is declared, it is
  // recorded as a difference.
  [[nodiscard]] bool prunes(const std::string& owner, std::string_view what, bool is_declared) {
    if (declared.edit) return declared.edit->deletes(owner);
    if (declared.unmanaged.contains(owner)) return false;
    if (options.prune.contains(owner)) return true;
    if (is_declared) plan.kept.push_back(fmt::format("{}: {}", owner, what));
    return false;
  }
};

// "a 1 -> 2, b (default) -> 3", with `absent` for a missing value.
[[nodiscard]] inline std::string values_text(const std::vector<ValueChange>& values, const std::string& absent) {
  std::string text;
  for (const auto& [name, before, after] : values) {
    text +=
        fmt::format("{}{} {} -> {}", text.empty() ? "" : ", ", name, before.value_or(absent), after.value_or(absent));
  }
  return text;
}

// "create with a=1, b=2"
[[nodiscard]] inline std::string creation_text(const std::vector<ValueChange>& values) {
  std::string text;
  for (const ValueChange& value : values) {
    text += fmt::format("{} {}={}", text.empty() ? " with" : ",", value.name, value.after.value_or(""));
  }
  return "create" + text;
}

}  // namespace dohle::apply
