// What `dohle apply` and the verbs that change something share: the planner's options, and how a plan is printed.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>

#include <apply/plan.h>
#include <apply/platform.h>

#include "dohle/everyday/connection.h"

namespace dohle::app {

[[nodiscard]] Option principal_option();
// `properties` are those of the admin client.
[[nodiscard]] Checked<apply::PlanOptions> plan_options_for(const ParsedOptions& options, const PropertyMap& properties);
// `api` must outlive the result.
[[nodiscard]] apply::RestCall rest_call(RestApi& api);

// Names come from files and from other users of the cluster, and must not control the terminal.
void print_plain_line(std::FILE* stream, std::string_view line);
// "~ topic:orders: retention.ms (default) -> 1000 (destructive: ...)"
[[nodiscard]] std::string change_line(const apply::Change& change);
void print_change(const apply::Change& change);
// On standard error, each after "LEVEL: ".
void print_diagnostics(std::string_view level, const apply::Messages& messages);

}  // namespace dohle::app
