// Debezium's ByLogicalTableRouter: sends the changes of several tables to one topic, and keeps their keys apart.
#include <map>
#include <memory>
#include <utility>

#include <base/java_regex.h>

#include "connectors/debezium/capture_filter.h"
#include "connectors/debezium/transforms/debezium_transforms.h"
#include "transforms/fields.h"

namespace dohle::connect {
namespace {

const ConfigKeys& table_router_keys() {
  static const ConfigKeys kKeys{
      {.name = "topic.regex", .about = "Matches the whole name of each topic that is rerouted."},
      {.name = "topic.replacement", .about = "The new topic; $1 stands for the first group."},
      {.name = "key.enforce.uniqueness",
       .type = KeyType::kBoolean,
       .otherwise = "true",
       .about = "Whether the key gets a field that names the original topic."},
      {.name = "key.field.name", .otherwise = "__dbz__physicalTableIdentifier", .about = "The name of that field."},
      {.name = "key.field.regex", .otherwise = "", .about = "Matches the original topic, to shorten the field."},
      {.name = "key.field.replacement", .otherwise = "", .about = "The value of the field where that matches."},
      debezium::name_adjustment_key("schema.name.adjustment.mode", "Whether schema names are made valid for Avro."),
  };
  return kKeys;
}

class ByLogicalTableRouter final : public Transform {
 public:
  ByLogicalTableRouter(Config config, JavaRegex topics, std::optional<JavaRegex> identifiers)
      : config_(std::move(config)),
        topics_(std::move(topics)),
        identifiers_(std::move(identifiers)),
        adds_identifier_(config_.flag("key.enforce.uniqueness")) {}

  Result<std::optional<Record>> apply(Record record) override {
    DOHLE_ASSIGN(Route* const route, route_of(record.topic));
    if (route->topic.empty()) return record;
    record.topic = route->topic;
    if (!record.key.value.is_null()) DOHLE_TRY(change_key(*route, record.key));
    const SchemaRef& schema = record.value.schema;
    if (record.value.value.is_null() || !schema || !schema->name.value_or("").ends_with(".Envelope")) return record;
    DOHLE_ASSIGN(record.value.schema,
                 route->envelopes.get(schema, [&](const Schema& from) { return renamed_envelope(*route, from); }));
    return record;
  }

 private:
  struct Route {
    std::string topic;  // empty: the record stays as it is
    std::string schema_prefix;
    std::string identifier;
    SchemaCache keys;
    SchemaCache envelopes;
  };

  Result<Route*> route_of(const std::string& topic) {
    if (const auto known = routes_.find(topic); known != routes_.end()) return &known->second;
    constexpr std::size_t kMaxRoutes = 10'000;
    if (routes_.size() >= kMaxRoutes) routes_.clear();
    Route route;
    DOHLE_ASSIGN(const auto routed, topics_.replace_if_matches(topic, config_.text("topic.replacement")));
    route.topic = routed.value_or("");
    route.schema_prefix =
        debezium::adjusted(route.topic, debezium::name_adjustment(config_.text("schema.name.adjustment.mode")), true);
    route.identifier = topic;
    if (identifiers_) {
      DOHLE_ASSIGN(const auto shortened,
                   identifiers_->replace_if_matches(topic, config_.text("key.field.replacement")));
      route.identifier = shortened.value_or(topic);
    }
    return &(routes_[topic] = std::move(route));
  }

  Result<> change_key(Route& route, SchemaAndValue& key) const {
    auto* fields = key.value.as<Value::Struct>();
    if (fields == nullptr || !key.schema) return fail(Errc::kMalformed, "the key is not a struct with a schema");
    const auto renamed = [&](const Schema& from) -> Result<Schema> {
      Schema out = from;
      out.name = route.schema_prefix + ".Key";
      if (adds_identifier_) DOHLE_TRY(add_field(out, config_.text("key.field.name"), schema_of(Type::kString)));
      return out;
    };
    DOHLE_ASSIGN(key.schema, route.keys.get(key.schema, renamed));
    if (adds_identifier_) fields->fields.emplace_back(route.identifier);
    return {};
  }

  static Result<Schema> renamed_envelope(const Route& route, const Schema& from) {
    Schema out = from;
    out.name = route.schema_prefix + ".Envelope";
    for (Field& field : out.fields) {
      if (field.name != "before" && field.name != "after") continue;
      Schema row = *field.schema;
      row.name = route.schema_prefix + ".Value";
      field.schema = std::make_shared<const Schema>(std::move(row));
    }
    return out;
  }

  Config config_;
  JavaRegex topics_;
  std::optional<JavaRegex> identifiers_;
  bool adds_identifier_;
  std::map<std::string, Route> routes_;  // by the original topic
};

Result<std::unique_ptr<Transform>> make_table_router(const Config& config) {
  auto topics = JavaRegex::compile(config.text("topic.regex"));
  if (!topics) return fail(Errc::kInvalidConfig, "topic.regex: " + topics.error().message);
  std::optional<JavaRegex> identifiers;
  if (!config.text("key.field.regex").empty()) {
    auto compiled = JavaRegex::compile(config.text("key.field.regex"));
    if (!compiled) return fail(Errc::kInvalidConfig, "key.field.regex: " + compiled.error().message);
    if (config.text("key.field.replacement").empty()) {
      return fail(Errc::kInvalidConfig, "key.field.regex needs key.field.replacement");
    }
    identifiers = std::move(*compiled);
  }
  return std::make_unique<ByLogicalTableRouter>(config, std::move(*topics), std::move(identifiers));
}

}  // namespace

TransformPlugin by_logical_table_router() {
  return {.class_name = "io.debezium.transforms.ByLogicalTableRouter",
          .keys = table_router_keys,
          .make = make_table_router};
}

}  // namespace dohle::connect
