// RecordView: decodes and masks the records of one topic, matches them against a search, and describes them for the
// page. Searches, filters and columns see the masked form.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/json.h>
#include <client/consumer.h>

#include "core/field_path.h"
#include "records/field_filter.h"
#include "records/field_text.h"
#include "records/masks.h"
#include "records/schema_source.h"
#include "records/schema_values.h"
#include "records/text_search.h"

namespace dohle::console {

struct Search {
  TextSearch text;
  bool in_key = true;
  bool in_value = true;
  bool in_headers = true;
  FieldFilter filter;
  std::optional<std::int64_t> start_time_ms;
  std::optional<std::int64_t> end_time_ms;  // exclusive
  FieldFormat key_format = FieldFormat::kAuto;
  FieldFormat value_format = FieldFormat::kAuto;
  std::vector<FieldPath> columns;
  std::size_t max_field_bytes = 16 << 10;
  // The form for people. Otherwise Avro unions keep their wrappers, and a text without a schema has the exact bytes.
  // Filters and columns always see the plain form.
  bool is_plain = true;
  // If not null, it gets the member names of each path that the filter has read, and whether any record had it.
  std::map<std::string, bool>* found_paths = nullptr;
};

struct Masking {
  std::vector<FieldMask> fields;
  // Hides the secrets among a connector's settings. If null, records of Connect's config topic are not masked.
  Json (*hide_secrets)(const Json&) = nullptr;
  bool applies_to_search = true;  // false if the masks protect only the output, and not against its author
};

// A key or value after decoding.
struct DecodedPart {
  std::string_view format;  // as the API names it; empty if the bytes were not decoded
  SchemaValue value;
  const registry::RegisteredSchema* schema = nullptr;  // owned by the view
  SchemaTag tag;
  bool has_masks = false;  // then the bytes must not be shown, unless `format` is empty
};

// `name` is that of a member if the path is value.*, and otherwise empty. `json` is the text of a value.
using ColumnVisitor = std::function<void(std::size_t path, std::string_view name, std::string_view json)>;

class RecordView {
 public:
  RecordView(Search search, Masking masking, SchemaSource schemas);

  // Whether load_schemas() has to be awaited before the other calls.
  [[nodiscard]] bool needs_schemas(const client::ConsumerRecord& record) const;
  [[nodiscard]] runtime::Task<void> load_schemas(const client::ConsumerRecord& record);
  // If the filter rejects the record after looking for a field in a part that cannot be decoded, an empty
  // `filter_error` gets the reason.
  [[nodiscard]] bool matches(const client::ConsumerRecord& record, std::string* filter_error = nullptr) const;
  // A key or value that cannot be produced again with the same bytes has an `editable` form that can, or is `masked`.
  [[nodiscard]] Json describe(const client::ConsumerRecord& record) const;
  // The part must not be null.
  [[nodiscard]] DecodedPart decode_part(const client::ConsumerRecord& record, RecordPart part) const;
  // The header's value after its masks; nothing if they leave it unchanged.
  [[nodiscard]] std::optional<std::string> masked_header(const records::Header& header,
                                                         const client::ConsumerRecord& record) const;
  // Visits the values at each path. value.* also stands for a whole value that is not an object. Fails if a part that a
  // path leads to cannot be decoded.
  [[nodiscard]] Result<> visit_columns(const client::ConsumerRecord& record, std::span<const FieldPath> paths,
                                       const ColumnVisitor& visitor) const;
  // Null if the part has none, or it is not loaded.
  [[nodiscard]] const registry::RegisteredSchema* schema_of(const client::ConsumerRecord& record,
                                                            RecordPart part) const;
  // Whether describe() hides anything. Under a mask, that includes data that the schema does not declare.
  [[nodiscard]] bool is_masked(const client::ConsumerRecord& record) const;
  // Whether masks apply to the record, even if they find nothing.
  [[nodiscard]] bool has_masks(const client::ConsumerRecord& record) const;
  [[nodiscard]] bool is_search() const {
    return !search_.text.empty() || !search_.filter.empty() || search_.start_time_ms || search_.end_time_ms;
  }
  [[nodiscard]] SchemaSource& schemas() { return schemas_; }

 private:
  struct Content;
  class Fields;
  // What remains of a mask in a key, value or header.
  struct PartMask {
    PathSteps steps;
    MaskedTopics* usage;
    [[nodiscard]] bool is_whole() const { return steps.empty(); }
  };

  [[nodiscard]] FieldFormat format_of(const client::ConsumerRecord& record, RecordPart part) const;
  [[nodiscard]] std::vector<PartMask> masks_of(const client::ConsumerRecord& record, FieldPath::Root root,
                                               std::string_view header = {}) const;
  [[nodiscard]] bool has_field_masks(const client::ConsumerRecord& record) const;
  [[nodiscard]] bool has_secrets(const client::ConsumerRecord& record, RecordPart part) const;
  [[nodiscard]] std::optional<SchemaTag> tag_of(const client::ConsumerRecord& record, RecordPart part) const;
  [[nodiscard]] Content decode(const client::ConsumerRecord& record, RecordPart part) const;
  [[nodiscard]] const DeclaredNames& declared_names(const Content& content) const;
  [[nodiscard]] std::optional<Content> read(const client::ConsumerRecord& record, RecordPart part) const;
  [[nodiscard]] std::optional<Content> read(const records::Header& header, const client::ConsumerRecord& record) const;
  [[nodiscard]] bool contains_text(const std::optional<Content>& content) const;
  [[nodiscard]] Json describe_headers(const client::ConsumerRecord& record) const;

  Search search_;
  Masking masking_;
  SchemaSource schemas_;
  mutable std::map<std::pair<RecordPart, std::string>, DeclaredNames> declared_names_;  // a cache, by SchemaTag
};

}  // namespace dohle::console
