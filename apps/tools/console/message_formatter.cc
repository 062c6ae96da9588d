#include "console/message_formatter.h"

#include <array>
#include <bit>
#include <cmath>
#include <utility>

#include <base/bytes.h>
#include <base/check.h>
#include <base/config_keys.h>
#include <fmt/core.h>

#include "console/record_decoders.h"

namespace dohle::app {

namespace {

constexpr std::string_view kToolsConsumer = "org.apache.kafka.tools.consumer.";

template <typename T>
std::optional<std::string> integer(Bytes bytes) {
  if (bytes.size() != sizeof(T)) return std::nullopt;
  return std::to_string(load_be<T>(bytes.data()));
}

template <typename Float, typename Raw>
std::optional<std::string> floating(Bytes bytes) {
  if (bytes.size() != sizeof(Raw)) return std::nullopt;
  const auto value = std::bit_cast<Float>(load_be<Raw>(bytes.data()));
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  std::string text = fmt::format("{}", value);
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

std::optional<std::string> boolean(Bytes bytes) {
  if (bytes.size() != 1 || bytes[0] > 1) return std::nullopt;
  return bytes[0] == 1 ? "true" : "false";
}

std::optional<std::string> plain(Bytes bytes) { return std::string(as_text(bytes)); }

std::string timestamp_text(const client::ConsumerRecord& record) {
  if (record.timestamp_type == records::TimestampType::kNone) return {};
  return fmt::format("{}:{}", timestamp_type_name(record.timestamp_type), record.timestamp_ms);
}

}  // namespace

std::optional<Deserializer> Deserializer::of(std::string_view class_name) {
  using Reader = std::optional<std::string> (*)(Bytes);
  static constexpr std::array<std::pair<std::string_view, Reader>, 9> kReaders = {
      {{"StringDeserializer", plain},
       {"ByteArrayDeserializer", plain},
       {"UUIDDeserializer", plain},
       {"IntegerDeserializer", integer<std::int32_t>},
       {"LongDeserializer", integer<std::int64_t>},
       {"ShortDeserializer", integer<std::int16_t>},
       {"FloatDeserializer", floating<float, std::uint32_t>},
       {"DoubleDeserializer", floating<double, std::uint64_t>},
       {"BooleanDeserializer", boolean}}};
  constexpr std::string_view kPackage = "org.apache.kafka.common.serialization.";
  if (!class_name.starts_with(kPackage)) return std::nullopt;
  class_name.remove_prefix(kPackage.size());
  for (const auto& [name, read] : kReaders) {
    if (name == class_name) return Deserializer{read};
  }
  return std::nullopt;
}

Checked<MessageFormatter> MessageFormatter::make(std::string_view class_name, const client::Properties& properties) {
  MessageFormatter out;
  const std::string_view name =
      class_name.starts_with(kToolsConsumer) ? class_name.substr(kToolsConsumer.size()) : class_name;
  if (name == "LoggingMessageFormatter") {
    out.kind_ = Kind::kLogging;
  } else if (name == "NoOpMessageFormatter") {
    out.kind_ = Kind::kNoOp;
  } else if (name != "DefaultMessageFormatter") {
    return complain_with_usage(
        fmt::format("Unknown formatter {}; supported are {}DefaultMessageFormatter, LoggingMessageFormatter and "
                    "NoOpMessageFormatter.",
                    class_name, kToolsConsumer));
  }
  out.read_properties(properties);
  for (const auto& [key, into] :
       {std::pair{"key.deserializer", &out.key_}, std::pair{"value.deserializer", &out.value_},
        std::pair{"headers.deserializer", &out.headers_}}) {
    const auto given = properties.find(key);
    if (given == properties.end()) continue;
    *into = Deserializer::of(given->second);
    if (!*into) fmt::print(stderr, "Unable to instantiate a deserializer from {}\n", given->second);
  }
  return out;
}

void MessageFormatter::read_properties(const client::Properties& properties) {
  const ConfigKeys keys{config_key("print.timestamp", print_timestamp_, "Prints the timestamp."),
                        config_key("print.key", print_key_, "Prints the key."),
                        config_key("print.offset", print_offset_, "Prints the offset."),
                        config_key("print.delivery", print_delivery_, "Prints the delivery count."),
                        config_key("print.epoch", print_epoch_, "Prints the leader epoch."),
                        config_key("print.partition", print_partition_, "Prints the partition."),
                        config_key("print.headers", print_headers_, "Prints the headers."),
                        config_key("print.value", print_value_, "Prints the value."),
                        config_key("key.separator", key_separator_, "Follows the key."),
                        config_key("line.separator", line_separator_, "Follows each record."),
                        config_key("headers.separator", headers_separator_, "Separates headers."),
                        config_key("null.literal", null_literal_, "Printed for null.")};
  DOHLE_CHECK(read_keys(properties, keys, kUntrimmed | kLenient));
}

Checked<> MessageFormatter::put(std::optional<Bytes> bytes, const std::optional<Deserializer>& deserializer,
                                std::string& out) const {
  if (!bytes) {
    out += null_literal_;
  } else if (!deserializer) {
    out += as_text(*bytes);
  } else if (const auto text = deserializer->text(*bytes)) {
    out += *text;
  } else {
    return complain(fmt::format("{} bytes cannot be deserialized", bytes->size()));
  }
  return {};
}

Checked<> MessageFormatter::put_headers(const client::ConsumerRecord& record, std::string& out) const {
  if (record.headers.empty()) out += "NO_HEADERS";
  for (std::size_t i = 0; i < record.headers.size(); ++i) {
    if (i > 0) out += headers_separator_;
    out.append(record.headers[i].key).append(":");
    DOHLE_TRY(put(record.headers[i].value, headers_, out));
  }
  return {};
}

Checked<> MessageFormatter::write(const client::ConsumerRecord& record, std::string& out) const {
  if (kind_ == Kind::kNoOp) return {};
  bool has_column = false;
  const auto column = [&]() -> std::string& { return std::exchange(has_column, true) ? out += key_separator_ : out; };
  if (print_timestamp_) {
    const std::string time = timestamp_text(record);
    column() += time.empty() ? "NO_TIMESTAMP" : time;
  }
  if (print_partition_) column() += fmt::format("Partition:{}", record.partition);
  if (print_offset_) column() += fmt::format("Offset:{}", record.offset);
  // Only records of a share consumer have a delivery count, and Kafka's tools drop the epoch before they print.
  if (print_delivery_) {
    column() += record.delivery_count > 0 ? fmt::format("Delivery:{}", record.delivery_count) : "Delivery:NOT_PRESENT";
  }
  if (print_epoch_) column() += "Epoch:NOT_PRESENT";
  if (print_headers_) DOHLE_TRY(put_headers(record, column()));
  if (print_key_) DOHLE_TRY(put(record.key, key_, column()));
  if (print_value_) DOHLE_TRY(put(record.value, value_, column()));
  if (has_column) out += line_separator_;
  return {};
}

std::string MessageFormatter::log_line(const client::ConsumerRecord& record) const {
  if (kind_ != Kind::kLogging) return {};
  std::string out = timestamp_text(record);
  if (!out.empty()) out += ", ";
  out += "key:" + (record.key ? std::string(as_text(*record.key)) + ", " : "null ");
  return out + "value:" + (record.value ? std::string(as_text(*record.value)) : "null");
}

}  // namespace dohle::app
