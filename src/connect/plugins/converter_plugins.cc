#include <connect/plugins.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include <fmt/format.h>

#include "data/json_converter.h"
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

struct Known {
  std::string_view class_name;
  Result<std::unique_ptr<Converter>> (*make)(const PropertyMap& settings, bool is_key);
};
constexpr std::array kConverters{
    Known{"io.confluent.connect.avro.AvroConverter", make_avro_converter},
    Known{"io.confluent.connect.json.JsonSchemaConverter", make_json_schema_converter},
    Known{"io.confluent.connect.protobuf.ProtobufConverter", make_protobuf_converter},
    Known{"org.apache.kafka.connect.converters.BooleanConverter", number<Type::kBoolean, 1>},
    Known{"org.apache.kafka.connect.converters.ByteArrayConverter", plain<ByteArrayConverter>},
    Known{"org.apache.kafka.connect.converters.DoubleConverter", number<Type::kFloat64, 8>},
    Known{"org.apache.kafka.connect.converters.FloatConverter", number<Type::kFloat32, 4>},
    Known{"org.apache.kafka.connect.converters.IntegerConverter", number<Type::kInt32, 4>},
    Known{"org.apache.kafka.connect.converters.LongConverter", number<Type::kInt64, 8>},
    Known{"org.apache.kafka.connect.converters.ShortConverter", number<Type::kInt16, 2>},
    Known{"org.apache.kafka.connect.json.JsonConverter", make_json_converter},
    Known{"org.apache.kafka.connect.storage.StringConverter", plain<StringConverter>},
};

}  // namespace

Result<std::unique_ptr<Converter>> make_converter(std::string_view class_name, const PropertyMap& settings,
                                                  bool is_key) {
  const auto at = std::ranges::find_if(kConverters, [&](const Known& known) {
    return known.class_name == class_name || known.class_name.substr(known.class_name.rfind('.') + 1) == class_name;
  });
  if (at != kConverters.end()) return at->make(settings, is_key);
  auto java = JavaStage::open("converter", class_name, settings, is_key);
  if (java || java.error().code != Errc::kNotFound) return java;
  std::string names;
  for (const Known& known : kConverters) {
    names += (names.empty() ? "" : ", ") + std::string(known.class_name.substr(known.class_name.rfind('.') + 1));
  }
  return fail(Errc::kInvalidConfig, fmt::format("unknown converter {}; supported are {}. {}", class_name, names,
                                                java.error().message));
}

const std::vector<std::string_view>& converter_classes() {
  static const std::vector<std::string_view> kClasses = [] {
    std::vector<std::string_view> out;
    for (const Known& known : kConverters) out.push_back(known.class_name);
    return out;
  }();
  return kClasses;
}

}  // namespace dohle::connect
