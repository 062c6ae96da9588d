#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>
#include <formats/avro/schema.h>

#include "avro/defaults.h"

namespace dohle::registry::avro {
namespace {

// Longer ones are no names; and what works with names may copy them often.
constexpr std::size_t kMaxNameLength = 1000;

bool is_name(std::string_view text) {
  const auto letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  return !text.empty() && text.size() <= kMaxNameLength && letter(text.front()) &&
         std::ranges::all_of(text, [&](char c) { return letter(c) || (c >= '0' && c <= '9'); });
}

// What is neither one of these attributes stays with the schema as its property.
std::vector<Json::Member> other_members(const Json& json, std::initializer_list<std::string_view> known) {
  std::vector<Json::Member> out;
  for (const Json::Member& member : json.members()) {
    if (std::ranges::find(known, member.name) == known.end()) out.push_back(member);
  }
  return out;
}

// Of a name that is wrong, as much as one wants to see.
std::string_view shown(std::string_view text) { return text.substr(0, 100); }

std::optional<std::string> doc_of(const Json& json) {
  const Json* doc = json.find("doc");
  return doc != nullptr && doc->is_string() ? std::optional(doc->as_string()) : std::nullopt;
}

// Avro for Java accepts // and /* */ comments. They become spaces, so that errors report the original position.
std::string without_comments(std::string_view text) {
  std::string out(text);
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\' ? 1 : 0;
      continue;
    }
    if (text[at] != '/') continue;
    std::size_t end = at;
    if (text.substr(at, 2) == "//") {
      end = std::min(text.find_first_of("\r\n", at), text.size());
    } else if (text.substr(at, 2) == "/*") {
      end = text.find("*/", at + 2);
      if (end == std::string_view::npos) break;
      end += 2;
    }
    if (end == at) break;
    out.replace(at, end - at, end - at, ' ');
    at = end - 1;
  }
  return out;
}

}  // namespace

class Parser {
 public:
  explicit Parser(Document& out) : out_(out) {}

  Result<> read_root(const Json& json) {
    DOHLE_ASSIGN(out_.root_, read(json, ""));
    return {};
  }
  // Call between the references, which are stored already, and the schema itself.
  void end_references(bool checks_names) {
    out_.referenced_ = out_.names_;
    checks_names_ = checks_names;
  }

 private:
  // Errors also name this place until the result is destroyed.
  auto enter(std::string place) {
    places_.push_back(std::move(place));
    return absl::Cleanup([this] { places_.pop_back(); });
  }

  [[nodiscard]] std::unexpected<Error> refuse(std::string_view why) const {
    // The innermost two are enough to find it.
    std::string where;
    for (std::size_t at = places_.size(); at-- > (places_.size() > 2 ? places_.size() - 2 : 0);) {
      where += (where.empty() ? "" : " of ") + places_[at];
    }
    return fail(Errc::kMalformed, where.empty() ? std::string(why) : fmt::format("{}: {}", where, why));
  }

  [[nodiscard]] bool is_allowed(std::string_view name) const {
    return checks_names_ ? is_name(name) : !name.empty() && name.size() <= kMaxNameLength;
  }

  Schema& add(Type type) { return out_.schemas_.emplace_back(Schema{.type = type}); }

  Result<const Schema*> read(const Json& json, const std::string& space) {
    if (json.is_string()) return read_name(json.as_string(), space);
    if (json.is_array()) return read_union(json, space);
    if (!json.is_object())
      return refuse("a type must be a name, an object or a list, not " + json.dump().substr(0, 40));
    const Json* type = json.find("type");
    if (type == nullptr) return refuse("an object that describes a type needs the attribute \"type\"");
    if (!type->is_string()) return refuse("the attribute \"type\" of a schema must be a name");
    const std::string& name = type->as_string();
    if (const auto simple = primitive_named(name)) {
      Schema& schema = add(*simple);
      schema.properties = other_members(json, {"type"});
      return &schema;
    }
    if (name == "record" || name == "error") return read_record(json, space, name == "error");
    if (name == "enum") return read_enum(json, space);
    if (name == "fixed") return read_fixed(json, space);
    if (name == "array") return read_container(json, space, Type::kArray, "items");
    if (name == "map") return read_container(json, space, Type::kMap, "values");
    return read_name(name, space);
  }

