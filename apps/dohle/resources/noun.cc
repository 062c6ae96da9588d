#include "dohle/resources/noun.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include <apply/reconcile.h>
#include <base/ascii.h>
#include <base/trim.h>
#include <console/terminal_text.h>
#include <fmt/format.h>
#include <runtime/live/system.h>

#include "dohle/resources/plans.h"
#include "tools/cli/invocation.h"
#include "tools/cli/json_text.h"
#include "tools/cli/time_options.h"

namespace dohle::app {
namespace {

OptionParser noun_parser(const Noun& noun) {
  std::vector<Option> options = noun.options;
  options.insert(options.end(), {{"json", Takes::kNothing, "", "Print JSON."},
                                 {"dry-run", Takes::kNothing, "", "Show and validate a change without making it."},
                                 {"yes", Takes::kNothing, "", "Make a destructive change without asking."}});
  std::vector<CommandForm> forms;
  for (const Verb& verb : noun.verbs) {
    CommandForm& form = forms.emplace_back(verb.form);
    if (verb.is_planned) form.options.insert(form.options.end(), {"dry-run", "yes", "principal"});
  }
  const std::string_view name = invocation().command;
  const std::string flags = fmt::format("\nIt also takes Kafka's flags, which `dohle kafka-{} --help` lists.", name);
  OptionParser parser(noun.about + (noun.kafka_tool != nullptr ? flags : ""), std::move(options),
                      connection_options({noun.service != nullptr ? noun.service->option : "bootstrap-server"}));
  return parser.with_forms(name, std::move(forms));
}

// Whether an option that only Kafka's tool has, such as --list, comes before any verb.
bool has_kafka_flags(const CommandSyntax& syntax, const Arguments& arguments) {
  for (std::size_t i = 0; i < arguments.size() && arguments[i].starts_with('-'); ++i) {
    const std::string_view word = arguments[i];
    const std::string_view name = trimmed(word.substr(0, word.find('=')), "-");
    const Option* option = syntax.find(name);
    if (option == nullptr && name != "profile" && name != "h") return true;
    if (!word.contains('=') && (option == nullptr ? name == "profile" : option->takes != Takes::kNothing)) ++i;
  }
  return false;
}

Task<Checked<>> call_with_api(const Verb& verb, const ParsedOptions& options, RestApi& api) {
  // A noun's plan concerns only its own service.
  const VerbCall call{.options = options, .api = &api, .platform = {nullptr, rest_call(api), rest_call(api)}};
  co_return co_await verb.run(call);
}

Task<int> call_with_admin(const Verb& verb, const ParsedOptions& options, const PropertyMap& settings, Admin& admin) {
  const VerbCall call{.options = options, .admin = &admin, .settings = settings, .platform = {&admin}};
  co_return exit_code_after(co_await verb.run(call));
}

Checked<int> run_verb(const Noun& noun, const ParsedOptions& options) {
  // An unset shell variable must not widen a command.
  if (std::ranges::count(options.operands(), "") > 0) return complain("An argument is empty.");
  const Verb& verb = *find_by(noun.verbs, [](const Verb& one) { return one.form.verb; }, options.verb());
  if (noun.service != nullptr)
    return run_with_api(*noun.service, options, [&](RestApi& api) { return call_with_api(verb, options, api); });
  DOHLE_ASSIGN(const PropertyMap settings, cluster_settings(options));
  return with_admin(settings, [&](Admin& admin) { return call_with_admin(verb, options, settings, admin); });
}

Checked<> get_consent(const ParsedOptions& options, const apply::Plan& plan) {
  const auto is_harmful = [](const apply::Change& change) { return !change.harm.empty(); };
  if (options.has("yes") || std::ranges::none_of(plan.changes, is_harmful)) return {};
  for (const apply::Change& change : plan.changes) print_plain_line(stderr, change_line(change));
  if (!runtime::is_interactive())
    return complain("Nothing was changed: there is no terminal to ask. Confirm with --yes.");
  std::fputs("Continue? [y/N] ", stderr);
  std::array<char, 64> line{};
  const bool has_line = std::fgets(line.data(), line.size(), stdin) != nullptr;
  const std::string reply = has_line ? ascii_lower(trimmed(line.data(), " \t\r\n")) : "";
  if (reply != "y" && reply != "yes") return complain("Nothing was changed.");
  return {};
}

}  // namespace

void VerbCall::print(const Json& json, std::string_view text) const {
  if (options.has("json")) return print_json(json);
  while (text.ends_with('\n')) text.remove_suffix(1);
  if (!text.empty()) fmt::print("{}\n", console::printable_lines(text));
}

void VerbCall::print(const Json& json) const { print(json, json_as_text(json, console::printable)); }

int run_noun(const Noun& noun, const Arguments& arguments) {
  const OptionParser parser = noun_parser(noun);
  const Arguments& words = invocation().on_syntax ? invocation().typed : arguments;
  if (noun.kafka_tool != nullptr && (invocation().has_kafka_name || has_kafka_flags(parser.syntax(), words)))
    return noun.kafka_tool(arguments);
  return run_dohle_tool(parser, arguments, [&noun](const ParsedOptions& options) { return run_verb(noun, options); });
}

Option unset_option() { return {"unset", Takes::kText, "KEY", "Remove a setting. May be repeated.", true}; }

Checked<PropertyMap> parse_assignments(std::span<const std::string> words) {
  PropertyMap settings;
  for (const std::string& word : words) {
    const auto equals = word.find('=');
    if (equals == 0 || equals == std::string::npos) return complain(fmt::format("'{}' is not KEY=VALUE.", word));
    const std::string key = word.substr(0, equals);
    const std::string value = without_unit(key, word.substr(equals + 1));
    const bool is_duration = key.ends_with(".ms");
    if ((is_duration || key.contains("byte")) && value.find_first_of("0123456789") == 0 &&
        !dohle::parse_number<double>(value)) {
      return complain(fmt::format("{}: expected a whole number, alone or with one of the units {}.", word,
                                  is_duration ? "ms, s, m, h and d" : "KB, MB, GB, TB, KiB, MiB, GiB and TiB"));
    }
    if (!settings.emplace(key, value).second) return complain(key + " is set twice.");
  }
  return settings;
}

apply::DeclaredState edit_of(const Names& names, std::string (*owner_of)(std::string_view), Intent intent) {
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  for (const std::string& name : names) edit.owners[owner_of(name)] = intent;
  return declared;
}

Task<Checked<apply::Plan>> carry_out(const VerbCall& call, apply::DeclaredState declared,
                                     std::function<Checked<>()> before_execution) {
  if (!declared.edit) declared.edit.emplace();
  DOHLE_CO_ASSIGN(const apply::PlanOptions options, plan_options_for(call.options, call.settings));
  DOHLE_CO_ASSIGN(apply::Plan plan, co_await apply::prepare(call.platform, declared, options));
  print_diagnostics("Warning", plan.warnings);
  if (plan.errors.empty()) {
    DOHLE_CO_ASSIGN(plan.errors, co_await apply::validate(call.platform, declared, plan));
  }
  print_diagnostics("Error", plan.errors);
  if (!plan.errors.empty()) co_return complain("Nothing was changed.");
  if (call.options.has("dry-run")) co_return plan;
  DOHLE_CO_TRY(get_consent(call.options, plan));
  if (before_execution) DOHLE_CO_TRY(before_execution());
  apply::Messages made;
  const auto remember = [&made](const apply::Change& change) { made.push_back(change_line(change)); };
  const Answer<> done = co_await apply::execute(call.platform, declared, options, plan, remember);
  if (done) co_return plan;
  print_diagnostics("Done", made);
  co_return complain("Error: " + done.error().message);
}

void print_plan(const VerbCall& call, const apply::Plan& plan) {
  const bool is_dry_run = call.options.has("dry-run");
  std::string text;
  for (const apply::Change& change : plan.changes) text += console::printable(change_line(change)) + '\n';
  if (plan.changes.empty() || is_dry_run) text += is_dry_run ? "Nothing was changed." : "Nothing needs to change.";
  call.print(Json::object({{"dry_run", is_dry_run}, {"changes", Json::array_of(plan.changes, apply::change_json)}}),
             text);
}

Task<Checked<>> change(const VerbCall& call, apply::DeclaredState declared) {
  DOHLE_CO_ASSIGN(const apply::Plan plan, co_await carry_out(call, std::move(declared)));
  print_plan(call, plan);
  co_return Checked<>{};
}

}  // namespace dohle::app
