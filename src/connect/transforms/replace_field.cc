// ReplaceField: leaves fields out and renames others.
#include <algorithm>

#include <fmt/format.h>

#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class ReplaceField final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    exclude_ = config.list("exclude");
    include_ = config.list("include");
    for (const std::string& one : config.list("renames")) {
      const std::size_t colon = one.find(':');
      if (colon == std::string::npos || colon == 0 || colon + 1 == one.size() || one.rfind(':') != colon) {
        return fail(Errc::kInvalidConfig, fmt::format("renames has '{}', expected old:new", one));
      }
      renames_.emplace_back(one.substr(0, colon), one.substr(colon + 1));
    }
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (data.value.is_null()) return {};
    if (!data.schema) {
      DOHLE_ASSIGN(Value::Map * map, map_of(data));
      std::erase_if(*map, [this](const Value::Entry& entry) {
        const auto* name = entry.key.as<std::string>();
        return name != nullptr && !stays(*name);
      });
      bool has_new_names = false;
      for (Value::Entry& entry : *map) {
        const auto* name = entry.key.as<std::string>();
        if (name != nullptr && &renamed(*name) == name) continue;
        entry.key = name == nullptr ? to_text(SchemaAndValue{{}, entry.key}) : renamed(*name);
        has_new_names = true;
      }
      if (has_new_names) merge_duplicate_entries(*map);
      return {};
    }
    DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& before) -> Result<Schema> {
      Schema out = empty_struct(before);
      for (const Field& field : before.fields) {
        if (stays(field.name)) DOHLE_TRY(add_field(out, renamed(field.name), field.schema));
      }
      return out;
    }));
    Value::Struct out;
    for (std::size_t i = 0; i < data.schema->fields.size(); ++i) {
      const Field& field = data.schema->fields[i];
      if (stays(field.name)) DOHLE_TRY(put_field(out, field, field_of(*data.schema, *from, i, with_defaults_)));
    }
    data = {std::move(schema), std::move(out)};
    return {};
  }

 private:
  static bool has(const std::vector<std::string>& names, std::string_view name) {
    return std::ranges::find(names, name) != names.end();
  }
  [[nodiscard]] bool stays(std::string_view name) const {
    return !has(exclude_, name) && (include_.empty() || has(include_, name));
  }
  // Returns `name` itself if it is not renamed.
  [[nodiscard]] const std::string& renamed(const std::string& name) const {
    const auto at = std::ranges::find(renames_, name, &std::pair<std::string, std::string>::first);
    return at == renames_.end() ? name : at->second;
  }

  std::vector<std::string> exclude_;
  std::vector<std::string> include_;
  std::vector<std::pair<std::string, std::string>> renames_;
};

}  // namespace

TransformPlugin replace_field(Part part) {
  const ConfigKeys keys{
      {.name = "exclude", .type = KeyType::kList, .otherwise = "", .about = "Fields that are left out."},
      {.name = "include", .type = KeyType::kList, .otherwise = "", .about = "Fields that stay; otherwise all."},
      {.name = "renames", .type = KeyType::kList, .otherwise = "", .about = "old:new, ..."},
      kWithDefaultsKey};
  return part_plugin<ReplaceField>("ReplaceField", part, keys);
}

}  // namespace dohle::connect
