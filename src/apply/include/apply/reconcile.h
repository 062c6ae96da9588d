// The phases of a change, whether files or an Edit ask for it. Reference arguments must outlive the tasks.
#pragma once

#include <functional>

#include <apply/plan.h>
#include <apply/platform.h>

namespace dohle::apply {

// Reads the platform, makes the plan, and measures what its harmful changes would lose. Needs no permission to change
// anything.
[[nodiscard]] runtime::Task<client::Answer<Plan>> prepare(const Platform& platform, const DeclaredState& declared,
                                                          const PlanOptions& options);

// The last step of prepare(), for a caller that has made the plan itself.
[[nodiscard]] runtime::Task<void> measure(client::Admin& admin, const ObservedState& observed, Plan& plan);

// Returns what the servers would reject, for its value or for a missing permission. Changes nothing.
[[nodiscard]] runtime::Task<client::Answer<Messages>> validate(const Platform& platform, const DeclaredState& declared,
                                                               const Plan& plan);

// Fails with the plan's errors, or else with the first rejection of validate(), as the server has worded it.
[[nodiscard]] runtime::Task<client::Answer<>> check(const Platform& platform, const DeclaredState& declared,
                                                    const Plan& plan);

// Makes the changes of a plan without errors, and calls `on_applied` for each. It stops at the first request with a
// failure, and succeeds only after it has read the result back.
[[nodiscard]] runtime::Task<client::Answer<>> execute(const Platform& platform, const DeclaredState& declared,
                                                      PlanOptions options, const Plan& plan,
                                                      std::function<void(const Change&)> on_applied);

}  // namespace dohle::apply
