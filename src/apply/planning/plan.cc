#include <apply/plan.h>

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/ranges.h>

#include "planning/access_plan.h"
#include "planning/edit_checks.h"
#include "planning/group_plan.h"
#include "planning/lockout.h"
#include "planning/service_plan.h"
#include "planning/topic_plan.h"

namespace dohle::apply {

Plan make_plan(const DeclaredState& declared, const ObservedState& observed, const PlanOptions& options) {
  Planner planner{declared, observed, options};
  if (options.checks_edit) check_edit(planner);
  if (!planner.plan.errors.empty()) return std::move(planner.plan);
  plan_topics_and_defaults(planner);
  plan_access(planner);
  plan_groups(planner);
  plan_subjects(planner);
  plan_connectors(planner);
  std::multimap<Step, Change> by_step;
  for (Change& change : std::exchange(planner.plan.changes, {})) {
    const Step step = change.step;
    by_step.emplace(step, std::move(change));
  }
  for (auto& [step, change] : by_step) planner.plan.changes.push_back(std::move(change));
  reject_lockouts(planner);
  return std::move(planner.plan);
}

client::Answer<> Plan::outcome() const {
  if (errors.empty()) return {};
  return client::failure(error_code, fmt::to_string(fmt::join(errors, "\n")));
}

Json change_json(const Change& change) {
  const auto or_null = [](const auto& value) { return value ? Json(*value) : Json(); };
  const auto text_or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  const auto value_json = [&](const ValueChange& value) {
    return Json::object({{"name", value.name}, {"old", or_null(value.before)}, {"new", or_null(value.after)}});
  };
  const std::map<char, std::string> actions{{'+', "create"}, {'-', "delete"}};
  return Json::object({{"resource", change.owner},
                       {"action", find_or(actions, change.sign, "alter")},
                       {"text", change.text},
                       {"values", Json::array_of(change.values, value_json)},
                       {"harm", text_or_null(change.harm)},
                       {"consequence", text_or_null(change.consequence.text)},
                       {"lost_records", or_null(change.consequence.lost_records)}});
}

std::string count_text(std::int64_t count, std::string_view noun) {
  constexpr std::int64_t kThousand = 1'000;
  constexpr std::int64_t kMillion = kThousand * kThousand;
  constexpr std::int64_t kBillion = kThousand * kMillion;
  std::string text = std::to_string(count);
  if (count >= kMillion) {
    const std::int64_t unit = count >= kBillion ? kBillion : kMillion;
    text = fmt::format("{:.1f} {}", static_cast<double>(count) / static_cast<double>(unit),
                       unit == kBillion ? "billion" : "million");
  } else if (count >= kThousand) {
    text = fmt::format("{},{:03}", count / kThousand, count % kThousand);
  }
  return noun.empty() ? text : fmt::format("{} {}{}", text, noun, count == 1 ? "" : "s");
}

std::string describe_problem(const DeclaredState& declared, const Change& change, std::string_view problem) {
  const auto* quotas = std::get_if<AlterQuotas>(&change.action);
  std::string location = find_or(declared.locations, quotas == nullptr ? change.owner : entity_text(quotas->entity));
  const std::string prefix = setting_name(change.owner, "");
  std::size_t longest = 0;
  for (auto at = declared.locations.lower_bound(prefix);
       at != declared.locations.end() && at->first.starts_with(prefix); ++at) {
    const std::string_view key = std::string_view(at->first).substr(prefix.size());
    if (key.size() <= longest || !problem.contains(key)) continue;
    longest = key.size();
    location = at->second;
  }
  return located(location, fmt::format("{}: {}: {}", change.owner, change.text, problem));
}

}  // namespace dohle::apply
