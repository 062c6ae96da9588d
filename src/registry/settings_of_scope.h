// Compatibility levels and modes: of a subject, of its context, of all.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "catalog.h"
#include "reply.h"

namespace dohle::registry {

// What the registry's properties say where no request has set anything.
struct Defaults {
  std::string level = "BACKWARD";
  bool validate_fields = false;
  bool validate_new_schemas = true;
  bool mode_is_mutable = true;
};

struct Compatibility {
  std::string level = "BACKWARD";
  std::string group;  // only versions whose metadata has the same value for this property are compared; empty: all
  bool normalize = false;
  bool validate_fields = false;
  bool validate_new_schemas = true;
  [[nodiscard]] bool is_transitive() const { return level.ends_with("_TRANSITIVE"); }
  [[nodiscard]] bool is_backward() const { return level.starts_with("BACKWARD") || level.starts_with("FULL"); }
  [[nodiscard]] bool is_forward() const { return level.starts_with("FORWARD") || level.starts_with("FULL"); }
};

// Each setting is the subject's own, else its context's, else the global one, else the default.
[[nodiscard]] Compatibility compatibility_of(const Catalog& catalog, const Subject& subject, const Defaults& defaults);
// The innermost configuration that is set, or null. Default and override metadata and rules come from it alone.
[[nodiscard]] const Json* config_of(const Catalog& catalog, const Subject& subject);
[[nodiscard]] std::string mode_of(const Catalog& catalog, const Subject& subject);
// The subject that this one is an alias for, else itself. Aliases are not followed further.
[[nodiscard]] Subject resolve_alias(const Catalog& catalog, const Subject& subject);

// kNotPermitted in a read-only mode.
[[nodiscard]] Checked<> check_writable(const Catalog& catalog, const Subject& subject);
// kInvalidSubject. `is_scope` also allows a whole context, and the global one.
[[nodiscard]] Checked<> check_subject_name(const Subject& subject, bool is_scope);

// Appends the records that delete the configuration and the mode of a scope, if it has them.
void forget_settings(const Catalog& catalog, const std::string& scope, std::vector<TopicRecord>& records);

// GET, PUT and DELETE of /config and /mode.
[[nodiscard]] Checked<Json> get_config(const Catalog& catalog, const Subject& subject, bool default_to_global,
                                       const Defaults& defaults);
[[nodiscard]] Checked<Decision> put_config(const Catalog& catalog, const Subject& subject, const Json& request);
[[nodiscard]] Checked<Decision> delete_config(const Catalog& catalog, const Subject& subject, const Defaults& defaults);
[[nodiscard]] Checked<Json> get_mode(const Catalog& catalog, const Subject& subject, bool default_to_global);
[[nodiscard]] Checked<Decision> put_mode(const Catalog& catalog, const Subject& subject, const Json& request,
                                         bool force, const Defaults& defaults);
// `recursive` also deletes the modes of the subjects in a context.
[[nodiscard]] Checked<Decision> delete_mode(const Catalog& catalog, const Subject& subject, bool recursive,
                                            const Defaults& defaults);

// Forgets a context without subjects, with all that was set for it.
[[nodiscard]] Checked<Decision> delete_context(const Catalog& catalog, const std::string& context);

// For settings, too: upper case of a known level; nothing for another word.
[[nodiscard]] std::optional<std::string> read_level(std::string_view text);

}  // namespace dohle::registry
