#include <formats/avro/schema.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::registry::avro {

std::string_view name_of(Type type) {
  static constexpr std::array<std::string_view, 14> kNames = {"null",   "boolean", "int",    "long",   "float",
                                                              "double", "bytes",   "string", "record", "enum",
                                                              "array",  "map",     "fixed",  "union"};
  return kNames.at(static_cast<std::size_t>(type));
}

std::optional<Type> primitive_named(std::string_view name) {
  for (auto type = Type::kNull; type <= Type::kString; type = static_cast<Type>(static_cast<int>(type) + 1)) {
    if (name_of(type) == name) return type;
  }
  return std::nullopt;
}

bool is_promoted(Type reader, Type writer) {
  if (reader == Type::kBytes) return writer == Type::kString;
  if (reader == Type::kString) return writer == Type::kBytes;
  return writer >= Type::kInt && writer < reader && reader <= Type::kDouble;
}

bool has_name_of(const Schema& reader, const Schema& writer) {
  return reader.name == writer.name ||
         (!reader.aliases.empty() && std::ranges::count(reader.aliases, writer.full_name()) > 0);
}

std::string union_tag(const Schema& branch) {
  return is_named(branch.type) ? branch.full_name() : std::string(name_of(branch.type));
}

std::string Schema::described() const {
  if (is_named(type)) return fmt::format("{} {}", name_of(type), full_name());
  if (type == Type::kArray)
    return fmt::format("array of {}", items->type == Type::kArray ? "arrays" : items->described());
  if (type == Type::kMap) return fmt::format("map of {}", items->type == Type::kMap ? "maps" : items->described());
  if (type != Type::kUnion) return std::string(name_of(type));
  std::string out = "union of ";
  constexpr std::size_t kShown = 8;
  for (std::size_t at = 0; at < std::min(branches.size(), kShown); ++at) {
    const Schema& branch = *branches[at];
    out += at == 0 ? "" : at + 1 == branches.size() ? " and " : ", ";
    out += union_tag(branch);
  }
  return branches.empty() ? "an empty union" : branches.size() > kShown ? out + " and more" : out;
}

const Json& Schema::property(std::string_view key) const {
  static const Json kAbsent;
  const Json::Member* found = find_by(properties, &Json::Member::name, key);
  return found == nullptr ? kAbsent : found->value;
}

std::int64_t Schema::integer_property(std::string_view key, std::int64_t default_value) const {
  return property(key).is_integer() ? property(key).as_integer() : default_value;
}

std::string_view logical_type(const Schema& schema) {
  const std::string_view name = schema.property("logicalType").as_string();
  if (name == "decimal") {
    const std::int64_t precision = schema.integer_property("precision", 0);
    const std::int64_t scale = schema.integer_property("scale", 0);
    if (precision <= 0 || scale < 0 || scale > precision) return {};
    if (schema.type == Type::kBytes) return name;
    // So many digits fit into that many bytes: log10(2^(8n-1) - 1).
    if (schema.type != Type::kFixed || schema.size <= 0) return {};
    return static_cast<double>(precision) <= (8.0 * static_cast<double>(schema.size) - 1) * 0.30102999566398 ? name
                                                                                                             : "";
  }
  if (name == "duration") return schema.type == Type::kFixed && schema.size == 12 ? name : "";
  if (name == "uuid")
    return schema.type == Type::kString || (schema.type == Type::kFixed && schema.size == 16) ? name : "";
  if (name == "date" || name == "time-millis") return schema.type == Type::kInt ? name : "";
  static constexpr std::array<std::string_view, 7> kLongs = {
      "time-micros",          "timestamp-millis",       "timestamp-micros",
      "timestamp-nanos",      "local-timestamp-millis", "local-timestamp-micros",
      "local-timestamp-nanos"};
  return schema.type == Type::kLong && std::ranges::find(kLongs, name) != kLongs.end() ? name : "";
}

namespace {

using Names = std::map<std::string, const Schema*, std::less<>>;

class TextWriter {
 public:
  TextWriter(Names known, bool sorts) : written_(std::move(known)), sorts_(sorts) {}

  Json write(const Schema& schema, const std::string& space) {
    if (is_named(schema.type)) {
      if (!written_.try_emplace(schema.full_name(), &schema).second) {
        // A named type may be called "string" if it has a namespace, and then needs its full name.
        return schema.space == space && !primitive_named(schema.name) ? schema.name : schema.full_name();
      }
      return write_named(schema, space);
    }
    if (schema.type == Type::kUnion) {
      return Json::array_of(schema.branches, [&](const Schema* branch) { return write(*branch, space); });
    }
    if (schema.items == nullptr && schema.properties.empty()) return name_of(schema.type);
    Json out = Json::object();
    out.add("type", name_of(schema.type));
    if (schema.items != nullptr) out.add(schema.type == Type::kArray ? "items" : "values", write(*schema.items, space));
    add_properties(out, schema.properties);
    return out;
  }

 private:
  Json write_named(const Schema& schema, const std::string& space) {
    Json out = Json::object();
    out.add("type", schema.is_error ? "error" : name_of(schema.type));
    out.add("name", schema.name);
    if (schema.space != space) out.add("namespace", schema.space);
    if (schema.doc) out.add("doc", *schema.doc);
    if (schema.type == Type::kRecord) {
      const auto field_json = [&](const Field& field) { return write_field(field, schema.space); };
      out.add("fields", Json::array_of(schema.fields, field_json));
    } else if (schema.type == Type::kEnum) {
      out.add("symbols", Json::array({schema.symbols.begin(), schema.symbols.end()}));
      if (schema.default_symbol) out.add("default", *schema.default_symbol);
    } else {
      out.add("size", schema.size);
    }
    add_properties(out, schema.properties);
    if (!schema.aliases.empty()) {
      Json aliases = Json::array();
      for (const std::string& alias : schema.aliases) {
        const auto dot = alias.rfind('.');
        const bool same = dot != std::string::npos && std::string_view(alias).substr(0, dot) == schema.space;
        aliases.add(same ? alias.substr(dot + 1) : alias);
      }
      out.add("aliases", std::move(aliases));
    }
    return out;
  }

  Json write_field(const Field& field, const std::string& space) {
    Json out = Json::object();
    out.add("name", field.name);
    out.add("type", write(*field.type, space));
    if (field.doc) out.add("doc", *field.doc);
    if (field.default_value) out.add("default", *field.default_value);
    if (!field.order.empty()) out.add("order", field.order);
    if (!field.aliases.empty()) out.add("aliases", Json::array({field.aliases.begin(), field.aliases.end()}));
    add_properties(out, field.properties);
    return out;
  }

  void add_properties(Json& to, std::vector<Json::Member> properties) const {
    if (sorts_) std::ranges::sort(properties, {}, &Json::Member::name);
    for (Json::Member& property : properties) {
      to.add(std::move(property.name), sorts_ ? sorted(property.value) : std::move(property.value));
    }
  }

  Names written_;
  bool sorts_;
};

}  // namespace

std::string Document::write(bool sorted, bool resolved) const {
  // A reference alone is the root itself, and then its name is all there is to write.
  return TextWriter(resolved ? Names{} : referenced_, sorted).write(*root_, "").dump();
}

}  // namespace dohle::registry::avro
