// HoistField: the whole key or value becomes the one field of a struct or map.
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class HoistField final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    field_ = config.text("field");
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (!data.schema) {
      data.value = Value::Map{{field_, std::move(data.value)}};
      return {};
    }
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& /*from*/) -> Result<Schema> {
      return Schema{.type = Type::kStruct, .fields = {{field_, data.schema}}};
    }));
    Value::Struct out;
    DOHLE_TRY(put_field(out, schema->fields.front(), std::move(data.value)));
    data = {std::move(schema), std::move(out)};
    return {};
  }

 private:
  std::string field_;
};

}  // namespace

TransformPlugin hoist_field(Part part) {
  return part_plugin<HoistField>("HoistField", part, {{.name = "field", .about = "The field's name."}});
}

}  // namespace dohle::connect
