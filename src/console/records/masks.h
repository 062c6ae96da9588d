// Which fields of records are hidden from the user. No I/O.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/json.h>
#include <console/config.h>
#include <records/record.h>

#include "core/field_path.h"

namespace re2 {
class RE2;
}

namespace dohle::console {

inline constexpr std::string_view kMaskText = "[hidden]";

// For one field of a mask: the topics whose records it has been applied to, and whether it has hidden anything there.
using MaskedTopics = std::map<std::string, bool>;
using MaskUsage = std::map<std::pair<std::string, std::string>, MaskedTopics>;  // by the mask's name and the field

struct FieldMask {
  FieldPath path;
  MaskedTopics* usage = nullptr;  // may be null
  // If not null, the mask applies only to the dead letters whose headers name one of these topics.
  std::shared_ptr<const re2::RE2> origins = {};

  [[nodiscard]] bool covers(std::span<const records::Header> headers) const;
};

// The fields of all masks, for the records of `topic`. They refer to `usage`. A mask covers the whole topic if it names
// the topic, or one whose dead letters a connector may write there. `connectors` is Connect's list with expand=info;
// nothing if it could not be read, and then every mask covers the topic.
[[nodiscard]] std::vector<FieldMask> masks_of_topic(std::span<const MaskConfig> masks, std::string_view topic,
                                                    const std::optional<Json>& connectors, MaskUsage& usage);

// Whether a dead letter has the text of an error in this header, which may quote the record.
[[nodiscard]] bool is_error_header(std::string_view name);

// What remains of a path below the member or header `name`; empty if the path does not lead there. Case, '_' and '-'
// are ignored, because Protobuf's JSON renames card_number to cardNumber. A name with dots also counts as nested names.
[[nodiscard]] std::vector<PathSteps> steps_below(PathSteps steps, std::string_view name);

// The names of fields in their schema, by their names in JSON. A mask selects a field by either.
using DeclaredNames = std::multimap<std::string, std::string>;

// Replaces the values at the path with kMaskText, and also a string that holds JSON into which the path leads. In the
// envelope of Connect's JSON converter, the path also begins at "payload". Sets `has_matched` if the path exists.
[[nodiscard]] Json with_mask(const Json& value, PathSteps steps, const DeclaredNames& declared, bool& has_matched);

// Hides the texts of errors and warnings in a status from Connect, which may quote records.
[[nodiscard]] Json with_hidden_errors(const Json& status);
// The same for a response about the connector with the settings `config`, or for the expanded list of connectors,
// unless the settings show that the connector reads only topics without masks.
[[nodiscard]] Json with_masked_errors(const Json& response, const Json& config, std::span<const MaskConfig> masks);

// Whether a record may be a connector's or task's settings, or the session key, in the config topic of Connect or
// MirrorMaker, or a trace in their status topic. Those topics can have any name.
[[nodiscard]] bool is_connect_config(const std::optional<Bytes>& key, const std::optional<Bytes>& value);

}  // namespace dohle::console
