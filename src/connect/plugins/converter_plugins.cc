#include "plugins/converter_plugins.h"

#include <algorithm>
#include <array>
#include <bit>
#include <iterator>

#include <fmt/ranges.h>

#include <base/collections.h>
#include <base/property_lists.h>

#include "data/converter_rows.h"
#include "data/json_converter.h"
#include "data/text_values.h"
#include "java/java_stage.h"
#include "schema_registry/converters.h"

namespace dohle::connect {
namespace {

class StringConverter final : public Converter {
 public:
  Result<std::optional<std::string>> from_connect(const SchemaAndValue& data, std::string_view /*topic*/) override {
    if (data.value.is_null()) return std::nullopt;
    return to_text(data);
  }
  Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes, std::string_view /*topic*/) override {
    return SchemaAndValue{schema_, bytes ? Value(*bytes) : Value()};
  }

 private:
  SchemaRef schema_ = schema_of(Type::kString, true);
};

class SimpleHeaderConverter final : public Converter {
 public:
  Result<std::optional<std::string>> from_connect(const SchemaAndValue& data, std::string_view /*topic*/) override {
    if (data.value.is_null()) return std::nullopt;
    return text_value(data);
  }
  Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes, std::string_view /*topic*/) override {
    return bytes ? parse_text_value(*bytes) : SchemaAndValue{};
  }
};

class ByteArrayConverter final : public Converter {
 public:
  Result<std::optional<std::string>> from_connect(const SchemaAndValue& data, std::string_view /*topic*/) override {
    if (data.schema && data.schema->type != Type::kBytes) {
      return fail(Errc::kMalformed,
                  fmt::format("ByteArrayConverter accepts BYTES, not {}", to_string(data.schema->type)));
    }
    if (data.value.is_null()) return std::nullopt;
    const auto* octets = data.value.as<Value::Octets>();
    if (octets == nullptr) return fail(Errc::kMalformed, "ByteArrayConverter accepts only bytes");
    return octets->bytes;
  }
  [[nodiscard]] const std::string* serialized(const SchemaAndValue& data) const override {
    const auto* octets = data.value.as<Value::Octets>();
    return octets == nullptr || (data.schema && data.schema->type != Type::kBytes) ? nullptr : &octets->bytes;
  }
  Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes, std::string_view /*topic*/) override {
    return SchemaAndValue{schema_, bytes ? Value(Value::Octets{std::string(*bytes)}) : Value()};
  }

 private:
  SchemaRef schema_ = schema_of(Type::kBytes, true);
};

// A number of `size` bytes, the highest first; a truth is one byte.
class NumberConverter final : public Converter {
 public:
  NumberConverter(Type type, std::size_t size) : type_(type), size_(size), schema_(schema_of(type, true)) {}

  Result<std::optional<std::string>> from_connect(const SchemaAndValue& data, std::string_view /*topic*/) override {
    if (data.value.is_null()) return std::nullopt;
    std::uint64_t bits = 0;
    if (const auto* integer = data.value.as<std::int64_t>(); integer != nullptr && is_integer()) {
      const std::int64_t limit = size_ == sizeof(bits) ? INT64_MAX : (std::int64_t{1} << (8 * size_ - 1)) - 1;
      if (*integer > limit || *integer < -limit - 1) return wrong();
      bits = static_cast<std::uint64_t>(*integer);
    } else if (const auto* number = data.value.as<double>(); number != nullptr && type_ == Type::kFloat64) {
      bits = std::bit_cast<std::uint64_t>(*number);
    } else if (number != nullptr && type_ == Type::kFloat32) {
      bits = std::bit_cast<std::uint32_t>(static_cast<float>(*number));
    } else if (const auto* truth = data.value.as<bool>(); truth != nullptr && type_ == Type::kBoolean) {
      bits = *truth ? 1 : 0;
    } else {
      return wrong();
    }
    std::string out;
    for (std::size_t i = size_; i > 0; --i) out += static_cast<char>(bits >> (8 * (i - 1)));
    return out;
  }

  Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes, std::string_view /*topic*/) override {
    if (!bytes) return SchemaAndValue{schema_, {}};
    if (bytes->size() != size_) {
      return fail(Errc::kMalformed,
                  fmt::format("a record has {} bytes where {} has {}", bytes->size(), to_string(type_), size_));
    }
    std::uint64_t bits = 0;
    for (const char byte : *bytes) bits = (bits << 8U) | static_cast<std::uint8_t>(byte);
    return SchemaAndValue{schema_, value_of(bits)};
  }

 private:
  [[nodiscard]] bool is_integer() const { return type_ <= Type::kInt64; }
  [[nodiscard]] std::unexpected<Error> wrong() const {
    return fail(Errc::kMalformed, fmt::format("a value is not a valid {}", to_string(type_)));
  }
  [[nodiscard]] Value value_of(std::uint64_t bits) const {
    if (type_ == Type::kBoolean) return bits != 0;
    if (type_ == Type::kFloat64) return std::bit_cast<double>(bits);
    if (type_ == Type::kFloat32) return double{std::bit_cast<float>(static_cast<std::uint32_t>(bits))};
    const std::size_t unused = 64 - 8 * size_;
    return static_cast<std::int64_t>(bits << unused) >> unused;
  }

  Type type_;
  std::size_t size_;
  SchemaRef schema_;
};

template <typename T>
Result<std::unique_ptr<Converter>> plain(const PropertyMap& /*settings*/, bool /*is_key*/) {
  return std::make_unique<T>();
}
template <Type kType, std::size_t kSize>
Result<std::unique_ptr<Converter>> number(const PropertyMap& /*settings*/, bool /*is_key*/) {
  return std::make_unique<NumberConverter>(kType, kSize);
}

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

