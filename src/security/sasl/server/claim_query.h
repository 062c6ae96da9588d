// The part of Jayway's JsonPath that Strimzi's options use: definite paths, and filter expressions over them. Syntax
// beyond that (wildcards, deep scans, functions, nested filters) is rejected with kInvalidConfig.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <base/json.h>
#include <base/result.h>

namespace dohle::security {

// Member names and array indexes.
using ClaimPath = std::vector<std::variant<std::string, std::size_t>>;

// "['user.info'].name", "$.roles[0]"
[[nodiscard]] Result<ClaimPath> parse_claim_path(std::string_view text);
// Null if there is no such claim.
[[nodiscard]] const Json* find_claim(const Json& claims, const ClaimPath& path);

// "@.org == 'staff' && 'kafka' in @.roles". Immutable; may be shared between shards.
class ClaimFilter {
 public:
  struct Node;

  [[nodiscard]] static Result<ClaimFilter> parse(std::string_view text);
  // False also if an operator does not apply to the type of a claim, even below a negation.
  [[nodiscard]] bool matches(const Json& claims) const;

 private:
  std::shared_ptr<const Node> root_;
};

}  // namespace dohle::security
