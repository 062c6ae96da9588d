#include "parquet/layout.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "parquet/thrift_writer.h"

namespace dohle::parquet {
namespace {

namespace avro = registry::avro;

constexpr std::size_t kMaxColumns = 20'000;
constexpr std::size_t kMaxPathLength = 200;  // so that a level fits a byte
constexpr std::int64_t kMaxPrecision = 1000;

enum class Repetition : std::uint8_t { kRequired, kOptional, kRepeated };

// The number of a ConvertedType, and the id of the same type in the union LogicalType.
struct Annotation {
  int converted;
  int logical;
  friend bool operator==(Annotation, Annotation) = default;
};
constexpr Annotation kStringType{0, 1};
constexpr Annotation kMapType{1, 2};
constexpr Annotation kListType{3, 3};
constexpr Annotation kEnumType{4, 4};
constexpr Annotation kDecimalType{5, 5};
constexpr Annotation kDateType{6, 6};
constexpr Annotation kTimeMillisType{7, 7};
constexpr Annotation kTimestampMillisType{9, 8};
constexpr Annotation kTimestampMicrosType{10, 8};

struct SchemaElement {
  std::string_view name;
  std::optional<Repetition> repetition = {};  // none for the root
  std::size_t children = 0;
  std::optional<PhysicalType> type = {};
  std::size_t fixed_size = 0;
  std::optional<Annotation> annotation = {};
  std::int64_t scale = 0;
  std::int64_t precision = 0;
};

void append_element(std::string& out, const SchemaElement& element) {
  ThriftWriter thrift(out);
  if (element.type) thrift.i32(1, std::to_underlying(*element.type));
  if (element.fixed_size > 0) thrift.i32(2, static_cast<std::int64_t>(element.fixed_size));
  if (element.repetition) thrift.i32(3, std::to_underlying(*element.repetition));
  thrift.binary(4, element.name);
  if (!element.type) thrift.i32(5, static_cast<std::int64_t>(element.children));
  if (const auto annotation = element.annotation) {
    thrift.i32(6, annotation->converted);
    if (annotation == kDecimalType) thrift.i32(7, element.scale).i32(8, element.precision);
    thrift.begin(10).begin(annotation->logical);
    if (annotation == kDecimalType) thrift.i32(1, element.scale).i32(2, element.precision);
    // isAdjustedToUTC, and the unit MILLIS (1) or MICROS (2).
    if (annotation == kTimeMillisType || annotation == kTimestampMillisType || annotation == kTimestampMicrosType) {
      thrift.true_field(1).begin(2).begin(annotation == kTimestampMicrosType ? 2 : 1).end().end();
    }
    thrift.end().end();
  }
  thrift.end();
}

PhysicalType physical_type(avro::Type type) {
  switch (type) {
    case avro::Type::kBoolean:
      return PhysicalType::kBoolean;
    case avro::Type::kInt:
      return PhysicalType::kInt32;
    case avro::Type::kLong:
      return PhysicalType::kInt64;
    case avro::Type::kFloat:
      return PhysicalType::kFloat;
    case avro::Type::kDouble:
      return PhysicalType::kDouble;
    case avro::Type::kFixed:
      return PhysicalType::kFixedByteArray;
    default:
      return PhysicalType::kByteArray;
  }
}

std::optional<Annotation> annotation_of(const avro::Schema& schema) {
  if (schema.type == avro::Type::kString) return kStringType;
  if (schema.type == avro::Type::kEnum) return kEnumType;
  const std::string_view logical = avro::logical_type(schema);
  if (logical == "decimal") return kDecimalType;
  if (logical == "date") return kDateType;
  if (logical == "time-millis") return kTimeMillisType;
  if (logical == "timestamp-millis") return kTimestampMillisType;
  if (logical == "timestamp-micros") return kTimestampMicrosType;
  return std::nullopt;
}

std::string power_of_ten(std::int64_t exponent) {
  std::string out = "\x01";  // little-endian at first
  for (; exponent > 0; --exponent) {
    unsigned carry = 0;
    for (char& byte : out) {
      carry += static_cast<std::uint8_t>(byte) * 10U;
      byte = static_cast<char>(carry);
      carry >>= 8U;
    }
    if (carry > 0) out += static_cast<char>(carry);
  }
  std::ranges::reverse(out);
  return out;
}

class LayoutBuilder {
 public:
  LayoutBuilder(Layout& layout, ListLevels lists) : layout_(layout), lists_(lists) {}

  [[nodiscard]] bool needs_three_levels() const { return needs_three_levels_; }

  Result<> add_root(const avro::Schema& root) {
    if (root.type != avro::Type::kRecord) return fail(Errc::kMalformed, "a row of Parquet must be a record");
    layout_.root.type = root.type;
    add_element({.name = root.full_name(), .children = root.fields.size()});
    return add_fields(layout_.root, root, {});
  }

 private:
  [[nodiscard]] static std::unexpected<Error> reject(const Column& at, std::string_view why) {
    const std::string what = at.path.empty() ? "the row" : fmt::format("{}", fmt::join(at.path, "."));
    return fail(Errc::kMalformed, fmt::format("Parquet cannot represent {}: {}", what, why));
  }

  void add_element(const SchemaElement& element) {
    append_element(layout_.schema_elements, element);
    ++layout_.schema_element_count;
  }

