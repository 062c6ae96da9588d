// ValueToKey: some fields of the value become the key.
#include <fmt/format.h>

#include "transforms/field_path.h"
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class ValueToKey final : public Transform {
 public:
  Result<> configure(const Config& config) {
    names_ = config.list("fields");
    for (const std::string& name : names_) {
      DOHLE_ASSIGN(paths_.emplace_back(), FieldPath::parse(name, config));
    }
    with_defaults_ = config.flag(kWithDefaults);
    return {};
  }

  Result<std::optional<Record>> apply(Record record) override {
    if (!record.value.schema) {
      DOHLE_TRY(map_of(record.value));
      Value::Map key;
      for (std::size_t i = 0; i < names_.size(); ++i) {
        DOHLE_ASSIGN(Value value, paths_[i].value_in(record.value, true));
        put_entry(key, names_[i], std::move(value));
      }
      record.key = {{}, std::move(key)};
      return record;
    }
    DOHLE_TRY(struct_of(record.value));
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(record.value.schema, [&](const Schema& from) -> Result<Schema> {
      Schema out{.type = Type::kStruct};
      for (std::size_t i = 0; i < names_.size(); ++i) {
        DOHLE_ASSIGN(SchemaRef field, paths_[i].schema_in(from));
        if (!field) return fail(Errc::kMalformed, fmt::format("there is no field {}", names_[i]));
        DOHLE_TRY(add_field(out, names_[i], std::move(field)));
      }
      return out;
    }));
    Value::Struct key;
    for (std::size_t i = 0; i < names_.size(); ++i) {
      DOHLE_ASSIGN(Value value, paths_[i].value_in(record.value, with_defaults_));
      DOHLE_TRY(put_field(key, schema->fields[i], std::move(value)));
    }
    record.key = {std::move(schema), std::move(key)};
    return record;
  }

 private:
  std::vector<std::string> names_;
  std::vector<FieldPath> paths_;
  bool with_defaults_ = true;
  SchemaCache schemas_;
};

}  // namespace

TransformPlugin value_to_key() {
  const ConfigKeys keys{
      {.name = "fields", .type = KeyType::kList, .about = "The names of the fields."}, kWithDefaultsKey, kSyntaxKey};
  return kafka_plugin<make_configured<ValueToKey>>("ValueToKey", keys);
}

}  // namespace dohle::connect
