#include "dohle/resources/plans.h"

#include <utility>

#include <apply/logins.h>
#include <broker/config/setting.h>
#include <console/secrets.h>
#include <console/terminal_text.h>
#include <fmt/format.h>
#include <runtime/live/system.h>

namespace dohle::app {

Option principal_option() {
  return {"principal", Takes::kText, "User:name", "Your principal, if you log in with a certificate, ticket or token."};
}

Checked<apply::PlanOptions> plan_options_for(const ParsedOptions& options, const PropertyMap& properties) {
  apply::PlanOptions out{.caller = apply::identify_caller(properties, *runtime::make_system_files()),
                         .hide_secrets = console::with_hidden_secrets};
  if (const auto principal = options.text("principal")) {
    apply::Caller& caller = out.caller;
    if (!principal->contains(':')) return complain("--principal must have the form User:name.");
    if (caller.is_certain && caller.principal != *principal)
      return complain("--principal differs from your login, " + caller.principal);
    caller.principal = *principal;
    caller.is_certain = true;
  }
  for (const auto& setting : broker::config::settings(broker::config::Table::kServer)) {
    if (!setting.sensitive()) out.unlisted_broker_settings.emplace(setting.name);
  }
  return out;
}

apply::RestCall rest_call(RestApi& api) {
  return [&api](std::string method, std::string target, Json body) {
    return api.call(std::move(method), std::move(target), std::move(body));
  };
}

void print_plain_line(std::FILE* stream, std::string_view line) {
  fmt::print(stream, "{}\n", console::printable(line));
  std::fflush(stream);
}

std::string change_line(const apply::Change& change) {
  std::string line = fmt::format("{} {}: {}", change.sign, change.owner, change.text);
  if (!change.consequence.text.empty()) line += "; this " + change.consequence.text;
  if (!change.harm.empty()) line += fmt::format(" (destructive: {})", change.harm);
  return line;
}

void print_change(const apply::Change& change) { print_plain_line(stdout, change_line(change)); }

void print_diagnostics(std::string_view level, const apply::Messages& messages) {
  for (const std::string& message : messages) print_plain_line(stderr, fmt::format("{}: {}", level, message));
}

}  // namespace dohle::app
