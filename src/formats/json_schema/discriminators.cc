#include "json_schema/discriminators.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace dohle::registry::json_schema {
namespace {

class DiscriminatorFinder {
 public:
  std::unique_ptr<Discriminator> find(const Node& combination) {
    std::vector<Constants> parts;
    std::map<std::string_view, std::set<std::string_view>> values;  // of all parts
    for (const Node* part : combination.parts) {
      for (const auto& [name, allowed] : parts.emplace_back(constants_of(*part))) {
        values[name].insert(allowed.begin(), allowed.end());
      }
    }
    const auto best = std::ranges::max_element(values, {}, [](const auto& entry) { return entry.second.size(); });
    if (best == values.end()) return nullptr;
    auto out = std::make_unique<Discriminator>(std::string(best->first));
    for (std::size_t at = 0; at < parts.size(); ++at) {
      if (!parts[at].contains(best->first)) out->other_parts.push_back(combination.parts[at]);
      for (const std::string_view value : parts[at][best->first]) {
        out->parts_by_value[std::string(value)].push_back(combination.parts[at]);
      }
    }
    return out;
  }

 private:
  using Constants = std::map<std::string_view, std::set<std::string_view>>;  // the allowed strings, by property

  bool spend(std::size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }

  // Calls `visit` for `node`, or for the parts of an allOf: schemas that a value of `node` has to match.
  // NOLINTNEXTLINE(misc-no-recursion): at most kMaxDepth levels
  void for_each_required(const Node& node, const auto& visit, int depth = 0) {
    constexpr int kMaxDepth = 4;
    const Node& target = resolved(node);
    if (!spend(1)) return;
    if (target.kind != Kind::kCombined) return visit(target);
    if (target.criterion != Node::Criterion::kAll || depth == kMaxDepth || !spend(target.parts.size())) return;
    for (const Node* part : target.parts) for_each_required(*part, visit, depth + 1);
  }

  // Leaves out a property if the work limit is reached.
  Constants constants_of(const Node& part) {
    Constants out;
    for_each_required(part, [&](const Node& object) {
      if (object.kind != Kind::kObject || !spend(object.object->by_name.size())) return;
      for (const auto& [name, property] : object.object->by_name) {
        for_each_required(*property, [&](const Node& rule) {
          if (rule.kind == Kind::kConst && spend_on(*rule.values, name)) out[name].insert(rule.values->as_string());
          if (rule.kind != Kind::kEnum || !spend(rule.values->items().size())) return;
          const auto& items = rule.values->items();
          if (!std::ranges::all_of(items, [&](const Json& item) { return spend_on(item, name); })) return;
          for (const Json& item : items) out[name].insert(item.as_string());
        });
      }
    });
    return out;
  }

  // Whether `constant` is a string that may be copied into the index.
  bool spend_on(const Json& constant, std::string_view property) {
    return constant.is_string() && spend(property.size() + constant.as_string().size());
  }

  std::size_t steps_left_ = 1'000'000;
};

}  // namespace

void add_discriminators(std::deque<Node>& nodes) {
  constexpr std::size_t kMinParts = 3;  // two are mostly a type and null
  DiscriminatorFinder finder;
  for (Node& node : nodes) {
    if (node.kind != Kind::kCombined || node.criterion == Node::Criterion::kAll) continue;
    if (node.parts.size() >= kMinParts) node.discriminator = finder.find(node);
  }
}

}  // namespace dohle::registry::json_schema
