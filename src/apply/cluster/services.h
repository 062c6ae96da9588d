// Reads and changes the Schema Registry and Connect. Reference arguments must outlive the tasks.
#pragma once

#include <apply/plan.h>
#include <apply/platform.h>

namespace dohle::apply {

// These two contact a server only if `declared` or the scope concerns it.
[[nodiscard]] runtime::Task<client::Answer<>> observe_subjects(const Platform& platform, const DeclaredState& declared,
                                                               const Scope& scope, ObservedState& out);
[[nodiscard]] runtime::Task<client::Answer<>> observe_connectors(const Platform& platform,
                                                                 const DeclaredState& declared, const Scope& scope,
                                                                 ObservedState& out);

[[nodiscard]] runtime::Task<client::Answer<>> call_service(const Platform& platform, const CallService& action,
                                                           bool validate_only);

}  // namespace dohle::apply
