#include "telemetry/subscriptions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/crc32c.h>
#include <base/log.h>
#include <base/trim.h>
#include <broker/config/setting.h>
#include <broker/config/value.h>

namespace dohle::broker {
namespace {

using config::Values;

constexpr std::string_view kAllMetrics = "*";

std::optional<JavaRegex> compile(std::string_view subscription, std::string_view pattern) {
  auto out = JavaRegex::compile(pattern);
  if (out) return std::move(*out);
  log::warn("broker", "The client-metrics subscription {} matches no client: {}", subscription, out.error().message);
  return std::nullopt;
}

std::string attribute(const TelemetryClient& client, std::string_view name) {
  if (name == "client_instance_id") return client.instance.to_string();
  if (name == "client_id") return client.client_id;
  if (name == "client_software_name") return client.software_name;
  if (name == "client_software_version") return client.software_version;
  if (name == "client_source_address") return client.address;
  return std::to_string(client.port);
}

}  // namespace

Subscriptions::Subscriptions(const metadata::ConfigsImage& configs) {
  for (const auto& [resource, texts] : configs.all()) {
    if (resource.type != metadata::ConfigResourceType::kClientMetrics) continue;
    const auto values = Values::parse(config::Table::kClientMetrics, *texts);
    if (!values) continue;  // the controller lets no such thing in
    Row& row = rows_.emplace_back();
    for (const auto& metric : values->get_list("metrics")) row.metrics.insert(metric);
    row.interval_ms = values->get_int("interval.ms");
    for (const std::string_view pair : values->get_list("match")) {
      const auto equals = pair.find('=');
      if (equals == std::string_view::npos) continue;
      row.match[std::string(trimmed(pair.substr(0, equals), " \t"))] =
          compile(resource.name, trimmed(pair.substr(equals + 1), " \t"));
    }
  }
}

bool Subscriptions::matches(const Row& row, const TelemetryClient& client) {
  return std::ranges::all_of(row.match, [&client](const auto& condition) {
    const auto& [name, pattern] = condition;
    return pattern && pattern->matches(attribute(client, name)).value_or(false);
  });
}

Subscription Subscriptions::of(const TelemetryClient& client) const {
  constexpr std::int32_t kDefaultInterval = 300'000;
  Subscription out{.interval_ms = kDefaultInterval};
  for (const Row& row : rows_) {
    if (!matches(row, client)) continue;
    out.metrics.insert(row.metrics.begin(), row.metrics.end());
    out.interval_ms = std::min(out.interval_ms, row.interval_ms);
  }
  if (out.metrics.contains(std::string(kAllMetrics))) out.metrics = {std::string(kAllMetrics)};
  // As Kafka computes it, so that a client that goes to another broker keeps its subscription; the order of several
  // metrics is Java's own there.
  const std::string text = fmt::format("[{}]{}", fmt::join(out.metrics, ", "), out.interval_ms);
  const std::uint64_t folded = client.instance.high ^ client.instance.low;
  out.id = static_cast<std::int32_t>(crc32c(as_bytes(text)) ^ static_cast<std::uint32_t>(folded >> 32U) ^
                                     static_cast<std::uint32_t>(folded));
  return out;
}

}  // namespace dohle::broker
