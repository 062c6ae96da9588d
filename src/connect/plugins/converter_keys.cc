#include "plugins/converter_keys.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <connect/plugins.h>

#include "data/converter_rows.h"
#include "plugins/header_converter.h"

namespace dohle::connect {
namespace {

using enum KeyType;

ConfigKey flag(std::string_view name, std::string_view otherwise, std::string_view about) {
  return {.name = name, .type = kBoolean, .otherwise = otherwise, .about = about};
}

// Which the worker knows by itself.
ConfigKey converter_type() {
  return {.name = "converter.type",
          .otherwise = "",
          .about = "What the converter is used for; the worker sets this.",
          .allowed = {"key", "value", "header"}};
}

const ConfigKeys& json_keys() {
  static const ConfigKeys kKeys{
      converter_type(),
      flag("schemas.enable", "true", "Whether each record has its schema beside its value."),
      {.name = "schemas.cache.size", .type = kInt, .otherwise = "1000", .about = "How many schemas are cached."},
      {.name = "schema.content", .otherwise = "", .about = "The schema of records that have none with them."},
      decimal_format_key(),
      flag("replace.null.with.default", "true", "Whether a field's default replaces null."),
  };
  return kKeys;
}

// What the converters with a Schema Registry have in common, and their own.
ConfigKeys registry_keys(ConfigKeys own) {
  constexpr std::string_view kByTopic = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
  ConfigKeys out{
      {.name = "schema.registry.url", .type = kList, .about = "http://host:port, or a comma-separated list."},
      flag("auto.register.schemas", "true", "Whether missing schemas are registered."),
      flag("use.latest.version", "false", "Whether records are written with the latest schema."),
      {.name = "use.schema.id", .type = kInt, .otherwise = "-1", .about = "Records are written with this schema."},
      flag("latest.compatibility.strict", "true", "Whether the latest schema must be compatible with a record's."),
      flag("id.compatibility.strict", "true", "The same for the schema that use.schema.id names."),
      flag("normalize.schemas", "false", "Whether schemas are normalized, so that insignificant ordering is ignored."),
      {.name = "key.subject.name.strategy", .type = kClass, .otherwise = kByTopic, .about = "Subjects of keys."},
      {.name = "value.subject.name.strategy", .type = kClass, .otherwise = kByTopic, .about = "Subjects of values."},
      {.name = "basic.auth.credentials.source", .otherwise = "", .about = "USER_INFO for a registry with a login."},
      {.name = "basic.auth.user.info", .type = kPassword, .otherwise = "", .about = "user:password"},
      flag("flatten.singleton.unions", "true", "Whether a union of one type is that type."),
      flag("ignore.default.for.nullables", "false", "Whether null stays null where there is a default."),
  };
  std::ranges::move(own, std::back_inserter(out));
  return out;
}

const ConfigKeys& avro_keys() {
  static const ConfigKeys kKeys = registry_keys({
      flag("enhanced.avro.schema.support", "false", "Whether enums stay enums."),
      flag("scrub.invalid.names", "false", "Whether names that Avro does not allow are changed."),
      flag("connect.meta.data", "true", "Whether schemas keep Connect metadata that Avro cannot express."),
      flag("allow.optional.map.keys", "false", "Whether keys of maps may be null."),
  });
  return kKeys;
}

const ConfigKeys& json_schema_keys() {
  static const ConfigKeys kKeys = registry_keys({
      decimal_format_key(),
      flag("json.fail.invalid.schema", "false", "Whether each value is validated against its schema."),
      flag("object.additional.properties", "true", "Whether schemas allow more properties than they name."),
      flag("use.optional.for.nonrequired", "false", "Whether a property that is not required is optional."),
  });
  return kKeys;
}

}  // namespace

const ConfigKeys* converter_keys(std::string_view class_name) {
  static const ConfigKeys kNone{converter_type()};
  const auto is_meant = [&](std::string_view known) {
    return known == class_name || known.substr(known.rfind('.') + 1) == class_name;
  };
  if (!is_meant(kSimpleHeaderConverter) && std::ranges::none_of(converter_classes(), is_meant)) return nullptr;
  if (class_name.ends_with("JsonSchemaConverter")) return &json_schema_keys();
  if (class_name.ends_with("AvroConverter")) return &avro_keys();
  return class_name.ends_with("JsonConverter") ? &json_keys() : &kNone;
}

}  // namespace dohle::connect
