// Writes the Prometheus text exposition format, version 0.0.4. Metric and label names must be valid already.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace dohle::prometheus {

inline constexpr const char* kContentType = "text/plain; version=0.0.4; charset=utf-8";

enum class Type : std::uint8_t { kCounter, kGauge, kHistogram };

[[nodiscard]] std::string_view to_string(Type type);
// By the naming convention: a name that ends in "_total" is a counter.
[[nodiscard]] Type type_of(std::string_view name);

using Label = std::pair<std::string_view, std::string_view>;  // name and value

// The text between a sample's braces. Values are escaped, and bytes that are not valid UTF-8 become U+FFFD, because
// Prometheus would reject the whole page. Two non-empty results may be joined with a comma.
[[nodiscard]] std::string label_text(std::initializer_list<Label> labels);

// Appends the HELP line, unless `help` is empty, and the TYPE line. All samples of the metric must follow directly.
void append_header(std::string& out, std::string_view name, Type type, std::string_view help = {});

// Appends one line. `labels` is empty, or comes from label_text().
void append_sample(std::string& out, std::string_view name, std::string_view labels, std::int64_t value);
void append_sample(std::string& out, std::string_view name, std::string_view labels, double value);

}  // namespace dohle::prometheus