  Result<> add_fields(Node& node, const avro::Schema& record, const Column& at) {
    if (record.fields.empty()) return reject(at, "it has no fields");
    if (std::ranges::find(open_records_, &record) != open_records_.end()) return reject(at, "its type is recursive");
    open_records_.push_back(&record);
    for (const avro::Field& field : record.fields) DOHLE_TRY(add_child(node, field.name, *field.type, at));
    open_records_.pop_back();
    return {};
  }

  // `at` has the path and the levels of the parent.
  Result<> add_child(Node& parent, std::string name, const avro::Schema& schema, Column at, bool is_repeated = false) {
    Node node{.name = std::move(name), .is_optional = parent.type == avro::Type::kUnion};
    std::vector<const avro::Schema*> members;
    for (const avro::Schema* branch : schema.branches) {
      if (branch->type == avro::Type::kNull) node.null_branch = node.branches;
      if (branch->type != avro::Type::kNull) members.push_back(branch);
      ++node.branches;
    }
    const avro::Schema& type = members.size() == 1 ? *members.front() : schema;
    node.type = type.type;
    node.is_optional = node.is_optional || node.null_branch >= 0;
    // In two levels, an element with one field looks like the standard's middle level, and DuckDB takes it for that.
    if (parent.type == avro::Type::kArray && (node.is_optional || type.fields.size() == 1)) needs_three_levels_ = true;
    node.first_column = layout_.columns.size();
    at.path.push_back(node.name);
    at.max_definition += node.is_optional ? 1 : 0;
    if (at.path.size() > kMaxPathLength) return reject({}, "it is nested too deeply");
    if (node.type == avro::Type::kNull || (node.type == avro::Type::kUnion && members.empty())) {
      return reject(at, "it is always null");
    }
    SchemaElement element{node.name, node.is_optional ? Repetition::kOptional : Repetition::kRequired};
    if (is_repeated) element.repetition = Repetition::kRepeated;
    if (node.type == avro::Type::kRecord || node.type == avro::Type::kUnion) {
      element.children = node.type == avro::Type::kRecord ? type.fields.size() : members.size();
      add_element(element);
      if (node.type == avro::Type::kRecord) DOHLE_TRY(add_fields(node, type, at));
      for (std::size_t i = 0; node.type == avro::Type::kUnion && i < members.size(); ++i) {
        DOHLE_TRY(add_child(node, fmt::format("member{}", i), *members[i], at));
      }
    } else if (node.type == avro::Type::kArray || node.type == avro::Type::kMap) {
      DOHLE_TRY(add_entries(node, type, element, std::move(at)));
    } else {
      DOHLE_TRY(add_column(node, type, element, std::move(at)));
    }
    node.end_column = layout_.columns.size();
    parent.children.push_back(std::move(node));
    return {};
  }

  Result<> add_entries(Node& node, const avro::Schema& schema, SchemaElement element, Column at) {
    const bool is_map = schema.type == avro::Type::kMap;
    element.children = 1;
    element.annotation = is_map ? kMapType : kListType;
    add_element(element);
    node.repetition = ++at.max_repetition;
    ++at.max_definition;
    if (!is_map && lists_ == ListLevels::kTwo) return add_child(node, "array", *schema.items, std::move(at), true);
    at.path.emplace_back(is_map ? "key_value" : "list");
    add_element({at.path.back(), Repetition::kRepeated, is_map ? 2U : 1U});
    if (is_map) DOHLE_TRY(add_child(node, "key", {.type = avro::Type::kString}, at));
    return add_child(node, is_map ? "value" : "element", *schema.items, std::move(at));
  }

  Result<> add_column(Node& node, const avro::Schema& schema, SchemaElement element, Column at) {
    if (layout_.columns.size() == kMaxColumns) return reject({}, fmt::format("it has over {} columns", kMaxColumns));
    if (schema.type == avro::Type::kFixed && schema.size <= 0) return reject(at, "it has no bytes");
    element.type = at.type = physical_type(schema.type);
    element.fixed_size = node.fixed_size = static_cast<std::size_t>(schema.size);
    element.annotation = annotation_of(schema);
    node.symbols = schema.symbols;
    at.is_decimal = schema.property("logicalType").as_string() == "decimal";
    if (at.is_decimal) {
      element.scale = schema.integer_property("scale", 0);
      element.precision = schema.integer_property("precision", 0);
      if (element.annotation != kDecimalType || element.precision > kMaxPrecision) {
        return reject(at,
                      fmt::format("it is a decimal of precision {} and scale {}", element.precision, element.scale));
      }
      node.decimal_limit = power_of_ten(element.precision);
    }
    add_element(element);
    layout_.columns.push_back(std::move(at));
    return {};
  }

  Layout& layout_;
  ListLevels lists_;
  bool needs_three_levels_ = false;
  std::vector<const avro::Schema*> open_records_;
};

}  // namespace

Result<std::shared_ptr<const Layout>> make_layout(const registry::avro::Schema& root, std::string avro_schema,
                                                  ListLevels lists) {
  auto layout = std::make_shared<Layout>();
  LayoutBuilder standard(*layout, ListLevels::kThree);
  DOHLE_TRY(standard.add_root(root));
  if (lists == ListLevels::kTwo && !standard.needs_three_levels()) {
    *layout = {};
    DOHLE_TRY(LayoutBuilder(*layout, lists).add_root(root));
  }
  layout->avro_schema = std::move(avro_schema);
  return layout;
}

}  // namespace dohle::parquet
