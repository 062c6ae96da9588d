#include "monitoring.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/prometheus.h>

namespace dohle::registry {
namespace {

std::string gauge(std::string_view name, std::string_view help, std::size_t value) {
  std::string text;
  prometheus::append_header(text, name, prometheus::Type::kGauge, help);
  prometheus::append_sample(text, name, "", static_cast<std::int64_t>(value));
  return text;
}

Checked<std::string> catalog_metrics(const Catalog& catalog) {
  std::size_t subjects = 0;
  std::size_t versions = 0;
  for (const auto& [subject, by_number] : catalog.subjects()) {
    const auto live = std::ranges::count_if(by_number, [](const auto& entry) { return !entry.second.deleted; });
    subjects += live > 0 ? 1 : 0;
    versions += static_cast<std::size_t>(live);
  }
  return gauge("dohle_registry_subjects", "Subjects that are not deleted.", subjects) +
         gauge("dohle_registry_schema_versions", "Versions of all subjects that are not deleted.", versions);
}

runtime::Task<http::Response> metrics_page(Service* service) {
  std::string page = (co_await service->ask(catalog_metrics, false)).value_or("");
  page += gauge("dohle_registry_kafka_reachable", "1 if the last read of the schemas topic succeeded.",
                service->is_current() ? 1 : 0);
  constexpr std::string_view kResponses = "dohle_registry_responses_total";
  prometheus::append_header(page, kResponses, prometheus::Type::kCounter,
                            "Responses about subjects, schemas and settings, by HTTP status.");
  for (const auto& [status, count] : service->response_counts()) {
    prometheus::append_sample(page, kResponses, prometheus::label_text({{"status", std::to_string(status)}}),
                              static_cast<std::int64_t>(count));
  }
  co_return http::Response{.content_type = prometheus::kContentType, .body = {Slice::copy_of(as_bytes(page))}};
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

void add_monitoring_routes(Service& service, http::Routes& routes) {
  routes.add("GET", "/health", [&service](const http::Request& /*request*/) { return health_page(&service); });
  routes.add("GET", "/metrics", [&service](const http::Request& /*request*/) { return metrics_page(&service); });
}

}  // namespace dohle::registry
