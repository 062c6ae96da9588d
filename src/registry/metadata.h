// What a schema carries beside its text: properties, tags and rules for whoever uses it. The registry keeps them, and
// adds what /config has set for the subject.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <base/json.h>

#include "reply.h"
#include "topic_records.h"

namespace dohle::registry {

// Metadata holds only strings: returns it with numbers and booleans converted, as Confluent's registry reads them.
[[nodiscard]] Json with_string_values(const Json& metadata);

// What both say, of metadata or of rules; the newer one counts where they differ.
[[nodiscard]] Json merged(const Json& older, const Json& newer);

// A schema that brings nothing of its own takes over what the version before it had; `previous` may be null. Then
// defaultMetadata and its kin of `config` are added, which may be null too.
void complete(SchemaContent& content, const SchemaVersion* previous, const Json* config);
// Whether `config`, which may be null, has default or override metadata or rules.
[[nodiscard]] bool adds_metadata(const Json* config);

// kInvalidRuleSet: a rule lacks a name or a type, shares its name, or has a mode that its list does not allow.
[[nodiscard]] Checked<> validate_rules(const Json& rule_set);

// Metadata or rules in the form in which they are compared: sorted, without empty members, null if nothing is left.
[[nodiscard]] Json canonical(const Json& json);

// The property "confluent:version", by which versions with the same text differ.
[[nodiscard]] std::optional<std::int64_t> expected_version(const Json& metadata);
// With that property set, or removed.
[[nodiscard]] Json with_expected_version(const Json& metadata, std::optional<std::int64_t> version);
// The names in the property "confluent:reserved".
[[nodiscard]] std::set<std::string> reserved_fields(const Json& metadata);

}  // namespace dohle::registry
