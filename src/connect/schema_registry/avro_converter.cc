#include <memory>
#include <utility>

#include <base/config_keys.h>
#include <formats/avro/avro_schema.h>

#include "schema_registry/avro_data.h"
#include "schema_registry/avro_schemas.h"
#include "schema_registry/converters.h"
#include "schema_registry/registry_converter.h"

namespace dohle::connect {
namespace {

class AvroFormat final : public SchemaFormat {
 public:
  AvroFormat(AvroOptions options, bool is_key) : options_(options), is_key_(is_key) {}

  std::string_view type() const override { return "AVRO"; }

  Result<Parsed> to_format(const SchemaRef& schema) override {
    DOHLE_ASSIGN(const std::string text, to_avro_schema(schema.get(), options_));
    auto parsed = avro::parse(text, {}, false);
    if (parsed) return std::make_shared<const registry::AvroSchema>(std::move(*parsed));
    return fail(Errc::kMalformed, parsed.error().message + scrub_advice(is_key_));
  }
  Result<SchemaRef> from_format(const registry::ParsedSchema& schema, Bytes /*bytes*/, std::int32_t version) override {
    return from_avro_schema(avro_root(schema), version, options_);
  }
  Result<> append(std::string& to, const registry::ParsedSchema& as, const SchemaAndValue& data) override {
    return append_avro(to, avro_root(as), data, options_);
  }
  Result<Value> read(const registry::ParsedSchema& as, const SchemaRef& schema, Bytes bytes) override {
    return read_avro(avro_root(as), schema, bytes, options_);
  }

 private:
  AvroOptions options_;
  bool is_key_;
};

}  // namespace

Result<std::unique_ptr<Converter>> make_avro_converter(const PropertyMap& settings, bool is_key) {
  AvroOptions options;
  bool ignores_defaults = true;
  const ConfigKeys keys{config_key("enhanced.avro.schema.support", options.enhanced),
                        config_key("connect.meta.data", options.metadata),
                        config_key("scrub.invalid.names", options.scrubs_names),
                        config_key("allow.optional.map.keys", options.optional_map_keys),
                        config_key("flatten.singleton.unions", options.flattens_singletons),
                        config_key("ignore.default.for.nullables", ignores_defaults)};
  DOHLE_TRY(read_keys(settings, keys, kUntrimmed));
  options.replaces_nulls = !ignores_defaults;
  DOHLE_ASSIGN(SchemaStore store, SchemaStore::from(settings, is_key, keys));
  return std::make_unique<RegistryConverter>(std::move(store), std::make_unique<AvroFormat>(options, is_key));
}

}  // namespace dohle::connect
