// dohle connectors: lists, shows and changes the connectors of a Connect cluster.
#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>

#include <base/settings_file.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <console/secrets.h>
#include <console/terminal_text.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/resources/noun.h"
#include "tools/cli/table.h"

namespace dohle::app {
namespace {

// Dohle's workers also report whether a running task makes progress.
std::string task_state_text(const Json& task) {
  const std::string health = task.member("progress").text_of("health", "HEALTHY");
  const std::string state = task.text_of("state");
  return state == "RUNNING" && health != "HEALTHY" ? fmt::format("RUNNING ({})", health) : state;
}

Task<Checked<>> list_connectors(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const Json response, co_await call.api->call("GET", "/connectors?expand=status"));
  const Json statuses =
      Json::array_of(sorted(response).members(), [](const auto& entry) { return entry.value.member("status"); });
  TextTable table({growing("NAME", 4), growing("TYPE", 4), growing("STATE", 5), {"TASKS"}}, "  ");
  for (const Json& status : statuses.items()) {
    std::map<std::string, int> counts;
    for (const Json& task : status.member("tasks").items()) ++counts[task_state_text(task)];
    const std::string tasks =
        join(counts, ", ", [](const auto& one) { return fmt::format("{} {}", one.second, one.first); });
    table.add(status.text_of("name"), status.text_of("type"), status.member("connector").text_of("state"),
              tasks.empty() ? "none" : tasks);
  }
  call.print(console::with_hidden_secrets(statuses), table.text());
  co_return Checked<>{};
}

Task<Checked<>> list_connector_plugins(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const Json plugins, co_await call.api->call("GET", "/connector-plugins"));
  TextTable table({growing("TYPE", 4), {"CLASS"}}, "  ");
  for (const Json& plugin : plugins.items()) table.add(plugin.text_of("type"), plugin.text_of("class"));
  call.print(plugins, table.text());
  co_return Checked<>{};
}

std::string instance_text(const std::string& title, const Json& instance) {
  std::string out = fmt::format("{}: {} on {}\n", title, task_state_text(instance), instance.text_of("worker_id"));
  const Json& progress = instance.member("progress");
  for (const std::string& note :
       {instance.text_of("trace"), progress.text_of("health_reason"), progress.text_of("warning")}) {
    if (!note.empty()) out += fmt::format("  {}\n", note);
  }
  return out;
}

Task<Checked<>> show_connector(const VerbCall& call) {
  const std::string path = apply::connector_path(call.operand());
  DOHLE_CO_ASSIGN(Json status, co_await call.api->call("GET", path + "/status"));
  DOHLE_CO_ASSIGN(const Json config, co_await call.api->call("GET", path + "/config"));
  const Json shown = console::with_hidden_secrets(status.add("config", sorted(config)));
  std::string text = instance_text("Connector", shown.member("connector"));
  for (const Json& task : shown.member("tasks").items())
    text += instance_text(fmt::format("Task {}", task.integer_of("id", 0)), task);
  for (const auto& [key, value] : shown.member("config").members())
    text += "\n" + console::printable(fmt::format("{}={}", key, value.as_string()));
  call.print(shown, text);
  co_return Checked<>{};
}

// JSON may be the settings, or an object that has them as "config".
Checked<Json> read_connector_file(const std::string& path) {
  DOHLE_ASSIGN(const std::string bytes, read_input_file(path));
  DOHLE_ASSIGN(const std::string_view text, with_context(utf8_text(bytes), path));
  if (trimmed(text).starts_with('{')) {
    DOHLE_ASSIGN(Json json, with_context(parse_json(text), path));
    return json.member("config").is_object() ? json.member("config") : json;
  }
  DOHLE_ASSIGN(const PropertyMap settings, with_context(parse_settings_file(bytes), path));
  Json config = Json::object();
  for (const auto& [key, value] : settings) config.add(key, value);
  return config;
}

