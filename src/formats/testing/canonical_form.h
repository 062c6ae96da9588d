// Avro's Parsing Canonical Form, by which tests compare a parsed schema with that of another implementation.
#pragma once

#include <set>
#include <string>

#include <formats/avro/schema.h>

namespace dohle::registry::avro {

class CanonicalWriter {
 public:
  Json write(const Schema& schema) {
    if (schema.type == Type::kUnion) {
      Json out = Json::array();
      for (const Schema* branch : schema.branches) out.add(write(*branch));
      return out;
    }
    if (is_named(schema.type)) return write_named(schema);
    if (schema.items == nullptr) return name_of(schema.type);
    Json out = Json::object();
    out.add("type", name_of(schema.type));
    out.add(schema.type == Type::kArray ? "items" : "values", write(*schema.items));
    return out;
  }

 private:
  Json write_named(const Schema& schema) {
    if (!written_.insert(schema.full_name()).second) return schema.full_name();
    Json out = Json::object();
    out.add("name", schema.full_name());
    out.add("type", schema.is_error ? "error" : name_of(schema.type));
    if (schema.type == Type::kRecord) {
      Json fields = Json::array();
      for (const Field& field : schema.fields) {
        fields.add(Json::object().add("name", field.name).add("type", write(*field.type)));
      }
      out.add("fields", std::move(fields));
    } else if (schema.type == Type::kEnum) {
      Json symbols = Json::array();
      for (const std::string& symbol : schema.symbols) symbols.add(symbol);
      out.add("symbols", std::move(symbols));
    } else {
      out.add("size", schema.size);
    }
    return out;
  }

  std::set<std::string> written_;  // full names
};

[[nodiscard]] inline std::string canonical_form(const Document& document) {
  return CanonicalWriter().write(document.root()).dump();
}

}  // namespace dohle::registry::avro
