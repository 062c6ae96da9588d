#include "data/json_converter.h"

#include <algorithm>
#include <deque>

#include <base/json_scanner.h>
#include <connect/json_text.h>

#include "data/converter_rows.h"
#include "data/json_payload.h"
#include "data/record_budget.h"

namespace dohle::connect {
namespace {

// Where the payload begins in a message that has its schema first and no space between; 0 for any other.
std::size_t payload_of(std::string_view message) {
  constexpr std::string_view kSchema = "{\"schema\":";
  constexpr std::string_view kPayload = ",\"payload\":";
  if (!message.starts_with("{\"schema\":{")) return 0;
  const std::size_t end = kSchema.size() + JsonScanner(message.substr(kSchema.size())).take_value().size();
  return message.substr(end).starts_with(kPayload) ? end + kPayload.size() : 0;
}

class JsonConverter final : public Converter {
 public:
  struct Config {
    bool schemas = true;
    std::size_t cached_schemas = 1000;
    SchemaRef schema;  // of all messages that are read; null: each has its own
    JsonDataOptions data;
  };
  explicit JsonConverter(Config config) : config_(std::move(config)) {}

  Result<std::optional<std::string>> from_connect(const SchemaAndValue& data, std::string_view /*topic*/) override {
    if (!data.schema && data.value.is_null()) return std::nullopt;
    std::string out;
    if (config_.schemas) {
      out = "{\"schema\":";
      DOHLE_TRY(append_known_schema(out, data.schema));
      out += ",\"payload\":";
    }
    DOHLE_TRY(append_data(out, data.schema.get(), data.value, config_.data));
    if (config_.schemas) out += '}';
    return out;
  }

  Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes, std::string_view /*topic*/) override {
    if (!bytes || (bytes->empty() && !config_.schemas)) return SchemaAndValue();
    if (const auto* start = known_start(*bytes)) {
      const auto payload = bytes->substr(start->first.size(), bytes->size() - start->first.size() - 1);
      if (auto value = read_payload(*start->second, payload, config_.data)) {
        return SchemaAndValue{start->second, std::move(*value)};
      }
      if (auto json = parse_json(payload, Fractions::kExact)) return typed(start->second, std::move(*json));
    }
    DOHLE_ASSIGN(Value json, parse_json(*bytes, Fractions::kExact));
    if (!config_.schemas) return typed(nullptr, std::move(json));
    if (config_.schema) return typed(config_.schema, std::move(json));
    auto* envelope = json.as<Value::Map>();
    const Value* schema = json.find("schema");
    if (envelope == nullptr || envelope->size() != 2 || schema == nullptr || json.find("payload") == nullptr) {
      return fail(
          Errc::kMalformed,
          "a message has no \"schema\" and \"payload\", or more than these: for plain JSON set schemas.enable=false");
    }
    DOHLE_ASSIGN(SchemaRef known, known_schema(*schema));
    if (const std::size_t start = payload_of(*bytes); start > 0) {
      keep(starts_, std::pair(std::string(bytes->substr(0, start)), known));
    }
    Value& payload = schema == &envelope->front().value ? envelope->back().value : envelope->front().value;
    return typed(std::move(known), std::move(payload));
  }

 private:
  [[nodiscard]] Result<SchemaAndValue> typed(SchemaRef schema, Value&& json) const {
    DOHLE_ASSIGN(Value value, read_data(schema.get(), std::move(json), config_.data));
    return SchemaAndValue{std::move(schema), std::move(value)};
  }

  Result<> append_known_schema(std::string& to, const SchemaRef& schema) {
    if (!schema) {
      to += "null";
      return {};
    }
    const auto at = std::ranges::find(written_, schema, &std::pair<SchemaRef, std::string>::first);
    if (at != written_.end()) {
      to += at->second;
      return {};
    }
    std::string text;
    DOHLE_TRY(append_schema(text, *schema, config_.data));
    to += text;
    keep(written_, std::pair(schema, std::move(text)));
    return {};
  }
  // Records of one schema share it, so that a sink can tell by a pointer that nothing has changed.
  Result<SchemaRef> known_schema(const Value& json) {
    const auto at = std::ranges::find(read_, json, &std::pair<Value, SchemaRef>::first);
    if (at != read_.end()) return at->second;
    DOHLE_ASSIGN(SchemaRef schema, read_schema(json, config_.data));
    if (schema) DOHLE_TRY(RecordBudget::charge_schema(*schema));
    keep(read_, std::pair(json, schema));
    return schema;
  }
  // What a message begins with up to its payload, if one began so before: the schema is longer than most payloads.
  [[nodiscard]] const std::pair<std::string, SchemaRef>* known_start(std::string_view message) const {
    if (!message.ends_with('}')) return nullptr;
    const auto at = std::ranges::find_if(starts_, [&](const auto& start) { return message.starts_with(start.first); });
    return at == starts_.end() ? nullptr : &*at;
  }
  template <typename T>
  void keep(std::deque<T>& cache, T entry) {
    if (config_.cached_schemas == 0) return;
    if (cache.size() >= config_.cached_schemas) cache.pop_back();
    cache.push_front(std::move(entry));
  }

  Config config_;
  std::deque<std::pair<SchemaRef, std::string>> written_;
  std::deque<std::pair<Value, SchemaRef>> read_;
  std::deque<std::pair<std::string, SchemaRef>> starts_;
};

}  // namespace

Result<std::unique_ptr<Converter>> make_json_converter(const PropertyMap& settings, bool /*is_key*/) {
  JsonConverter::Config config;
  std::string decimals = "BASE64";
  auto cached = static_cast<std::int64_t>(config.cached_schemas);
  bool replaces_nulls = false;
  const ConfigKeys keys{config_key("schemas.enable", config.schemas),
                        config_key("replace.null.with.default", replaces_nulls),
                        decimal_format_key(decimals), converter_number_key("schemas.cache.size", cached)};
  DOHLE_TRY(read_keys(settings, keys, kUntrimmed));
  config.data.replace_null_with_default =
      settings.contains("replace.null.with.default") ? std::optional(replaces_nulls) : std::nullopt;
  config.data.numeric_decimals = decimals == "NUMERIC";
  config.cached_schemas = static_cast<std::size_t>(std::max<std::int64_t>(cached, 0));
  if (const auto at = settings.find("schema.content"); at != settings.end() && !at->second.empty()) {
    auto json = parse_json(at->second, Fractions::kExact);
    auto schema = json ? read_schema(*json, config.data) : Result<SchemaRef>(std::unexpected(json.error()));
    if (!schema) return fail(Errc::kInvalidConfig, "schema.content: " + schema.error().message);
    config.schema = std::move(*schema);
  }
  return std::make_unique<JsonConverter>(std::move(config));
}

}  // namespace dohle::connect