// `stored` is null for a new connector.
Checked<Json> edited_connector_config(const Json& stored, const ParsedOptions& options) {
  const auto path = options.text("file");
  const auto assignments = std::span(options.operands()).subspan(1);
  if (!path && assignments.empty() && !options.has("unset")) return complain("Pass settings as KEY=VALUE, or --file.");
  DOHLE_ASSIGN(const Json base, path ? read_connector_file(*path) : stored);
  std::vector<Json::Member> settings = base.members();
  for (const std::string& key : options.all("unset")) {
    if (std::erase_if(settings, [&key](const Json::Member& one) { return one.name == key; }) == 0)
      return complain(fmt::format("The connector has no setting {}.", key));
  }
  DOHLE_ASSIGN(const PropertyMap assigned, parse_assignments(assignments));
  for (const auto& [key, value] : assigned) settings.push_back({key, value});
  settings.push_back({"name", options.operands().front()});
  Json config = Json::object(std::move(settings));
  config.drop_repeated();
  return console::resolve_masks(config, stored);
}

Task<Checked<>> put_connector(const VerbCall& call) {
  const std::string& name = call.operand();
  const bool is_new = call.options.verb() == "create";
  Json stored;
  if (!is_new) {
    DOHLE_CO_ASSIGN(stored, co_await call.api->call("GET", apply::connector_path(name) + "/config"));
  }
  auto declared = edit_of({name}, apply::connector_owner, is_new ? Intent::kCreate : Intent::kAlter);
  DOHLE_CO_ASSIGN(declared.connectors[name].config, edited_connector_config(stored, call.options));
  co_return co_await change(call, std::move(declared));
}

Task<Checked<>> delete_connectors(const VerbCall& call) {
  return change(call, edit_of(call.options.operands(), apply::connector_owner, Intent::kDelete));
}

Task<Checked<>> control_connector(const VerbCall& call) {
  const std::string& verb = call.options.verb();
  const bool restarts = verb == "restart";
  const std::string query = restarts ? fmt::format("?includeTasks=true&onlyFailed={}", call.options.has("failed")) : "";
  const std::string target = fmt::format("{}/{}{}", apply::connector_path(call.operand()), verb, query);
  DOHLE_CO_TRY(co_await call.api->call(restarts ? "POST" : "PUT", target));
  call.print(Json::object({{"name", call.operand()}, {"requested", verb}}),
             fmt::format("Asked the connector {} to {}.", call.operand(), verb));
  co_return Checked<>{};
}

}  // namespace

int manage_connectors(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages the connectors of a Connect cluster.",
       .options = {{"file", Takes::kText, "FILE", "All settings, as JSON or properties; - is standard input."},
                   unset_option(),
                   {"failed", Takes::kNothing, "", "Restart only what has failed."}},
       .verbs = {{{"list", "", "List the connectors and their states."}, list_connectors},
                 {{"plugins", "", "List the connector classes."}, list_connector_plugins},
                 {{"show", "CONNECTOR", "Show its tasks and settings, without secrets."}, show_connector},
                 {{"create", "NAME [KEY=VALUE...]", "Create a connector.", {"file"}}, put_connector, kPlanned},
                 {{"set", "CONNECTOR [KEY=VALUE...]", "Change settings.", {"file", "unset"}}, put_connector, kPlanned},
                 {{"pause", "CONNECTOR", "Pause its tasks."}, control_connector},
                 {{"stop", "CONNECTOR", "Shut its tasks down."}, control_connector},
                 {{"resume", "CONNECTOR", "Continue after pause or stop."}, control_connector},
                 {{"restart", "CONNECTOR", "Restart it and its tasks.", {"failed"}}, control_connector},
                 {{"delete", "CONNECTOR...", "Delete connectors; their offsets stay."}, delete_connectors, kPlanned}},
       .service = &kConnectService},
      arguments);
}

}  // namespace dohle::app
