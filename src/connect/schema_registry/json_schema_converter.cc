#include <memory>
#include <string>
#include <utility>

#include <connect/json_text.h>
#include <formats/json_schema/json_schema.h>

#include "data/converter_rows.h"
#include "schema_registry/converters.h"
#include "schema_registry/json_schemas.h"
#include "schema_registry/json_values.h"
#include "schema_registry/registry_converter.h"

namespace dohle::connect {
namespace {

class JsonSchemaFormat final : public SchemaFormat {
 public:
  JsonSchemaFormat(JsonSchemaOptions options, bool validates) : options_(options), validates_(validates) {}

  std::string_view type() const override { return "JSON"; }

  Result<Parsed> to_format(const SchemaRef& schema) override {
    if (!schema)
      return fail(Errc::kMalformed, "JsonSchemaConverter requires values with a schema, and this one has none");
    DOHLE_ASSIGN(const std::string text, to_json_schema(*schema, options_));
    return registry::JsonSchema::parse(text, {}, false);
  }
  Result<SchemaRef> from_format(const registry::ParsedSchema& schema, Bytes /*bytes*/, std::int32_t version) override {
    return from_json_schema(static_cast<const registry::JsonSchema&>(schema).root(), version, options_);
  }
  Result<> append(std::string& to, const registry::ParsedSchema& as, const SchemaAndValue& data) override {
    const std::size_t begin = to.size();
    DOHLE_TRY(append_json_value(to, *data.schema, data.value, options_));
    return validates_ ? check(as, std::string_view(to).substr(begin)) : Result<>();
  }
  Result<Value> read(const registry::ParsedSchema& as, const SchemaRef& schema, Bytes bytes) override {
    if (validates_) DOHLE_TRY(check(as, as_text(bytes)));
    DOHLE_ASSIGN(Value json, parse_json(as_text(bytes), Fractions::kExact));
    return read_json_value(*schema, std::move(json), options_);
  }

 private:
  static Result<> check(const registry::ParsedSchema& schema, std::string_view text) {
    DOHLE_ASSIGN(const Json json, dohle::parse_json(text));
    DOHLE_TRY(schema.encode(json));
    return {};
  }
  JsonSchemaOptions options_;
  bool validates_;  // json.fail.invalid.schema
};

}  // namespace

Result<std::unique_ptr<Converter>> make_json_schema_converter(const PropertyMap& settings, bool is_key) {
  JsonSchemaOptions options;
  bool ignores_defaults = true;
  bool validates = false;
  std::string decimals = "BASE64";
  const ConfigKeys keys{config_key("object.additional.properties", options.allows_more),
                        config_key("use.optional.for.nonrequired", options.optional_unless_required),
                        config_key("flatten.singleton.unions", options.flattens_singletons),
                        config_key("ignore.default.for.nullables", ignores_defaults),
                        config_key("json.fail.invalid.schema", validates),
                        decimal_format_key(decimals)};
  DOHLE_TRY(read_keys(settings, keys, kUntrimmed));
  options.replaces_nulls = !ignores_defaults;
  options.numeric_decimals = decimals == "NUMERIC";
  DOHLE_ASSIGN(SchemaStore store, SchemaStore::from(settings, is_key, keys));
  return std::make_unique<RegistryConverter>(std::move(store), std::make_unique<JsonSchemaFormat>(options, validates));
}

}  // namespace dohle::connect
