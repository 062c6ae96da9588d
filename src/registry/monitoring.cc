#include "monitoring.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <base/ascii.h>
#include <base/prometheus.h>
#include <registry/metric_definitions.h>
#include <runtime/live/system.h>
#include <runtime/process_metrics.h>

namespace dohle::registry {
namespace {

// clang-format off
enum RegistryMetric : std::uint8_t {
  kSubjectCount, kVersionCount, kKafkaReachable, kResponseCount, kRegisteredCount, kCreatedSchemas, kDeletedSchemas,
  kActiveConnections, kRequestRate, kErrorRate, kLatency95, kLatency99,
};
constexpr auto kGauge = prometheus::Type::kGauge;
constexpr auto kRegistryMetrics = std::to_array<prometheus::Definition>({
    {"dohle_registry_subjects", kGauge, "", "Subjects that are not deleted."},
    {"dohle_registry_schema_versions", kGauge, "", "Versions of all subjects that are not deleted."},
    {"dohle_registry_kafka_reachable", kGauge, "", "1 if the last read of the schemas topic succeeded."},
    {"dohle_registry_responses_total", prometheus::Type::kCounter, "status",
     "Responses about subjects, schemas and settings, by HTTP status."},
    {"", kGauge, "", "Stored versions, including soft-deleted ones.", "kafka.schema.registry:type=registered-count"},
    {"", kGauge, "schema_type", "Stored versions by type.", "kafka.schema.registry:type=*-schemas-created"},
    {"", kGauge, "schema_type", "Soft-deleted versions.", "kafka.schema.registry:type=*-schemas-deleted"},
    {"", kGauge, "", "Open HTTP connections.", "kafka.schema.registry:type=jetty-metrics#connections-active"},
    {"", kGauge, "", "Requests per second.", "kafka.schema.registry:type=jersey-metrics#request-rate"},
    {"", kGauge, "", "Failed requests per second.", "kafka.schema.registry:type=jersey-metrics#request-error-rate"},
    {"", kGauge, "", "Percentile of the latency in ms.", "kafka.schema.registry:type=jersey-metrics#request-latency-95"},
    {"", kGauge, "", "Percentile of the latency in ms.", "kafka.schema.registry:type=jersey-metrics#request-latency-99"},
});
// clang-format on

// Only Confluent publishes rules for a registry.
struct RegistryPage {
  void add(RegistryMetric metric, auto value, const std::string& labels = {}) {
    page.add(kRegistryMetrics[metric], labels, static_cast<double>(value));
  }
  prometheus::Page page{prometheus::Naming::kConfluent};
};

Checked<std::string> catalog_metrics(const Catalog& catalog) {
  std::size_t subjects = 0;
  std::size_t versions = 0;
  std::size_t stored = 0;
  std::map<std::string, std::size_t> created{{"AVRO", 0}, {"JSON", 0}, {"PROTOBUF", 0}};
  std::map<std::string, std::size_t> deleted;
  for (const auto& [subject, by_number] : catalog.subjects()) {
    const std::size_t versions_before = versions;
    for (const auto& [number, version] : by_number) {
      ++created[version.content.type];
      ++(version.deleted ? deleted[version.content.type] : versions);
    }
    subjects += versions > versions_before ? 1 : 0;
    stored += by_number.size();
  }
  RegistryPage out;
  out.add(kSubjectCount, subjects);
  out.add(kVersionCount, versions);
  out.add(kRegisteredCount, stored);
  for (const auto& [type, count] : created) {
    const std::string labels = prometheus::label_text({{"schema_type", ascii_lower(type)}});
    out.add(kCreatedSchemas, count, labels);
    out.add(kDeletedSchemas, deleted[type], labels);
  }
  return out.page.text();
}

runtime::Task<http::Response> metrics_page(Service* service) {
  std::string text = (co_await service->ask(catalog_metrics, false)).value_or("");
  RegistryPage out;
  out.add(kKafkaReachable, service->is_current());
  const RestTraffic& traffic = service->traffic();
  for (const auto& [status, count] : traffic.responses) {
    out.add(kResponseCount, count, prometheus::label_text({{"status", std::to_string(status)}}));
  }
  std::size_t connections = 0;
  for (const http::Server* listener : traffic.listeners) connections += listener->connections();
  out.add(kActiveConnections, connections);
  out.add(kRequestRate, traffic.requests.at(service->cluster().now().ms()).rate);
  out.add(kErrorRate, traffic.errors.at(service->cluster().now().ms()).rate);
  if (const auto latency = traffic.latency_ms.quantiles(); !latency.empty()) {
    out.add(kLatency95, latency.at("0.95"));
    out.add(kLatency99, latency.at("0.99"));
  }
  runtime::add_process_metrics(runtime::process_usage(), out.page);
  text += out.page.text();
  co_return http::Response{.content_type = prometheus::kContentType, .body = {Slice::copy_of(as_bytes(text))}};
}

// In the format of Connect's /health.
runtime::Task<http::Response> health_page(Service* service) {
  co_await service->refresh();
  const bool is_healthy = service->is_current();
  Json body = Json::object();
  body.add("status", is_healthy ? "healthy" : "unhealthy");
  body.add("message", is_healthy ? "The registry is up to date with its topic."
                                 : "Kafka is unreachable: reads may be stale, and changes fail.");
  co_return http::Response{.status = is_healthy ? 200 : 503,
                           .content_type = "application/json",
                           .body = {Slice::copy_of(as_bytes(body.dump()))}};
}

}  // namespace

std::vector<prometheus::Definition> metric_definitions() { return {kRegistryMetrics.begin(), kRegistryMetrics.end()}; }

void add_monitoring_routes(Service& service, http::Routes& routes) {
  routes.add("GET", "/health", [&service](const http::Request& /*request*/) { return health_page(&service); });
  routes.add("GET", "/metrics", [&service](const http::Request& /*request*/) { return metrics_page(&service); });
}

}  // namespace dohle::registry
