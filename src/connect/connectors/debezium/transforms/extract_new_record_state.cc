// ExtractNewRecordState: makes the row that a change has left of the change.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "connectors/debezium/transforms/debezium_transforms.h"
#include "data/change_envelope.h"
#include "transforms/fields.h"

namespace dohle::connect {
namespace {

using enum KeyType;

const ConfigKeys& extract_state_keys() {
  static const ConfigKeys kKeys{
      {.name = "delete.tombstone.handling.mode",
       .otherwise = "tombstone",
       .about =
           "What a delete event and its tombstone become: nothing, a tombstone, or the old row with __deleted=true.",
       .allowed = {"drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"}},
      {.name = "add.fields",
       .type = kList,
       .otherwise = "",
       .about = "Fields of the change to keep: op, source.lsn:at."},
      {.name = "add.fields.prefix", .otherwise = "__", .about = "The prefix of the added fields."},
      {.name = "add.headers", .type = kList, .otherwise = "", .about = "Fields of the change to keep in headers."},
      {.name = "add.headers.prefix", .otherwise = "__", .about = "The prefix of the added headers."},
      {.name = "route.by.field", .otherwise = "", .about = "A column whose text is the topic."},
      {.name = "delete.handling.mode",
       .otherwise = "",
       .about = "Before Debezium 3.2: drop, rewrite or none. With drop.tombstones it replaces the mode above.",
       .allowed = {"", "drop", "rewrite", "none"}},
      {.name = "drop.tombstones",
       .otherwise = "",
       .about = "Before Debezium 3.2: whether the tombstone after a deletion is dropped.",
       .allowed = {"", "true", "false"}},
      {.name = "drop.truncates",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether a truncate event is dropped. Otherwise it fails, unless delete events are dropped too."},
      kWithDefaultsKey,
  };
  return kKeys;
}

// A field of a change under its new name: "op", "source.ts_ms:when".
struct Reference {
  std::string parent;  // empty: of the change itself
  std::string field;
  std::string name;

  static Result<Reference> parse(std::string_view text, const std::string& prefix) {
    const auto colon = text.find(':');
    const std::string_view place = text.substr(0, colon);
    const auto point = place.find('.');
    Reference out{.field = std::string(place.substr(point == std::string_view::npos ? 0 : point + 1))};
    out.parent = point == std::string_view::npos ? parent_of(out.field) : place.substr(0, point);
    out.name = prefix + (point == std::string_view::npos ? out.field : out.parent + "_" + out.field);
    if (colon != std::string_view::npos) out.name = prefix + std::string(text.substr(colon + 1));
    if (!out.field.empty() && std::ranges::count(text, ':') <= 1) return out;
    return fail(Errc::kInvalidConfig, fmt::format("'{}' names no field; examples are op and source.ts_ms:when", text));
  }

  // Nothing: changes have no such field.
  [[nodiscard]] std::optional<SchemaAndValue> in(const SchemaAndValue& change) const {
    auto found = parent.empty() ? std::optional(change) : find(change, parent);
    if (!found) return std::nullopt;
    const bool has_field = found->schema && found->schema->field(field);
    if (!has_field) found = change;
    const auto at = found->schema->field(field);
    if (!at) return std::nullopt;
    const auto* fields = found->value.as<Value::Struct>();
    return SchemaAndValue{found->schema->fields[*at].schema, fields == nullptr ? Value() : fields->fields[*at]};
  }

 private:
  static std::string parent_of(std::string_view field) {
    if (field == "id" || field == "total_order" || field == "data_collection_order") return "transaction";
    return field == "op" || field == "ts_ms" || field == "ts_us" || field == "ts_ns" ? "" : "source";
  }
};

Result<std::vector<Reference>> references(const Config& config, std::string_view key) {
  std::vector<Reference> out;
  for (const std::string& text : config.list(key)) {
    auto one = Reference::parse(text, config.text(fmt::format("{}.prefix", key)));
    if (!one) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", key, one.error().message));
    out.push_back(std::move(*one));
  }
  return out;
}

class ExtractNewRecordState final : public Transform {
 public:
  ExtractNewRecordState(const Config& config, std::vector<Reference> fields, std::vector<Reference> headers)
      : fields_(std::move(fields)),
        headers_(std::move(headers)),
        route_(config.text("route.by.field")),
        with_defaults_(config.flag(kWithDefaults)),
        drops_truncates_(config.flag("drop.truncates")) {
    mode_ = config.text("delete.tombstone.handling.mode");
    keeps_tombstones_ = mode_ == "rewrite-with-tombstone";
    const std::string& old_mode = config.text("delete.handling.mode");
    if (mode_ == "tombstone" && !(old_mode.empty() && config.text("drop.tombstones").empty())) {
      if (old_mode != "none") mode_ = old_mode.empty() ? "drop" : old_mode;
      keeps_tombstones_ = config.is("drop.tombstones", "false");
    }
  }

  Result<std::optional<Record>> apply(Record record) override {
    if (record.value.value.is_null()) return of_tombstone(std::move(record));
    const Schema* schema = record.value.schema.get();
    if (schema == nullptr || !is_envelope(*schema)) return record;
    const SchemaAndValue change = std::move(record.value);
    for (const Reference& header : headers_) {
      auto found = header.in(change);
      if (found) record.headers.push_back({header.name, {optional_like(found->schema), std::move(found->value)}});
    }
    auto row = find(change, "after");
    const bool is_deletion = !row || row->value.is_null();
    if (is_deletion) {
      auto before = find(change, "before");
      if (mode_ == "drop") return std::nullopt;
      if (!drops_truncates_ && find(change, "op").value_or(SchemaAndValue()).value == Value("t")) {
        return fail(Errc::kMalformed, "the table was truncated, which a flat record cannot express. Empty the copy, "
                                      "and set the transform's drop.truncates=true to continue");
      }
      if (!before || before->value.is_null()) return std::nullopt;
      if (!rewrites()) {
        route(record, *before);
        record.value = mode_ == "tombstone" && row ? SchemaAndValue{row->schema, {}} : SchemaAndValue();
        return record;
      }
      row = std::move(before);
    }
    route(record, *row);
    record.value = flattened(change, *row, is_deletion);
    return record;
  }

 private:
  [[nodiscard]] bool rewrites() const { return mode_.starts_with("rewrite"); }

  Result<std::optional<Record>> of_tombstone(Record record) {
    if (!keeps_tombstones_) return std::nullopt;
    for (const Reference& header : headers_) {
      if (header.field == "op") record.headers.push_back({header.name, {schema_of(Type::kString), "d"}});
    }
    return record;
  }

  void route(Record& record, const SchemaAndValue& row) const {
    if (route_.empty()) return;
    const auto column = find(row, route_);
    const auto* topic = column ? column->value.as<std::string>() : nullptr;
    if (topic != nullptr && !topic->empty()) record.topic = *topic;
  }

  SchemaAndValue flattened(const SchemaAndValue& change, const SchemaAndValue& row, bool is_deletion) {
    const auto* before = row.value.as<Value::Struct>();
    if (before == nullptr || !row.schema) return row;
    Value::Struct out = *before;
    std::vector<std::pair<std::string_view, SchemaRef>> added;
    if (rewrites()) {
      for (std::size_t i = 0; with_defaults_ && i < out.fields.size(); ++i) {
        if (out.fields[i].is_null()) out.fields[i] = row.schema->fields[i].schema->default_value;
      }
      static const SchemaRef kText = schema_of(Type::kString);
      added.emplace_back("__deleted", kText);
      out.fields.emplace_back(is_deletion ? "true" : "false");
    }
    for (const Reference& field : fields_) {
      auto found = field.in(change);
      if (!found) continue;
      added.emplace_back(field.name, std::move(found->schema));
      out.fields.push_back(std::move(found->value));
    }
    const auto with_added = [&](Schema schema) -> Result<Schema> {
      schema.optional = false;
      for (const auto& [name, like] : added) schema.fields.push_back({std::string(name), optional_like(like)});
      return schema;
    };
    return {*rows_.get(row.schema, with_added), std::move(out)};
  }

  SchemaRef optional_like(const SchemaRef& schema) {
    return *optional_.get(schema, [](Schema out) -> Result<Schema> {
      out.optional = true;
      out.default_value = {};
      return out;
    });
  }

  std::vector<Reference> fields_;
  std::vector<Reference> headers_;
  std::string route_;
  bool with_defaults_;
  bool drops_truncates_;
  std::string mode_;
  bool keeps_tombstones_ = false;
  SchemaCache rows_;
  SchemaCache optional_;
};

Result<std::unique_ptr<Transform>> make(const Config& config) {
  for (const char* key : {"drop.fields.header.name", "add.source.fields", "operation.header"}) {
    if (config.text(key).empty() || config.is(key, "false")) continue;
    return fail(Errc::kInvalidConfig, fmt::format("{} is not supported", key));
  }
  DOHLE_ASSIGN(std::vector<Reference> fields, references(config, "add.fields"));
  DOHLE_ASSIGN(std::vector<Reference> headers, references(config, "add.headers"));
  return std::make_unique<ExtractNewRecordState>(config, std::move(fields), std::move(headers));
}

}  // namespace

TransformPlugin extract_new_record_state() {
  return {.class_name = "io.debezium.transforms.ExtractNewRecordState", .keys = extract_state_keys, .make = make};
}

TransformPlugin unwrap_from_envelope() {
  return {.class_name = "io.debezium.transforms.UnwrapFromEnvelope", .keys = extract_state_keys, .make = make};
}

}  // namespace dohle::connect
