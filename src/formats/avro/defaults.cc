#include "avro/defaults.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace dohle::registry::avro {
namespace {

class DefaultChecker {
 public:
  // False also when that would take too long: see is_exhausted().
  bool fits(const Schema& type, const Json& value) {
    if (steps_left_ == 0) return false;
    --steps_left_;
    const auto fits_item = [&](const Json& item) { return fits(*type.items, item); };
    switch (type.type) {
      case Type::kNull:
        return value.is_null();
      case Type::kBoolean:
        return value.kind() == Json::Kind::kBool;
      case Type::kInt:
        return value.is_integer() && std::in_range<std::int32_t>(value.as_integer());
      case Type::kLong:
        return value.is_integer();
      case Type::kFloat:
      case Type::kDouble:
        return value.is_integer() || value.kind() == Json::Kind::kNumber;
      case Type::kBytes:
      case Type::kString:
      case Type::kFixed:
      case Type::kEnum:
        return value.is_string();
      case Type::kArray:
        return value.is_array() && std::ranges::all_of(value.items(), fits_item);
      case Type::kMap:
        return value.is_object() && std::ranges::all_of(value.members(), fits_item, &Json::Member::value);
      case Type::kUnion:
        return std::ranges::any_of(type.branches, [&](const Schema* branch) { return fits(*branch, value); });
      case Type::kRecord:
        // A field that the value leaves out has its own default, which is checked where it stands.
        return value.is_object() && std::ranges::all_of(type.fields, [&](const Field& field) {
                 const Json* own = value.find(field.name);
                 return own == nullptr ? field.default_value.has_value() : fits(*field.type, *own);
               });
    }
    return false;
  }
  [[nodiscard]] bool is_exhausted() const { return steps_left_ == 0; }

 private:
  // Unions in unions of records could make it try the same value again and again.
  std::uint32_t steps_left_ = 1'000'000;
};

// JSON has no literal for these values. Avro for Java accepts them only directly for a float or double field.
bool is_non_finite_default(const Schema& type, const Json& value) {
  if ((type.type != Type::kFloat && type.type != Type::kDouble) || !value.is_string()) return false;
  const std::string& text = value.as_string();
  return text == "NaN" || text == "Infinity" || text == "-Infinity";
}

}  // namespace

Result<> check_defaults(const Schema& root) {
  DefaultChecker checker;
  std::set<std::string> seen = {root.full_name()};  // only a name can lead back to a type
  std::vector<const Schema*> left = {&root};
  const auto visit = [&](const Schema* schema) {
    if (schema == nullptr) return;
    if (!is_named(schema->type) || seen.insert(schema->full_name()).second) left.push_back(schema);
  };
  while (!left.empty()) {
    const Schema& schema = *left.back();
    left.pop_back();
    visit(schema.items);
    for (const Schema* branch : schema.branches) visit(branch);
    for (const Field& field : schema.fields) {
      visit(field.type);
      if (!field.default_value || checker.fits(*field.type, *field.default_value)) continue;
      if (is_non_finite_default(*field.type, *field.default_value)) continue;
      if (checker.is_exhausted()) return fail(Errc::kMalformed, "its defaults are too complex to be checked");
      return fail(Errc::kMalformed,
                  fmt::format("field {} of record {}: the default {} does not fit the type {}", field.name,
                              schema.full_name(), field.default_value->dump().substr(0, 100), field.type->described()));
    }
  }
  return {};
}

}  // namespace dohle::registry::avro
