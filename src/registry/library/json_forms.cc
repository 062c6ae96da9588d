#include "library/json_forms.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/codec.h>
#include <formats/avro/resolution.h>

namespace dohle::registry {
namespace {

using avro::Type;

// An estimate of the memory that a copy of `value` takes.
std::size_t bytes_in_memory(const Json& value) {
  std::size_t bytes = sizeof(Json::Member) + value.as_string().size();
  for (const Json& item : value.items()) bytes += bytes_in_memory(item);
  for (const Json::Member& member : value.members()) bytes += member.name.size() + bytes_in_memory(member.value);
  return bytes;
}

template <typename Predicate>
const avro::Schema* first_branch(const avro::Schema& schema, const Predicate& is_wanted) {
  for (const avro::Schema* branch : schema.branches) {
    if (is_wanted(*branch)) return branch;
  }
  return nullptr;
}

// The branch that a value in Avro's JSON encoding names; null if there is none.
const avro::Schema* named_branch(const avro::Schema& schema, const Json& value) {
  const std::string tag = value.is_null() ? "null" : value.members().size() == 1 ? value.members().front().name : "";
  return first_branch(schema, [&](const avro::Schema& branch) { return avro::union_tag(branch) == tag; });
}

// An array or object with `convert` applied to each of its values.
template <typename Convert>
Result<Json> map_items(const Json& value, const Convert& convert) {
  if (!value.is_array() && !value.is_object()) return value;
  Json out = value.is_array() ? Json::array() : Json::object();
  for (const Json& item : value.items()) {
    DOHLE_ASSIGN(Json converted, convert(item));
    out.add(std::move(converted));
  }
  for (const Json::Member& member : value.members()) {
    DOHLE_ASSIGN(Json converted, convert(member.value));
    out.add(member.name, std::move(converted));
  }
  return out;
}

class AvroJsonConverter {
 public:
  Result<Json> resolve(const avro::Schema& writer, const avro::Schema& reader, const Json& value, bool is_plain,
                       std::size_t depth) {
    if (depth > kMaxResolvedDepth || added_bytes_ > kMaxAddedBytes) return too_large();
    const auto mismatch = [&] { return fail(Errc::kMalformed, avro::describe_mismatch(reader, writer)); };
    if (writer.type == Type::kUnion) {
      const avro::Schema* branch = named_branch(writer, value);
      if (branch == nullptr) return mismatch();
      return resolve(*branch, reader, value.is_null() ? value : value.members().front().value, is_plain, depth);
    }
    if (reader.type == Type::kUnion) {
      const std::size_t index = avro::reader_branch(reader, writer);
      if (index == avro::kNoMatch) return mismatch();
      const avro::Schema* branch = reader.branches[index];
      DOHLE_ASSIGN(Json inner, resolve(writer, *branch, value, is_plain, depth));
      return is_plain ? std::move(inner) : tagged(*branch, std::move(inner));
    }
    if (!avro::matches(reader, writer)) return mismatch();
    if (reader.type == Type::kRecord) return resolve_record(writer, reader, value, is_plain, depth + 1);
    if (reader.type == Type::kArray || reader.type == Type::kMap) {
      return map_items(
          value, [&](const Json& item) { return resolve(*writer.items, *reader.items, item, is_plain, depth + 1); });
    }
    if (avro::logical_type(writer) == "decimal" && avro::changes_scale(reader, writer.integer_property("scale", 0))) {
      return fail(Errc::kMalformed, "a decimal cannot be read with another scale");
    }
    if (reader.type == Type::kEnum) {
      const std::size_t index = avro::reader_symbol(reader, value.as_string());
      if (index != avro::kNoMatch) return Json(reader.symbols[index]);
      return fail(Errc::kMalformed, fmt::format("{} has no symbol {}", reader.described(), value.as_string()));
    }
    if (writer.type == Type::kFloat && reader.type == Type::kDouble && value.kind() == Json::Kind::kNumber) {
      // The shortest text of a float is another number when it is read as a double.
      std::string bytes;
      avro::append_double(bytes, static_cast<double>(parse_number<float>(value.as_string()).value_or(0)));
      return avro::decode(reader, as_bytes(bytes));
    }
    if (writer.type == Type::kString && reader.type == Type::kBytes)
      return Json(avro::text_of_bytes(value.as_string()));
    if (writer.type == Type::kBytes && reader.type == Type::kString) {
      std::string text = avro::bytes_of_text(value.as_string()).value_or("");
      if (valid_utf8_size(text) != text.size()) return fail(Errc::kMalformed, "the string is not valid UTF-8");
      return Json(std::move(text));
    }
    return value;
  }

 private:
  // Defaults can contain other defaults, so a small schema could describe a huge value.
  static constexpr std::size_t kMaxAddedBytes = std::size_t{256} << 20U;
  // A value, and a default at its deepest point. A default that does not fit its record type can expand without end.
  static constexpr std::size_t kMaxResolvedDepth = 2 * kMaxJsonDepth;

  static std::unexpected<Error> too_large() { return fail(Errc::kMalformed, "the value is too large"); }

