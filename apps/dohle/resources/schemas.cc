// dohle schemas: lists, shows and changes the subjects of a Schema Registry.
#include <string>
#include <utility>

#include <apply/resource_files.h>
#include <base/ascii.h>
#include <console/terminal_text.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/resources/noun.h"

namespace dohle::app {
namespace {

Checked<Json> parse_reference(const std::string& text) {
  const auto equals = text.find('=');
  const auto colon = text.rfind(':');
  const auto version =
      colon != std::string::npos && equals < colon ? parse_number(text.substr(colon + 1)) : std::nullopt;
  if (!version) return complain(fmt::format("--reference is '{}'; expected NAME=SUBJECT:VERSION.", text));
  return Json::object({{"name", text.substr(0, equals)},
                       {"subject", text.substr(equals + 1, colon - equals - 1)},
                       {"version", *version}});
}

Checked<apply::Subject> read_subject(const ParsedOptions& options) {
  apply::Subject subject{.type = ascii_upper(options.text("type", "")), .file = options.operands().at(1)};
  DOHLE_ASSIGN(const std::string bytes, read_input_file(subject.file));
  DOHLE_ASSIGN(subject.schema, apply::schema_text(bytes));
  DOHLE_ASSIGN(auto references, parse_each(options.all("reference"), parse_reference));
  subject.references = Json::array(std::move(references));
  return subject;
}

std::string item_lines(const Json& items) {
  return join(items.items(), "\n",
              [](const Json& item) { return item.is_string() ? console::printable(item.as_string()) : item.dump(); });
}

std::string versions_path(const VerbCall& call) { return apply::subject_path(call.operand()) + "/versions"; }

Task<Checked<>> list_subjects_or_versions(const VerbCall& call) {
  const std::string target = call.options.verb() == "list" ? "/subjects" : versions_path(call);
  DOHLE_CO_ASSIGN(const Json items, co_await call.api->call("GET", target));
  call.print(items, item_lines(items));
  co_return Checked<>{};
}

Task<Checked<>> show_schema(const VerbCall& call) {
  const Names& operands = call.options.operands();
  const std::string version = operands.size() > 1 ? http::encode_percent(operands[1]) : "latest";
  DOHLE_CO_ASSIGN(const Json response, co_await call.api->call("GET", versions_path(call) + "/" + version));
  const std::string schema = response.text_of("schema");
  call.print(response, response.text_of("schemaType") == "PROTOBUF" ? schema : console::printable_json(schema));
  co_return Checked<>{};
}

Task<Checked<>> check_schema(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const apply::Subject subject, read_subject(call.options));
  // Any schema is compatible with a misspelt subject.
  DOHLE_CO_TRY(with_context(co_await call.api->call("GET", versions_path(call)), "Nothing was compared"));
  const std::string target = "/compatibility" + versions_path(call) + "?verbose=true";
  DOHLE_CO_ASSIGN(const Json response, co_await call.api->call("POST", target, subject.request_body()));
  const bool is_compatible = response.member("is_compatible").as_bool();
  call.print(response, is_compatible ? "The schema is compatible." : item_lines(response.member("messages")));
  if (!is_compatible) co_return complain("The schema is not compatible.");
  co_return Checked<>{};
}

Task<Checked<>> register_schema(const VerbCall& call) {
  const std::string& name = call.operand();
  if (name == apply::kDefaultEntityName) co_return complain(name + " stands for the registry's defaults.");
  apply::DeclaredState declared;
  DOHLE_CO_ASSIGN(declared.subjects[name], read_subject(call.options));
  DOHLE_CO_ASSIGN(const apply::Plan plan, co_await carry_out(call, declared));
  if (call.options.has("dry-run")) {
    print_plan(call, plan);
    co_return Checked<>{};
  }
  // Registering it again changes nothing, and returns its id.
  const Json body = declared.subjects[name].request_body();
  DOHLE_CO_ASSIGN(const Json response, co_await call.api->call("POST", versions_path(call), body));
  const std::int64_t id = response.integer_of("id", -1);
  call.print(response, plan.changes.empty()
                           ? fmt::format("The schema is already the latest of {}, with id {}.", name, id)
                           : fmt::format("Registered {} with id {}.", name, id));
  co_return Checked<>{};
}

Task<Checked<>> show_or_set_compatibility(const VerbCall& call) {
  const std::string name = call.options.operands().empty() ? std::string(apply::kDefaultEntityName) : call.operand();
  if (!call.options.has("set")) {
    const std::string target = apply::subject_config_path(name) + "?defaultToGlobal=true";
    DOHLE_CO_ASSIGN(const Json config, co_await call.api->call("GET", target));
    call.print(config, config.text_of("compatibilityLevel"));
    co_return Checked<>{};
  }
  const std::string level = ascii_upper(call.options.text("set", ""));
  if (level.empty()) co_return complain("--set is empty.");
  apply::DeclaredState declared;
  declared.subjects[name].compatibility = level;
  DOHLE_CO_ASSIGN(const apply::Plan plan, co_await carry_out(call, std::move(declared)));
  if (call.options.has("dry-run")) {
    print_plan(call, plan);
  } else {
    call.print(Json::object({{"compatibility", level}}), level);
  }
  co_return Checked<>{};
}

Task<Checked<>> delete_schemas(const VerbCall& call) {
  const Names& operands = call.options.operands();
  apply::DeclaredState declared;
  declared.edit.emplace().removed_schemas[call.operand()] = {operands.size() > 1 ? operands[1] : "",
                                                             call.options.has("permanent")};
  return change(call, std::move(declared));
}

}  // namespace

int manage_schemas(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages the subjects of a Schema Registry. The values of a topic have the subject TOPIC-value.",
       .options =
           {{"type", Takes::kText, "avro|protobuf|json", "The type of the schema, if its text does not show it."},
            {"reference", Takes::kText, "NAME=SUBJECT:VERSION", "A schema that it imports. May be repeated.", true},
            {"set", Takes::kText, "LEVEL", "The new compatibility level, such as BACKWARD or NONE."},
            {"permanent", Takes::kNothing, "", "Remove a deleted schema for good; its records become unreadable."}},
       .verbs =
           {{{"list", "", "List the subjects."}, list_subjects_or_versions},
            {{"show", "SUBJECT [VERSION]", "Print a schema; by default the latest."}, show_schema},
            {{"versions", "SUBJECT", "List its versions."}, list_subjects_or_versions},
            {{"register", "SUBJECT FILE", "Add a version; - is standard input.", {"type", "reference"}},
             register_schema,
             kPlanned},
            {{"check", "SUBJECT FILE", "Fail unless the schema is compatible.", {"type", "reference"}}, check_schema},
            {{"compatibility", "[SUBJECT]", "Show or --set its level, or the default.", {"set"}},
             show_or_set_compatibility,
             kPlanned},
            {{"delete", "SUBJECT [VERSION]", "Delete a version, or all.", {"permanent"}}, delete_schemas, kPlanned}},
       .service = &kRegistryService},
      arguments);
}

}  // namespace dohle::app