  Result<const Schema*> read_name(const std::string& name, const std::string& space) {
    if (const auto simple = primitive_named(name)) {
      const Schema*& shared = primitives_[static_cast<std::size_t>(*simple)];
      if (shared == nullptr) shared = &add(*simple);
      return shared;
    }
    if (!name.contains('.') && !space.empty()) {
      if (const auto found = out_.names_.find(space + "." + name); found != out_.names_.end()) return found->second;
    }
    if (const auto found = out_.names_.find(name); found != out_.names_.end()) return found->second;
    return refuse(fmt::format("there is no type \"{}\"", shown(name)));
  }

  Result<const Schema*> read_union(const Json& json, const std::string& space) {
    Schema& schema = add(Type::kUnion);
    std::set<std::string> seen;
    for (const Json& item : json.items()) {
      DOHLE_ASSIGN(const Schema* branch, read(item, space));
      if (branch->type == Type::kUnion) return refuse("a union cannot be directly in another one");
      const std::string name = union_tag(*branch);
      if (!seen.insert(name).second) return refuse(fmt::format("{} is in the union twice", name));
      schema.branches.push_back(branch);
    }
    return &schema;
  }

  Result<const Schema*> read_container(const Json& json, const std::string& space, Type type, std::string_view inner) {
    const Json* items = json.find(inner);
    if (items == nullptr) return refuse(fmt::format("{} needs the attribute \"{}\"", avro::name_of(type), inner));
    Schema& schema = add(type);
    DOHLE_ASSIGN(schema.items, read(*items, space));
    schema.properties = other_members(json, {"type", inner});
    return &schema;
  }

  // Name, namespace, aliases and doc; the name is known from here on.
  Result<> read_naming(const Json& json, const std::string& space, Schema& schema) {
    const Json* name = json.find("name");
    if (name == nullptr || !name->is_string()) {
      return refuse(fmt::format("{} needs the attribute \"name\"", avro::name_of(schema.type)));
    }
    const std::string& text = name->as_string();
    if (const auto dot = text.rfind('.'); dot != std::string::npos) {
      schema.space = text.substr(0, dot);
      schema.name = text.substr(dot + 1);
    } else {
      schema.name = text;
      schema.space = json.text_of("namespace", space);
    }
    if (!is_allowed(schema.name)) {
      return refuse(
          fmt::format("\"{}\" is not a valid name: letters, digits and _ are allowed, and no digit first",
                      shown(text)));
    }
    if (schema.space.size() > kMaxNameLength) return refuse("its namespace is too long");
    if (schema.space.empty() && primitive_named(schema.name)) {
      return refuse(fmt::format("a named type cannot be called \"{}\"", text));
    }
    if (const Json* aliases = json.find("aliases"); aliases != nullptr) {
      if (!aliases->is_array()) return refuse("\"aliases\" must be a list of names");
      for (const Json& alias : aliases->items()) {
        if (!alias.is_string()) return refuse("\"aliases\" must be a list of names");
        const std::string& other = alias.as_string();
        schema.aliases.push_back(other.contains('.') || schema.space.empty() ? other : schema.space + "." + other);
      }
    }
    schema.doc = doc_of(json);
    if (!out_.names_.emplace(schema.full_name(), &schema).second) {
      return refuse(fmt::format("{} is defined twice", schema.full_name()));
    }
    return {};
  }

  Result<const Schema*> read_record(const Json& json, const std::string& space, bool is_error) {
    Schema& schema = add(Type::kRecord);
    schema.is_error = is_error;
    DOHLE_TRY(read_naming(json, space, schema));
    const auto place = enter("record " + schema.full_name());
    const Json* fields = json.find("fields");
    if (fields == nullptr || !fields->is_array()) return refuse("it needs the attribute \"fields\", a list");
    std::set<std::string> names;
    schema.fields.reserve(fields->items().size());
    for (const Json& item : fields->items()) {
      DOHLE_ASSIGN(Field field, read_field(item, schema.space));
      if (!names.insert(field.name).second) return refuse(fmt::format("the field \"{}\" is defined twice", field.name));
      schema.fields.push_back(std::move(field));
    }
    schema.properties = other_members(json, {"type", "name", "namespace", "doc", "fields", "aliases"});
    return &schema;
  }