ConfigKeys json_keys() {
  return {
      converter_type(),
      flag("schemas.enable", "true", "Whether each record has its schema beside its value."),
      {.name = "schemas.cache.size", .type = kInt, .otherwise = "1000", .about = "How many schemas are cached."},
      {.name = "schema.content", .otherwise = "", .about = "The schema of records that have none with them."},
      decimal_format_key(),
      flag("replace.null.with.default", "false", "Whether a field's default replaces null."),
  };
}

// The settings that all Schema Registry converters share, and those of one converter.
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
      flag("ignore.default.for.nullables", "true", "Whether null stays null where there is a default."),
  };
  std::ranges::move(own, std::back_inserter(out));
  return out;
}

ConfigKeys avro_keys() {
  return registry_keys({
      flag("enhanced.avro.schema.support", "false", "Whether enums stay enums."),
      flag("scrub.invalid.names", "false", "Whether names that Avro does not allow are changed."),
      flag("connect.meta.data", "true", "Whether schemas keep Connect metadata that Avro cannot express."),
      flag("allow.optional.map.keys", "false", "Whether keys of maps may be null."),
  });
}

ConfigKeys json_schema_keys() {
  return registry_keys({
      decimal_format_key(),
      flag("json.fail.invalid.schema", "false", "Whether each value is validated against its schema."),
      flag("object.additional.properties", "true", "Whether schemas allow more properties than they name."),
      flag("use.optional.for.nonrequired", "false", "Whether a property that is not required is optional."),
  });
}

ConfigKeys plain_converter_keys() { return {converter_type()}; }

struct Known {
  std::string_view class_name;
  Result<std::unique_ptr<Converter>> (*make)(const PropertyMap& settings, bool is_key);
  ConfigKeys (*keys)() = plain_converter_keys;
};
constexpr std::array kConverters{
    Known{"io.confluent.connect.avro.AvroConverter", make_avro_converter, avro_keys},
    Known{"io.confluent.connect.json.JsonSchemaConverter", make_json_schema_converter, json_schema_keys},
    Known{"io.confluent.connect.protobuf.ProtobufConverter", make_protobuf_converter},
    Known{"org.apache.kafka.connect.converters.BooleanConverter", number<Type::kBoolean, 1>},
    Known{"org.apache.kafka.connect.converters.ByteArrayConverter", plain<ByteArrayConverter>},
    Known{"org.apache.kafka.connect.converters.DoubleConverter", number<Type::kFloat64, 8>},
    Known{"org.apache.kafka.connect.converters.FloatConverter", number<Type::kFloat32, 4>},
    Known{"org.apache.kafka.connect.converters.IntegerConverter", number<Type::kInt32, 4>},
    Known{"org.apache.kafka.connect.converters.LongConverter", number<Type::kInt64, 8>},
    Known{"org.apache.kafka.connect.converters.ShortConverter", number<Type::kInt16, 2>},
    Known{"org.apache.kafka.connect.json.JsonConverter", make_json_converter, json_keys},
    Known{"org.apache.kafka.connect.storage.StringConverter", plain<StringConverter>},
};

bool is_simple_header_converter(std::string_view name) {
  return name == kSimpleHeaderConverter || name == "SimpleHeaderConverter";
}

}  // namespace

Result<std::unique_ptr<Converter>> make_converter(std::string_view class_name, const PropertyMap& settings,
                                                  bool is_key) {
  if (const Known* known = find_class(kConverters, class_name)) {
    auto made = known->make(settings, is_key);
    if (made) return made;
    return JavaStage::open_fallback(made.error(), "converter", known->class_name, settings, is_key);
  }
  auto java = JavaStage::open("converter", class_name, settings, is_key);
  if (java || java.error().code != Errc::kNotFound) return java;
  const auto names = fmt::format("{}", fmt::join(to_vector(converter_classes(), simple_name), ", "));
  return fail(Errc::kInvalidConfig, fmt::format("unknown converter {}; supported are {}. {}", class_name, names,
                                                java.error().message));
}

std::vector<std::string_view> converter_classes() { return to_vector(kConverters, &Known::class_name); }

Result<std::unique_ptr<Converter>> make_header_converter(std::string_view class_name, const PropertyMap& settings) {
  if (is_simple_header_converter(class_name)) return std::make_unique<SimpleHeaderConverter>();
  if (find_class(kConverters, class_name) == nullptr) {
    auto java = JavaStage::open("header_converter", class_name, settings);
    if (java || java.error().code != Errc::kNotFound) return java;
  }
  return make_converter(class_name, settings);
}

Result<std::unique_ptr<Converter>> make_converter_for(const std::string& key, std::string_view class_name,
                                                      const PropertyMap& config) {
  const PropertyMap settings = settings_under(config, key + ".");
  auto out = key == "header.converter" ? make_header_converter(class_name, settings)
                                       : make_converter(class_name, settings, key == "key.converter");
  if (!out) out.error().message = key + ": " + out.error().message;
  return out;
}

PropertyMap with_default_registry(PropertyMap config, const PropertyMap& worker) {
  const std::string_view url = setting_text(worker, "default.schema.registry.url");
  if (url.empty()) return config;
  for (const std::string key : {"key.converter", "value.converter"}) {
    const Known* known = find_class(kConverters, setting_text(config, key));
    if (known == nullptr || !known->class_name.starts_with("io.confluent.")) continue;
    config.emplace(key + ".schema.registry.url", url);
  }
  return config;
}

std::optional<ConfigKeys> converter_keys(std::string_view class_name) {
  if (const Known* known = find_class(kConverters, class_name)) return known->keys();
  return is_simple_header_converter(class_name) ? std::optional(plain_converter_keys()) : std::nullopt;
}

}  // namespace dohle::connect