  Json tagged(const avro::Schema& branch, Json value) {
    if (branch.type == Type::kNull) return value;
    added_bytes_ += branch.space.size() + branch.name.size();
    Json out = Json::object();
    out.add(avro::union_tag(branch), std::move(value));
    return out;
  }

  // Older registries stored defaults that do not fit their type.
  Result<Json> default_of(const avro::Field& field) {
    std::string bytes;
    const bool fits = avro::append_default(bytes, field).has_value();
    DOHLE_ASSIGN(Json value, fits ? avro::decode(*field.type, as_bytes(bytes)) : *field.default_value);
    added_bytes_ += field.name.size() + bytes_in_memory(value);
    if (added_bytes_ > kMaxAddedBytes) return too_large();
    return value;
  }

  Result<Json> resolve_record(const avro::Schema& writer, const avro::Schema& reader, const Json& value, bool is_plain,
                              std::size_t depth) {
    Json out = Json::object();
    for (const avro::Field& field : reader.fields) {
      const std::size_t index = avro::writer_field(field, writer.fields);
      const avro::Field* written = index == avro::kNoMatch ? nullptr : &writer.fields[index];
      const Json* given = written == nullptr ? nullptr : value.find(written->name);
      if (given == nullptr && !field.default_value) continue;
      Result<Json> member =
          given != nullptr ? resolve(*written->type, *field.type, *given, is_plain, depth) : default_of(field);
      if (member && given == nullptr && is_plain) member = resolve(*field.type, *field.type, *member, true, depth);
      if (!member) return fail(Errc::kMalformed, fmt::format("field {}: {}", field.name, member.error().message));
      out.add(field.name, std::move(*member));
    }
    return out;
  }

  std::size_t added_bytes_ = 0;  // of defaults and type names, which are copied from the schema
};

// The parts of a JSON Schema that may apply to one value.
class Subschemas {
 public:
  explicit Subschemas(std::span<const Json::Member> documents) : documents_(documents) {}

  // Also adds what `schema` refers to or combines.
  void add(const Json* document, const Json* schema) {
    constexpr std::size_t kMaxParts = 1000;
    if (schema == nullptr || parts_.size() >= kMaxParts || std::ranges::count(parts_, schema, &Part::schema) > 0)
      return;
    parts_.push_back({document, schema});
    if (const std::string target = schema->text_of("$ref"); !target.empty()) add_reference(document, target);
    for (const char* keyword : {"allOf", "anyOf", "oneOf"}) {
      for (const Json& item : schema->member(keyword).items()) add(document, &item);
    }
  }

  [[nodiscard]] Json prune(const Json& value) const {
    if (parts_.empty() || (!value.is_array() && !value.is_object())) return value;
    if (value.is_array()) {
      const Subschemas items = below("items");
      return Json::array_of(value.items(), [&](const Json& item) { return items.prune(item); });
    }
    Json out = Json::object();
    for (const auto& [name, member] : value.members()) {
      const Subschemas property = below("properties", &name);
      if (property.parts_.empty()) {
        out.add(name, below("additionalProperties").prune(member));
      } else if (!member.is_null() || lists("required", name) || property.lists("type", "null") ||
                 property.lists("enum", Json())) {
        out.add(name, property.prune(member));
      }
    }
    return out;
  }

 private:
  struct Part {
    const Json* document;
    const Json* schema;
  };

  void add_reference(const Json* document, std::string_view target) {
    const std::string_view name = target.substr(0, target.find('#'));
    if (!name.empty()) {
      const auto found = std::ranges::find(documents_, name, &Json::Member::name);
      document = found == documents_.end() ? nullptr : &found->value;
    }
    const Json* schema = document;
    for (const auto step : std::views::split(target.substr(std::min(name.size() + 1, target.size())), '/')) {
      if (schema != nullptr && !step.empty()) schema = schema->find(std::string_view(step));
    }
    add(document, schema);
  }

  [[nodiscard]] Subschemas below(std::string_view keyword, const std::string* name = nullptr) const {
    Subschemas out(documents_);
    for (const Part& part : parts_) {
      const Json* found = part.schema->find(keyword);
      out.add(part.document, found != nullptr && name != nullptr ? found->find(*name) : found);
    }
    return out;
  }

  [[nodiscard]] bool lists(std::string_view keyword, const Json& wanted) const {
    return std::ranges::any_of(parts_, [&](const Part& part) {
      const Json* found = part.schema->find(keyword);
      return found != nullptr && (*found == wanted || std::ranges::count(found->items(), wanted) > 0);
    });
  }

  std::span<const Json::Member> documents_;
  std::vector<Part> parts_;
};

}  // namespace

Result<Json> resolve_avro_json(const avro::Schema& writer, const avro::Schema& reader, const Json& value,
                               bool is_plain) {
  const bool is_related = writer.type == Type::kUnion || reader.type == Type::kUnion || avro::matches(reader, writer);
  return AvroJsonConverter().resolve(writer, is_related ? reader : writer, value, is_plain, 0);
}

Json without_forbidden_nulls(std::span<const Json::Member> documents, const Json& value) {
  Subschemas root(documents);
  root.add(&documents.front().value, &documents.front().value);
  return root.prune(value);
}

}  // namespace dohle::registry
