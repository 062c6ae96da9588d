#include "connectors/mirror/mirror_clients.h"

#include <chrono>

#include <base/crc32c.h>
#include <fmt/format.h>

#include "connectors/mirror/mirror_settings.h"

namespace dohle::connect::mm2 {

MirrorClients::~MirrorClients() {
  run([this] { return close(); });
}

runtime::Task<runtime::Unit> MirrorClients::close() {
  for (const auto& cluster : clusters_) co_await cluster->close();
  clusters_.clear();
  co_return runtime::Unit{};
}

Result<client::Admin> MirrorClients::connect(std::string_view side, std::string_view kind) {
  DOHLE_ASSIGN(client::Cluster* const cluster, connect(side, client_properties(config_, side, kind)));
  return client::Admin(*cluster);
}

Result<client::Cluster*> MirrorClients::connect(std::string_view side, PropertyMap properties) {
  // The status names a cluster that is down after this time. Requests are repeated for as long as it takes.
  properties.try_emplace("default.api.timeout.ms", "10000");
  auto config = client::ClientConfig::from(properties);
  if (!config) return fail(Errc::kInvalidConfig, fmt::format("{} cluster: {}", side, config.error().message));
  return clusters_.emplace_back(std::make_unique<client::Cluster>(guest_.shard(), std::move(*config))).get();
}

void MirrorClients::cut() {
  for (const auto& cluster : clusters_) cluster->cut();
}

void MirrorClients::work_until(const std::function<bool()>& is_done) {
  constexpr std::chrono::milliseconds kStep{250};
  constexpr int kStepsAfterInterruption = 4;
  for (int steps = 0; !guest_.work_until(is_done, kStep);) {
    if (interruption_.is_cancelled() && ++steps == kStepsAfterInterruption) guest_.run([this] { cut(); });
  }
}

std::unexpected<Error> failed_to(std::string_view action, const client::KafkaError& cause) {
  return fail(Errc::kWouldBlock, fmt::format("Failed to {}: {}", action, cause.message));
}

Result<> result_of(const client::Answer<>& outcome, std::string_view action) {
  return outcome ? Result<>() : failed_to(action, outcome.error());
}

std::size_t task_of(std::string_view name, std::int32_t partition, std::size_t tasks) {
  return (crc32c(as_bytes(name)) + static_cast<std::size_t>(partition)) % tasks;
}

}  // namespace dohle::connect::mm2
