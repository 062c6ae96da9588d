#include "schema_registry/registry_converter.h"

#include <algorithm>

#include <fmt/format.h>

namespace dohle::connect {

using registry::RegisteredSchema;

namespace {

constexpr std::size_t kMaxKnown = 1000;

// The schema as the JDBC source of release 1.0 had it; the same pointer if that makes no difference.
SchemaRef without_precisions(const SchemaRef& schema) {
  if (!schema || (schema->fields.empty() && !schema->is(kDecimal))) return schema;
  Schema out = *schema;
  bool differs = std::erase_if(out.parameters, [](const auto& one) { return one.first == "connect.decimal.precision"; }) > 0;
  for (Field& field : out.fields) {
    const SchemaRef before = std::exchange(field.schema, without_precisions(field.schema));
    differs = differs || before != field.schema;
  }
  return differs ? std::make_shared<const Schema>(std::move(out)) : schema;
}

}  // namespace

Result<std::optional<std::string>> RegistryConverter::from_connect(const SchemaAndValue& data, std::string_view topic) {
  if (data.value.is_null()) {
    if (!data.schema || data.schema->optional) return std::nullopt;
    return fail(Errc::kMalformed, "there is no value, and the schema does not allow that");
  }
  DOHLE_ASSIGN(const RegisteredSchema as, schema_to_write(topic, data.schema));
  std::string out = serde::id_prefix(as.id);
  DOHLE_TRY(format_->append(out, *as.parsed, data));
  return out;
}

Result<SchemaAndValue> RegistryConverter::read_field(std::optional<std::string_view> bytes, std::string_view topic,
                                                     std::string_view schema_header) {
  if (!bytes) return SchemaAndValue();
  DOHLE_ASSIGN(const auto tag, serde::read_schema_tag(store_.part(), as_bytes(*bytes), as_bytes(schema_header)));
  DOHLE_ASSIGN(const RegisteredSchema as, schema_by_id(topic, tag));
  std::vector<std::uint8_t> buffer;
  const Bytes rest = tag.body(*as.parsed, as_bytes(*bytes), buffer);
  DOHLE_ASSIGN(const std::string_view type_name, format_->type_name(*as.parsed, rest));
  const std::tuple place(std::string(tag.id), std::string(type_name), std::string(topic));
  auto known = read_.find(place);
  if (known == read_.end()) {
    DOHLE_ASSIGN(const std::int32_t version, store_.version(topic, as));
    DOHLE_ASSIGN(SchemaRef fresh, format_->from_format(*as.parsed, rest, version));
    if (read_.size() == kMaxKnown) read_.clear();
    known = read_.emplace(place, std::move(fresh)).first;
  }
  DOHLE_ASSIGN(Value value, format_->read(*as.parsed, known->second, rest));
  return SchemaAndValue{known->second, std::move(value)};
}

// Records of one schema share it, so that mostly a look at pointers is enough.
Result<RegisteredSchema> RegistryConverter::schema_to_write(std::string_view topic, const SchemaRef& schema) {
  const auto known =
      std::ranges::find_if(written_, [&](const Written& one) { return one.schema == schema && one.topic == topic; });
  if (known != written_.end()) return known->as;
  std::vector<SchemaRef> variants{schema};
  if (SchemaRef older = without_precisions(schema); older != schema) variants.push_back(std::move(older));
  std::vector<SchemaFormat::Parsed> forms;
  for (const auto to_format : {&SchemaFormat::to_format, &SchemaFormat::to_older_format}) {
    for (const SchemaRef& variant : variants) {
      DOHLE_ASSIGN(SchemaFormat::Parsed form, ((*format_).*to_format)(variant));
      if (!form) break;
      const auto is_same = [text = form->text(false)](const auto& other) { return other->text(false) == text; };
      if (std::ranges::none_of(forms, is_same)) forms.push_back(std::move(form));
    }
  }
  DOHLE_ASSIGN(RegisteredSchema as, store_.to_write(topic, forms));
  if (written_.size() == kMaxKnown) written_.pop_back();
  written_.push_front({schema, std::string(topic), as});
  return as;
}

Result<RegisteredSchema> RegistryConverter::schema_by_id(std::string_view topic, const serde::SchemaTag& tag) {
  std::pair<std::string, std::string> key(tag.id, topic);
  if (const auto known = by_id_.find(key); known != by_id_.end()) return known->second;
  DOHLE_ASSIGN(RegisteredSchema as, store_.by_id(topic, tag));
  if (as.parsed->type() != format_->type()) {
    return fail(Errc::kMalformed,
                fmt::format("schema {} is of type {}, not {}", as.id, as.parsed->type(), format_->type()));
  }
  if (by_id_.size() == kMaxKnown) by_id_.clear();
  return by_id_.emplace(std::move(key), std::move(as)).first->second;
}

}  // namespace dohle::connect
