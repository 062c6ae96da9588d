#include "plugins/header_converter.h"

#include <connect/plugins.h>

#include "data/text_values.h"
#include "java/java_stage.h"
#include "plugins/converter_keys.h"

namespace dohle::connect {
namespace {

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

}  // namespace

Result<std::unique_ptr<Converter>> make_header_converter(std::string_view class_name, const PropertyMap& settings) {
  const std::string_view last = kSimpleHeaderConverter.substr(kSimpleHeaderConverter.rfind('.') + 1);
  if (class_name == kSimpleHeaderConverter || class_name == last) return std::make_unique<SimpleHeaderConverter>();
  if (converter_keys(class_name) == nullptr) {
    auto java = JavaStage::open("header_converter", class_name, settings);
    if (java || java.error().code != Errc::kNotFound) return java;
  }
  return make_converter(class_name, settings);
}

}  // namespace dohle::connect