  Result<Field> read_field(const Json& json, const std::string& space) {
    Field field;
    field.name = json.text_of("name");
    if (!is_allowed(field.name)) {
      return refuse(json.find("name") == nullptr ? "a field needs the attribute \"name\""
                                                 : fmt::format("\"{}\" is not a valid field name", shown(field.name)));
    }
    const auto place = enter("field " + field.name);
    const Json* type = json.find("type");
    if (type == nullptr) return refuse("it needs the attribute \"type\"");
    DOHLE_ASSIGN(field.type, read(*type, space));
    field.doc = doc_of(json);
    if (const Json* value = json.find("default"); value != nullptr) field.default_value = *value;
    // Avro for Java converts a default such as "1.5" to a number for these two types.
    if ((field.type->type == Type::kFloat || field.type->type == Type::kDouble) && field.default_value &&
        field.default_value->is_string()) {
      const Json number = parse_json(field.default_value->as_string()).value_or(Json());
      if (number.is_integer() || number.kind() == Json::Kind::kNumber) field.default_value = number;
    }
    if (const Json* order = json.find("order"); order != nullptr) {
      field.order = order->as_string();
      if (field.order != "ascending" && field.order != "descending" && field.order != "ignore") {
        return refuse("\"order\" must be ascending, descending or ignore");
      }
      if (field.order == "ascending") field.order.clear();
    }
    for (const Json& alias : json.member("aliases").items()) field.aliases.push_back(alias.as_string());
    field.properties = other_members(json, {"name", "type", "doc", "default", "order", "aliases"});
    return field;
  }

  Result<const Schema*> read_enum(const Json& json, const std::string& space) {
    Schema& schema = add(Type::kEnum);
    DOHLE_TRY(read_naming(json, space, schema));
    const auto place = enter("enum " + schema.full_name());
    const Json* symbols = json.find("symbols");
    if (symbols == nullptr || !symbols->is_array()) return refuse("it needs the attribute \"symbols\", a list");
    std::set<std::string> seen;
    for (const Json& symbol : symbols->items()) {
      if (!symbol.is_string() || !is_allowed(symbol.as_string())) {
        return refuse(fmt::format("{} is not a valid symbol: letters, digits and _ are allowed",
                                  symbol.dump().substr(0, 80)));
      }
      if (!seen.insert(symbol.as_string()).second) {
        return refuse(fmt::format("the symbol {} is defined twice", symbol.as_string()));
      }
      schema.symbols.push_back(symbol.as_string());
    }
    if (const Json* value = json.find("default"); value != nullptr) {
      if (!value->is_string() || !seen.contains(value->as_string())) {
        return refuse(fmt::format("its default {} is not one of its symbols", value->dump().substr(0, 80)));
      }
      schema.default_symbol = value->as_string();
    }
    schema.properties = other_members(json, {"type", "name", "namespace", "doc", "symbols", "default", "aliases"});
    return &schema;
  }

  Result<const Schema*> read_fixed(const Json& json, const std::string& space) {
    Schema& schema = add(Type::kFixed);
    DOHLE_TRY(read_naming(json, space, schema));
    const auto place = enter("fixed " + schema.full_name());
    const Json* size = json.find("size");
    if (size == nullptr || !size->is_integer() || size->as_integer() < 0) {
      return refuse("it needs the attribute \"size\", a number of bytes");
    }
    schema.size = size->as_integer();
    schema.properties = other_members(json, {"type", "name", "namespace", "doc", "size", "aliases"});
    return &schema;
  }

  Document& out_;
  bool checks_names_ = false;
  std::array<const Schema*, std::to_underlying(Type::kString) + 1> primitives_{};
  std::vector<std::string> places_;
};

Result<std::shared_ptr<const Document>> parse(std::string_view text, std::span<const std::string> references,
                                              bool check_defaults, bool check_names) {
  auto document = std::make_shared<Document>();
  Parser parser(*document);
  for (const std::string& reference : references) {
    DOHLE_ASSIGN(const Json json, parse_json(without_comments(reference)));
    if (auto read = parser.read_root(json); !read) {
      return fail(Errc::kMalformed, "a referenced schema: " + read.error().message);
    }
  }
  parser.end_references(check_names);
  DOHLE_ASSIGN(const Json json, parse_json(without_comments(text)));
  DOHLE_TRY(parser.read_root(json));
  if (check_defaults) DOHLE_TRY(avro::check_defaults(document->root()));
  return document;
}

}  // namespace dohle::registry::avro
