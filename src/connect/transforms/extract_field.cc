// ExtractField: one field stands for the whole key or value.
#include <fmt/format.h>

#include "transforms/field_path.h"
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class ExtractField final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    name_ = config.text("field");
    DOHLE_ASSIGN(path_, FieldPath::parse(name_, config));
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    SchemaRef schema;
    if (data.schema) {
      DOHLE_ASSIGN(schema, path_.schema_in(*data.schema));
      if (!schema) return fail(Errc::kMalformed, fmt::format("there is no field {}", name_));
    }
    DOHLE_ASSIGN(Value value, path_.value_in(data, with_defaults_));
    data = {std::move(schema), std::move(value)};
    return {};
  }

 private:
  std::string name_;
  FieldPath path_;
};

}  // namespace

TransformPlugin extract_field(Part part) {
  const ConfigKeys keys{{.name = "field", .about = "The field's name."}, kWithDefaultsKey, kSyntaxKey};
  return part_plugin<ExtractField>("ExtractField", part, keys);
}

}  // namespace dohle::connect
