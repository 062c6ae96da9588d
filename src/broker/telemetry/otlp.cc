#include "telemetry/otlp.h"

#include <bit>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include <base/reader.h>

#include "metrics/samples.h"

namespace dohle::broker {
namespace {

constexpr std::size_t kLongestName = 255;
constexpr std::size_t kLongestLabels = 2048;
constexpr std::size_t kLongestValue = 512;

// Kinds of fields on the wire.
constexpr std::uint32_t kVarint = 0;
constexpr std::uint32_t kFixed64 = 1;
constexpr std::uint32_t kBytes = 2;
constexpr std::uint32_t kFixed32 = 5;

struct Field {
  std::uint32_t number = 0;
  std::uint64_t value = 0;  // of numbers
  Bytes bytes;              // of texts and messages

  [[nodiscard]] double as_double() const { return std::bit_cast<double>(value); }
  [[nodiscard]] std::string_view text() const { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }
};

std::uint64_t little_endian(Bytes bytes) {
  std::uint64_t out = 0;
  for (std::size_t i = bytes.size(); i > 0; --i) out = (out << 8U) | bytes[i - 1];
  return out;
}

// Calls `take` with each field of a message. False when it is none.
template <typename Take>
bool each_field(Bytes message, Take take) {
  Reader reader(message);
  while (reader.remaining() > 0) {
    const std::uint32_t tag = reader.read_uvarint();
    Field field{.number = tag >> 3U};
    switch (tag & 7U) {
      case kVarint:
        field.value = reader.read_uvarlong();
        break;
      case kFixed64:
        field.value = little_endian(reader.read_bytes(8));
        break;
      case kBytes:
        field.bytes = reader.read_bytes(reader.read_uvarint());
        break;
      case kFixed32:
        field.value = little_endian(reader.read_bytes(4));
        break;
      default:
        return false;
    }
    if (!reader.ok() || field.number == 0 || !take(field)) return false;
  }
  return true;
}

// Calls `take` with the bytes of each field that the field numbers of `path` lead to.
bool each_at(Bytes message, std::initializer_list<std::uint32_t> path, const auto& take, std::size_t depth = 0) {
  if (depth == path.size()) return take(message);
  return each_field(message, [&](const Field& field) {
    return field.number != path.begin()[depth] || each_at(field.bytes, path, take, depth + 1);
  });
}

// Letters, digits and _, not beginning with a digit.
std::string to_name(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    const bool is_digit = c >= '0' && c <= '9';
    if (out.empty() && is_digit) out += '_';
    out += is_letter || is_digit ? c : '_';
  }
  return out;
}

using Labels = std::map<std::string, std::string>;  // a name counts once

// AnyValue, where it is a text or a number; others say nothing.
std::optional<std::string> read_value(Bytes message) {
  std::optional<std::string> out;
  const bool fits = each_field(message, [&out](const Field& field) {
    if (field.number == 1) out = std::string(field.text().substr(0, kLongestValue));
    if (field.number == 2) out = field.value != 0 ? "true" : "false";
    if (field.number == 3) out = std::to_string(static_cast<std::int64_t>(field.value));
    if (field.number == 4) out = fmt::format("{}", field.as_double());
    return true;
  });
  return fits ? out : std::nullopt;
}

bool read_attribute(Bytes message, Labels& out) {
  std::string_view key;
  std::optional<std::string> value;
  const bool fits = each_field(message, [&](const Field& field) {
    if (field.number == 1) key = field.text();
    if (field.number == 2) value = read_value(field.bytes);
    return true;
  });
  if (!fits || !value || key.empty() || key.size() > kLongestName) return fits;
  std::string name = to_name(key);
  const bool is_own = name == "client_id" || name == "client_instance_id";  // these the broker knows better
  if (!is_own) out[std::move(name)] = std::move(*value);
  return true;
}

class MetricsReader {
 public:
  explicit MetricsReader(std::size_t most) : most_(most) {}
  [[nodiscard]] std::vector<TelemetryPoint> take() { return std::move(points_); }

  // Fields may come in any order, so what belongs to all is looked for first.
  bool resource_metrics(Bytes message) {
    Labels labels;
    return each_at(message, {1, 1}, [&](Bytes attribute) { return read_attribute(attribute, labels); }) &&
           each_at(message, {2, 2}, [&](Bytes one) { return metric(one, labels); });
  }

 private:
  bool metric(Bytes message, const Labels& labels) {
    std::string_view name;
    const auto find_name = [&name](const Field& field) {
      if (field.number == 1) name = field.text();
      return true;
    };
    if (!each_field(message, find_name)) return false;
    if (name.empty() || name.size() > kLongestName) return true;
    return each_field(message, [&](const Field& field) {
      constexpr std::uint32_t kGauge = 5;
      constexpr std::uint32_t kSum = 7;
      return (field.number != kGauge && field.number != kSum) || data(field.bytes, field.number == kSum, name, labels);
    });
  }

  bool data(Bytes message, bool is_sum, std::string_view name, const Labels& labels) {
    constexpr std::uint64_t kDelta = 1;
    TelemetryPoint like{.name = to_name(name)};
    const auto find_kind = [&](const Field& field) {
      if (is_sum && field.number == 2) like.is_delta = field.value == kDelta;
      if (is_sum && field.number == 3) like.is_counter = field.value != 0;
      return true;
    };
    return each_field(message, find_kind) &&
           each_at(message, {1}, [&](Bytes one) { return points_.size() >= most_ || point(one, like, labels); });
  }

  bool point(Bytes message, TelemetryPoint out, Labels labels) {
    bool has_value = false;
    const bool fits = each_field(message, [&](const Field& field) {
      if (field.number == 4) out.value = field.as_double();
      if (field.number == 6) out.value = static_cast<double>(static_cast<std::int64_t>(field.value));
      has_value |= field.number == 4 || field.number == 6;
      return field.number != 7 || read_attribute(field.bytes, labels);
    });
    if (!fits) return false;
    for (const auto& [key, value] : labels) {
      if (!out.labels.empty()) out.labels += ',';
      out.labels += label_text({{key, value}});
    }
    if (has_value && out.labels.size() <= kLongestLabels) points_.push_back(std::move(out));
    return true;
  }

  std::size_t most_;
  std::vector<TelemetryPoint> points_;
};

}  // namespace

Result<std::vector<TelemetryPoint>> read_metrics(Bytes message, std::size_t most) {
  MetricsReader reader(most);
  const bool fits = each_at(message, {1}, [&reader](Bytes resource) { return reader.resource_metrics(resource); });
  if (!fits) return fail(Errc::kMalformed, "The payload is not an OpenTelemetry metrics message.");
  return reader.take();
}

}  // namespace dohle::broker
