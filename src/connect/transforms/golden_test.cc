// What Kafka's own transforms made of records, made again: the same, or refused where those refuse it.
#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/converter.h>
#include <connect/json_text.h>
#include <connect/plugins.h>

#include "plugins/converter_plugins.h"
#include "plugins/transform_chain.h"

namespace dohle::connect {
namespace {

std::vector<Value> lines(const std::string& name) {
  std::vector<Value> out;
  std::ifstream file("tests/golden/connect/" + name);
  for (std::string line; std::getline(file, line);) out.push_back(*parse_json(line));
  return out;
}

Converter& converter() {
  static const auto kConverter = *make_converter("JsonConverter", {{"replace.null.with.default", "true"}});
  return *kConverter;
}

std::optional<std::string_view> text_at(const Value& json, std::string_view key) {
  const auto* text = json.find(key)->as<std::string>();
  return text == nullptr ? std::nullopt : std::optional<std::string_view>(*text);
}

template <typename T>
std::optional<T> number_at(const Value& json, std::string_view key) {
  const auto* number = json.find(key)->as<std::int64_t>();
  return number == nullptr ? std::nullopt : std::optional(static_cast<T>(*number));
}

Record record_of(const Value& json) {
  Record out{.topic = std::string(*text_at(json, "topic")),
             .partition = number_at<std::int32_t>(json, "partition"),
             .timestamp_ms = number_at<std::int64_t>(json, "timestamp"),
             .key = *converter().to_connect(text_at(json, "key")),
             .value = *converter().to_connect(text_at(json, "value")),
             .offset = number_at<std::int64_t>(json, "offset")};
  for (const Value& header : *json.find("headers")->as<Value::List>()) {
    const auto& pair = *header.as<Value::List>();
    const auto* text = pair[1].as<std::string>();
    out.headers.push_back(
        {*pair[0].as<std::string>(),
         *converter().to_connect(text == nullptr ? std::nullopt : std::optional<std::string_view>(*text))});
  }
  return out;
}

// Without a schema the order of entries says nothing.
Value ordered(Value value) {
  if (auto* map = value.as<Value::Map>()) {
    for (Value::Entry& entry : *map) entry.value = ordered(std::move(entry.value));
    std::ranges::sort(*map, {}, [](const Value::Entry& entry) { return *entry.key.as<std::string>(); });
  }
  return value;
}

Result<Value> written(SchemaAndValue data) {
  if (!data.schema) data.value = ordered(std::move(data.value));
  DOHLE_ASSIGN(std::optional<std::string> text, converter().from_connect(data));
  return text ? Value(*std::move(text)) : Value();
}

Result<std::string> text_of(const Record& record) {
  DOHLE_ASSIGN(Value key, written(record.key));
  DOHLE_ASSIGN(Value value, written(record.value));
  Value::List headers;
  for (const Header& header : record.headers) {
    DOHLE_ASSIGN(Value of, written(header.value));
    headers.emplace_back(Value::List{header.name, std::move(of)});
  }
  const auto number = [](const auto& given) { return given ? Value(*given) : Value(); };
  return to_json(object({{"topic", record.topic},
                         {"partition", number(record.partition)},
                         {"timestamp", number(record.timestamp_ms)},
                         {"offset", number(record.offset)},
                         {"key", std::move(key)},
                         {"value", std::move(value)},
                         {"headers", std::move(headers)}}));
}

std::string result_of(TransformChain& chain, const Value& record) {
  std::string_view at;
  const auto changed = chain.apply(record_of(record), at);
  if (!changed) return "refused";
  if (!*changed) return "dropped";
  const auto text = text_of(**changed);
  if (!text) return "refused";
  return *text == to_json(record) ? "same" : *text;
}

PropertyMap settings_of(const Value& line) {
  PropertyMap out{{"transforms", "t"}, {"transforms.t.type", std::string(line.text_at("type"))}};
  out["transforms.t.replace.null.with.default"] = "true";  // Kafka's default
  for (const auto& [key, value] : *line.find("config")->as<Value::Map>()) {
    out["transforms.t." + *key.as<std::string>()] = *value.as<std::string>();
  }
  out["transforms.t.lenient"] = "true";  // Kafka's behaviour
  return out;
}

TEST(GoldenTransforms, MakeWhatKafkaMakesOfEachRecord) {
  std::vector<Value> records;
  std::size_t results = 0;
  for (const Value& line : lines("transforms.txt")) {
    if (line.find("topic") != nullptr) {
      records.push_back(line);
      continue;
    }
    SCOPED_TRACE(to_json(*line.find("config")) + " " + std::string(line.text_at("type")));
    auto chain = TransformChain::make(settings_of(line));
    const auto* expected = line.find("out")->as<Value::List>();
    ASSERT_EQ(chain.has_value(), expected != nullptr);
    for (std::size_t i = 0; expected != nullptr && i < expected->size(); ++i) {
      const auto* word = (*expected)[i].as<std::string>();
      EXPECT_EQ(result_of(*chain, records[i]), word == nullptr ? to_json((*expected)[i]) : *word)
          << "of " << to_json(records[i]);
      ++results;
    }
  }
  EXPECT_GT(results, 1000U);
}

TEST(GoldenHeaders, AreReadAndWrittenAsKafkaDoes) {
  const auto all = lines("headers.txt");
  ASSERT_GT(all.size(), 50U);
  const auto headers = *make_header_converter(kSimpleHeaderConverter, {});
  for (const Value& line : all) {
    SCOPED_TRACE(line.text_at("text"));
    const auto read = *headers->to_connect(line.text_at("text"));
    const std::string type =
        !read.schema ? "" : (read.schema->name ? *read.schema->name : std::string(to_string(read.schema->type)));
    EXPECT_EQ(type, line.text_at("type"));
    EXPECT_EQ((*headers->from_connect(read)).value_or("-"), text_at(line, "again").value_or("-"));
  }
}

}  // namespace
}  // namespace dohle::connect
