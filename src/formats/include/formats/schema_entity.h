// The parts of a schema that can have inline tags; see schema_tags.h.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace dohle::registry {

// A record or a field. Paths: "shop.Order.id" in Avro, "Order.id" in Protobuf, "object.id" in JSON Schema.
struct SchemaEntity {
  std::string path;
  bool is_field = false;
  friend bool operator==(const SchemaEntity&, const SchemaEntity&) = default;
};

struct EntityTags {
  SchemaEntity entity;
  std::vector<std::string> tags;
  friend bool operator==(const EntityTags&, const EntityTags&) = default;
};

// Called for every entity of a schema, tagged or not. It may change the tags.
using TagVisitor = std::function<void(const SchemaEntity& entity, std::vector<std::string>& tags)>;

}  // namespace dohle::registry
