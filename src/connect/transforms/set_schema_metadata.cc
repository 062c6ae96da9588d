// SetSchemaMetadata: another name or version for a schema.
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class SetSchemaMetadata final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    name_ = config.text("schema.name");
    if (!config.text("schema.version").empty()) version_ = static_cast<std::int32_t>(config.number("schema.version"));
    if (name_.empty() && !version_) {
      return fail(Errc::kInvalidConfig, "it needs a schema.name or a schema.version");
    }
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (!data.schema) {
      if (data.value.is_null()) return {};
      return fail(Errc::kMalformed, "there is no schema that could have a name");
    }
    // As Kafka has it.
    if (data.schema->type != Type::kStruct) return fail(Errc::kMalformed, "it names structs only");
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& before) -> Result<Schema> {
      Schema out = before;
      if (!name_.empty()) out.name = name_;
      if (version_) out.version = version_;
      return out;
    }));
    if (const auto* from = data.value.as<Value::Struct>(); from != nullptr) {
      Value::Struct out;
      for (std::size_t i = 0; i < schema->fields.size(); ++i) {
        DOHLE_TRY(put_field(out, schema->fields[i], field_of(*schema, *from, i, with_defaults_)));
      }
      data.value = std::move(out);
    }
    data.schema = std::move(schema);
    return {};
  }

 private:
  std::string name_;
  std::optional<std::int32_t> version_;
};

}  // namespace

TransformPlugin set_schema_metadata(Part part) {
  const ConfigKeys keys{{.name = "schema.name", .otherwise = "", .about = "The field's name."},
                        {.name = "schema.version", .type = KeyType::kInt, .otherwise = "", .about = "Its version."},
                        kWithDefaultsKey};
  return part_plugin<SetSchemaMetadata>("SetSchemaMetadata", part, keys);
}

}  // namespace dohle::connect
