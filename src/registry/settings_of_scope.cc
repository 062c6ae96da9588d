#include "settings_of_scope.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "metadata.h"

namespace dohle::registry {
namespace {

constexpr std::array<std::string_view, 7> kLevels = {
    "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"};
// What /config has beside the level, and what each is.
struct Member {
  std::string_view name;
  Json::Kind kind;
  std::string_view described;
  bool is_inherited = false;
};
constexpr std::array kMembers = {Member{"alias", Json::Kind::kString, "a text"},
                                 Member{"aliasForDeks", Json::Kind::kString, "a text"},
                                 Member{"compatibilityGroup", Json::Kind::kString, "a text", true},
                                 Member{"compatibilityPolicy", Json::Kind::kString, "a text", true},
                                 Member{"normalize", Json::Kind::kBool, "true or false", true},
                                 Member{"validateFields", Json::Kind::kBool, "true or false", true},
                                 Member{"validateNewSchemas", Json::Kind::kBool, "true or false", true},
                                 Member{"validateRules", Json::Kind::kBool, "true or false", true},
                                 Member{"defaultMetadata", Json::Kind::kObject, "an object"},
                                 Member{"overrideMetadata", Json::Kind::kObject, "an object"},
                                 Member{"defaultRuleSet", Json::Kind::kObject, "an object"},
                                 Member{"overrideRuleSet", Json::Kind::kObject, "an object"}};
constexpr std::array<std::string_view, 5> kModes = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", "FORWARD"};

template <std::size_t N>
std::optional<std::string> read_word(const std::array<std::string_view, N>& words, std::string_view text) {
  std::string upper = ascii_upper(text);
  if (std::ranges::find(words, upper) == words.end()) return std::nullopt;
  return upper;
}

// The keys whose settings apply to a subject, innermost first.
std::array<std::string, 4> scopes_of(const Subject& subject) {
  const std::string global = Subject{std::string(kGlobalContext), ""}.qualified();
  return {subject.qualified(), Subject{subject.context, ""}.qualified(), global,
          subject.context == kGlobalContext ? global : ""};
}

// The innermost value of a member of the configuration, or null.
const Json* inherited(const Catalog& catalog, const Subject& subject, std::string_view member) {
  for (const std::string& scope : scopes_of(subject)) {
    const Json* config = catalog.config(scope);
    const Json* found = config == nullptr ? nullptr : config->find(member);
    if (found != nullptr && !found->is_null()) return found;
  }
  return nullptr;
}

// `config` is null for a scope that has none. The level is always the one in effect.
Json config_answer(const Catalog& catalog, const Subject& subject, const Json* config, bool inherits,
                   const Defaults& defaults) {
  Json out = Json::object();
  out.add("compatibilityLevel", compatibility_of(catalog, subject, defaults).level);
  for (const Member& member : kMembers) {
    const Json* found = config == nullptr ? nullptr : config->find(member.name);
    if (inherits && member.is_inherited) found = inherited(catalog, subject, member.name);
    if (found != nullptr && !found->is_null()) out.add(std::string(member.name), *found);
  }
  return out;
}

// A member of PUT /config as it is stored.
Checked<Json::Member> read_config_member(const Json::Member& member) {
  if (member.name == "compatibility" || member.name == "compatibilityLevel") {
    if (member.value.is_null()) return Json::Member{"compatibilityLevel", Json()};
    if (const auto level = read_level(member.value.as_string())) return Json::Member{"compatibilityLevel", *level};
    return refuse(kInvalidLevel,
                  fmt::format("Invalid compatibility level. Valid values are {}", fmt::join(kLevels, ", ")));
  }
  if (member.value.is_null()) return member;
  const auto known = std::ranges::find(kMembers, std::string_view(member.name), &Member::name);
  if (known == kMembers.end()) {
    return refuse(
        422, fmt::format("This registry has no setting \"{}\"; it has compatibility, {}", member.name.substr(0, 100),
                         fmt::join(kMembers | std::views::transform(&Member::name), ", ")));
  }
  if (member.value.kind() != known->kind) {
    return refuse(422, fmt::format("\"{}\" has to be {}", known->name, known->described));
  }
  if (member.name.ends_with("Metadata")) return Json::Member{member.name, with_string_values(member.value)};
  if (member.name.ends_with("RuleSet")) DOHLE_TRY(validate_rules(member.value));
  if (member.name == "compatibilityPolicy" && ascii_upper(member.value.as_string()) != "STRICT") {
    return refuse(kInvalidLevel, "The only supported compatibilityPolicy is STRICT");
  }
  return member;
}

std::string described(const Subject& subject) { return fmt::format("Subject '{}'", subject.qualified()); }

bool is_whole(const Subject& subject) { return subject.name.empty(); }

// Whether GET reports a value even where none is set.
bool is_top_level(const Subject& subject) {
  return is_whole(subject) && (subject.context == kDefaultContext || subject.context == kGlobalContext);
}

// Unlike Confluent's registry, this keeps soft-deleted versions, because stored records may have their ids.
Checked<> check_no_live_versions(const Catalog& catalog, const Subject& scope) {
  const std::string prefix = scope.context == kGlobalContext ? "" : scope.qualified();
  for (auto at = catalog.subjects().lower_bound(prefix); at != catalog.subjects().end(); ++at) {
    if (!at->first.starts_with(prefix) || (!is_whole(scope) && at->first != prefix)) break;
    if (!scope.covers(Subject::parse(at->first))) continue;
    if (catalog.latest(at->first) != nullptr) {
      return refuse(kNotPermitted, "Cannot import since found existing subjects: delete them first, or set force=true");
    }
  }
  return {};
}

Checked<> check_mode_is_mutable(const Defaults& defaults) {
  if (defaults.mode_is_mutable) return {};
  return refuse(kNotPermitted, "Mode changes are not allowed: mode.mutability is false");
}

}  // namespace

std::optional<std::string> read_level(std::string_view text) { return read_word(kLevels, text); }

void forget_settings(const Catalog& catalog, const std::string& scope, std::vector<TopicRecord>& records) {
  if (catalog.config(scope) != nullptr) add_scope_records(records, "CONFIG", scope);
  if (catalog.mode(scope) != nullptr) add_scope_records(records, "MODE", scope);
}

const Json* config_of(const Catalog& catalog, const Subject& subject) {
  for (const std::string& scope : scopes_of(subject)) {
    if (const Json* config = catalog.config(scope)) return config;
  }
  return nullptr;
}

Compatibility compatibility_of(const Catalog& catalog, const Subject& subject, const Defaults& defaults) {
  const auto value = [&](std::string_view member, const Json& default_value) {
    const Json* found = inherited(catalog, subject, member);
    return found == nullptr ? default_value : *found;
  };
  return {.level = value("compatibilityLevel", defaults.level).as_string(),
          .group = value("compatibilityGroup", "").as_string(),
          .normalize = value("normalize", false).as_bool(),
          .validate_fields = value("validateFields", defaults.validate_fields).as_bool(),
          .validate_new_schemas = value("validateNewSchemas", defaults.validate_new_schemas).as_bool()};
}

std::string mode_of(const Catalog& catalog, const Subject& subject) {
  std::string out;
  for (const std::string& scope : scopes_of(subject)) {
    const Json* record = catalog.mode(scope);
    if (record == nullptr) continue;
    const std::string mode = record->text_of("mode", "READWRITE");
    if (out.empty() || mode == "READONLY_OVERRIDE") out = mode;
  }
  return out.empty() ? "READWRITE" : out;
}

Subject resolve_alias(const Catalog& catalog, const Subject& subject) {
  const Json* config = is_whole(subject) ? nullptr : catalog.config(subject.qualified());
  const std::string alias = config == nullptr ? "" : config->text_of("alias");
  return alias.empty() ? subject : Subject::parse(alias, subject.context);
}

Checked<> check_writable(const Catalog& catalog, const Subject& subject) {
  const std::string mode = mode_of(catalog, subject);
  if (!mode.starts_with("READONLY")) return {};
  return refuse(kNotPermitted, fmt::format("Subject '{}' is in read-only mode ({})", subject.qualified(), mode));
}

Checked<> check_subject_name(const Subject& subject, bool is_scope) {
  const std::string name = subject.qualified();
  // Such a name would be written to the topic, but skipped when the record is read.
  if (!parse_json(Json(name).dump())) return refuse(kInvalidSubject, "The subject's name is not valid UTF-8.");
  const bool has_control =
      std::ranges::any_of(name, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
  const bool holds_schemas = !is_whole(subject) && subject.context != kGlobalContext;
  if (!has_control && subject.name != "__GLOBAL" && subject.name != "__EMPTY" && (is_scope || holds_schemas)) return {};
  return refuse(kInvalidSubject,
                fmt::format("The specified subject '{}' is not a valid subject.", name.substr(0, 200)));
}

Checked<Json> get_config(const Catalog& catalog, const Subject& subject, bool default_to_global,
                         const Defaults& defaults) {
  if (default_to_global) return config_answer(catalog, subject, config_of(catalog, subject), true, defaults);
  const Json* own = catalog.config(subject.qualified());
  if (own == nullptr && !is_top_level(subject)) {
    return refuse(kNoSubjectConfig, described(subject) + " does not have subject-level compatibility configured");
  }
  return config_answer(catalog, subject, own, false, defaults);
}

Checked<Decision> put_config(const Catalog& catalog, const Subject& subject, const Json& request) {
  DOHLE_TRY(check_subject_name(subject, true));
  if (request.members().empty())
    return refuse(kInvalidLevel, "The body names no setting: \"compatibility\" is expected");
  Json members = Json::object();  // the last one of a name counts, and null removes it
  if (const std::string key = subject.qualified(); !key.empty()) members.add("subject", key);
  if (const Json* before = catalog.config(subject.qualified())) {
    for (const Json::Member& member : before->members()) members.add(member.name, member.value);
  }
  for (const Json::Member& member : request.members()) {
    DOHLE_ASSIGN(Json::Member read, read_config_member(member));
    members.add(std::move(read.name), std::move(read.value));
  }
  DOHLE_TRY(check_writable(catalog, subject));
  members.drop_repeated();
  Json value = Json::object();
  Json answer = Json::object();
  for (const auto& [name, setting] : members.members()) {
    if (setting.is_null()) continue;
    value.add(name, setting);
    if (name == "compatibilityLevel") answer.add("compatibility", setting);
    if (std::ranges::find(kMembers, std::string_view(name), &Member::name) != kMembers.end()) answer.add(name, setting);
  }
  Decision out{std::move(answer), {}};
  add_scope_records(out.records, "CONFIG", subject.qualified(), value);
  return out;
}

Checked<Decision> delete_config(const Catalog& catalog, const Subject& subject, const Defaults& defaults) {
  const Json* own = catalog.config(subject.qualified());
  if (own == nullptr && !is_top_level(subject)) return subject_not_found(subject.qualified());
  DOHLE_TRY(check_writable(catalog, subject));
  Decision out{config_answer(catalog, subject, own, false, defaults), {}};
  if (own != nullptr) add_scope_records(out.records, "CONFIG", subject.qualified());
  return out;
}

Checked<Json> get_mode(const Catalog& catalog, const Subject& subject, bool default_to_global) {
  if (!is_top_level(subject) && !default_to_global && catalog.mode(subject.qualified()) == nullptr) {
    return refuse(kNoSubjectMode, described(subject) + " does not have subject-level mode configured");
  }
  return Json::object().add("mode", mode_of(catalog, subject));
}

Checked<Decision> put_mode(const Catalog& catalog, const Subject& subject, const Json& request, bool force,
                           const Defaults& defaults) {
  DOHLE_TRY(check_subject_name(subject, true));
  DOHLE_TRY(check_mode_is_mutable(defaults));
  Decision out{Json::object(), {}};
  const Json* given = request.find("mode");
  if (given == nullptr ? request.members().empty() : given->is_null()) {
    add_scope_records(out.records, "MODE", subject.qualified());
    return out;
  }
  const auto mode = read_word(kModes, request.text_of("mode"));
  if (!mode) return refuse(kInvalidMode, fmt::format("Invalid mode. Valid values are {}", fmt::join(kModes, ", ")));
  if (*mode == "FORWARD" && (subject.context != kGlobalContext || !is_whole(subject))) {
    return refuse(kInvalidMode, "Forward mode only supported on global level");
  }
  out.answer.add("mode", *mode);
  if (*mode == "IMPORT" && !force && mode_of(catalog, subject) != "IMPORT") {
    DOHLE_TRY(check_no_live_versions(catalog, subject));
  }
  Json value = Json::object();
  if (const std::string key = subject.qualified(); !key.empty()) value.add("subject", key);
  value.add("mode", *mode);
  add_scope_records(out.records, "MODE", subject.qualified(), value);
  return out;
}

Checked<Decision> delete_mode(const Catalog& catalog, const Subject& subject, bool recursive,
                              const Defaults& defaults) {
  DOHLE_TRY(check_mode_is_mutable(defaults));
  const Json* own = catalog.mode(subject.qualified());
  if (own == nullptr && !is_top_level(subject) && !recursive) return subject_not_found(subject.qualified());
  Decision out{Json::object(), {}};
  if (own != nullptr || is_top_level(subject)) {
    out.answer.add("mode", own == nullptr ? "READWRITE" : own->text_of("mode", "READWRITE"));
  }
  if (own != nullptr) add_scope_records(out.records, "MODE", subject.qualified());
  if (!recursive || !is_whole(subject)) return out;
  for (const auto& [scope, mode] : catalog.modes()) {
    const Subject inner = Subject::parse(scope);
    if (inner.context == subject.context && !is_whole(inner)) add_scope_records(out.records, "MODE", scope);
  }
  return out;
}

Checked<Decision> delete_context(const Catalog& catalog, const std::string& context) {
  const auto in_it = [&](const auto& entry) { return Subject::parse(entry.first).context == context; };
  const auto subject = std::ranges::find_if(catalog.subjects(), in_it);
  if (subject != catalog.subjects().end()) {
    return refuse(kContextNotEmpty,
                  fmt::format("The context '{}' is not empty: subject '{}' is in it. Delete its subjects first, "
                              "permanently too",
                              context, subject->first));
  }
  Decision out;
  for (const std::string& key : catalog.context_keys(context)) out.records.push_back({key, std::nullopt});
  if (context != kDefaultContext) forget_settings(catalog, Subject{context, ""}.qualified(), out.records);
  return out;
}

}  // namespace dohle::registry
