// dohle schemas: lists, shows and changes the subjects of a Schema Registry.
#include <algorithm>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <console/terminal_text.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"

namespace dohle::app {
namespace {

OptionParser schemas_parser() {
  OptionParser parser(
      "Manages the subjects of a Schema Registry. The values of a topic have the subject TOPIC-value.",
      {{"type", Takes::kText, "avro|protobuf|json", "The type of the schema, if its text does not show it."},
       {"reference", Takes::kText, "NAME=SUBJECT:VERSION", "A schema that it imports. May be repeated.", true},
       {"set", Takes::kText, "LEVEL", "The new compatibility level, such as BACKWARD or NONE."},
       {"permanent", Takes::kNothing, "", "Remove a deleted schema for good; its records become unreadable."},
       {"json", Takes::kNothing, "", "Print the registry's response."}},
      connection_options({"registry"}));
  return parser.with_forms("schemas",
                           {{"list", "", "List the subjects."},
                            {"show", "SUBJECT [VERSION]", "Print a schema; by default the latest."},
                            {"versions", "SUBJECT", "List its versions."},
                            {"register", "SUBJECT FILE", "Add a version; - is standard input.", {"type", "reference"}},
                            {"check", "SUBJECT FILE", "Fail unless the schema is compatible.", {"type", "reference"}},
                            {"compatibility", "[SUBJECT]", "Show or --set its level, or the default.", {"set"}},
                            {"delete", "SUBJECT [VERSION]", "Delete a version, or all.", {"permanent"}}});
}

std::string schema_type_of(const std::string& path, std::string_view text) {
  if (path.ends_with(".avsc")) return "AVRO";
  if (path.ends_with(".proto") || trimmed(text).find_first_of("{[\"") != 0) return "PROTOBUF";
  const Json json = parse_json(text).value_or(Json());
  const bool has_keyword = std::ranges::any_of(Names{"$schema", "$ref", "properties", "oneOf", "anyOf", "allOf"},
                                               [&json](const std::string& name) { return json.find(name) != nullptr; });
  return json.text_of("type") == "object" || (has_keyword && json.text_of("type") != "record") ? "JSON" : "AVRO";
}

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

Checked<Json> schema_request_body(const ParsedOptions& options) {
  const std::string& path = options.operands().at(1);
  DOHLE_ASSIGN(const std::string bytes, read_input_file(path));
  const std::string text = plain_text(bytes);
  if (trimmed(text).empty()) return complain("The schema is empty.");
  if (valid_utf8_size(text) != text.size()) return complain("The schema is not valid UTF-8.");
  DOHLE_ASSIGN(auto references, parse_each(options.all("reference"), parse_reference));
  return Json::object({{"schemaType", ascii_upper(options.text("type", schema_type_of(path, text)))},
                       {"schema", text},
                       {"references", Json::array(std::move(references))}});
}

Task<Checked<Json>> call_registry(RestApi& api, const ParsedOptions& options) {
  const std::string& verb = options.verb();
  const Names& operands = options.operands();
  // An unset shell variable must not widen a command to all versions or subjects.
  if (std::ranges::count(operands, "") > 0) co_return complain("An argument is empty.");
  const std::string subject = operands.empty() ? "" : "/" + http::encode_percent(operands.front());
  const std::string versions = "/subjects" + subject + "/versions";
  if (verb == "list") co_return co_await api.call("GET", "/subjects");
  if (verb == "versions") co_return co_await api.call("GET", versions);
  if (verb == "register" || verb == "check") {
    DOHLE_CO_ASSIGN(Json body, schema_request_body(options));
    // Any schema is compatible with a misspelt subject.
    if (verb == "check") DOHLE_CO_TRY(with_context(co_await api.call("GET", versions), "Nothing was compared"));
    co_return co_await api.call("POST", verb == "check" ? "/compatibility" + versions + "?verbose=true" : versions,
                                std::move(body));
  }
  if (const auto level = options.text("set"))
    co_return co_await api.call("PUT", "/config" + subject, Json::object({{"compatibility", ascii_upper(*level)}}));
  if (verb == "compatibility") co_return co_await api.call("GET", "/config" + subject + "?defaultToGlobal=true");
  const std::string version = versions + "/" + (operands.size() > 1 ? http::encode_percent(operands[1]) : "latest");
  if (verb == "show") co_return co_await api.call("GET", version);
  co_return co_await api.call("DELETE", (operands.size() > 1 ? version : "/subjects" + subject) +
                                            (options.has("permanent") ? "?permanent=true" : ""));
}

std::string registry_response_text(const ParsedOptions& options, const Json& response) {
  const std::string& verb = options.verb();
  const auto item_text = [](const Json& item) {
    return item.is_string() ? console::printable(item.as_string()) : item.dump();
  };
  if (verb == "list" || verb == "versions") return join(response.items(), "\n", item_text);
  if (verb == "compatibility") return response.text_of("compatibilityLevel", response.text_of("compatibility"));
  if (verb == "check")
    return response.member("is_compatible").as_bool() ? "The schema is compatible."
                                                      : join(response.member("messages").items(), "\n", item_text);
  const std::string& subject = options.operands().front();
  if (verb == "delete") {
    const std::string versions = response.is_array() ? join(response.items(), ", ", item_text) : response.dump();
    return fmt::format("Deleted version{} {} of {}.", response.items().size() > 1 ? "s" : "", versions, subject);
  }
  const std::string schema = response.text_of("schema");
  return response.text_of("schemaType") == "PROTOBUF" ? schema : console::printable_json(schema);
}

// The registry responds alike to a new schema and to one of the subject's versions, so the latest version decides.
Task<Checked<>> register_schema(RestApi& api, const ParsedOptions& options) {
  const std::string& subject = options.operands().front();
  const std::string path = "/subjects/" + http::encode_percent(subject) + "/versions/latest";
  const auto before = co_await api.call("GET", path);
  DOHLE_CO_ASSIGN(const Json response, co_await call_registry(api, options));
  DOHLE_CO_ASSIGN(const Json latest, co_await api.call("GET", path));
  const std::int64_t id = response.integer_of("id", -1);
  const std::int64_t version = latest.integer_of("version", -1);
  const bool is_unchanged = before && before->integer_of("version", -1) == version;
  if (is_unchanged && latest.integer_of("id", -1) != id) {
    co_return complain(
        fmt::format("Nothing was registered: the schema with id {} is an earlier version of {}, and version {} is "
                    "still the latest. "
                    "To go back to it, delete the later versions with `dohle schemas delete`.",
                    id, subject, version));
  }
  const std::string text = is_unchanged
                               ? fmt::format("The schema is already the latest of {}, with id {}.", subject, id)
                               : fmt::format("Registered {} with id {}.", subject, id);
  fmt::print("{}\n", console::printable_lines(options.has("json") ? response.dump() : text));
  co_return Checked<>{};
}

Task<Checked<>> manage_schemas(RestApi& api, const ParsedOptions& options) {
  if (options.verb() == "register") co_return co_await register_schema(api, options);
  DOHLE_CO_ASSIGN(const Json response, co_await call_registry(api, options));
  const std::string text = options.has("json") ? response.dump() : registry_response_text(options, response);
  if (!text.empty()) fmt::print("{}\n", console::printable_lines(text));
  if (options.verb() == "check" && !response.member("is_compatible").as_bool())
    co_return complain("The schema is not compatible.");
  co_return Checked<>{};
}

}  // namespace

int run_schemas(const Arguments& arguments) {
  return run_dohle_tool(schemas_parser(), arguments, [](const ParsedOptions& options) {
    return run_with_api(kRegistryService, options, [&options](RestApi& api) { return manage_schemas(api, options); });
  });
}

}  // namespace dohle::app
