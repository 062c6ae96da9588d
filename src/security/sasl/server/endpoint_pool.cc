#include "sasl/server/endpoint_pool.h"

#include <algorithm>
#include <utility>

#include <runtime/shard.h>

namespace dohle::security {
namespace {

constexpr std::size_t kIssuerWorkers = 4;
constexpr std::size_t kMaxRequestsPerWorker = 250;

}  // namespace

EndpointPool::EndpointPool(const OAuthEndpoint& endpoint, const SaslRuntime& runtime)
    : endpoint_(endpoint), clock_(runtime.shard->clock()) {
  workers_.resize(kIssuerWorkers);
  for (auto& worker : workers_) worker = std::make_unique<Worker>(endpoint, runtime);
}

runtime::Task<Result<Json>> EndpointPool::fetch(std::string authorization, std::string body) {
  Worker& worker = **std::ranges::min_element(workers_, {}, [](const auto& one) { return one->requests.count(); });
  const auto overloaded = [this] { return fail(Errc::kTimedOut, endpoint_.description + ": too many logins wait"); };
  if (worker.requests.count() >= kMaxRequestsPerWorker) co_return overloaded();
  const runtime::MonotonicTime deadline = clock_.now() + endpoint_.connect_timeout + endpoint_.read_timeout;
  const runtime::Gate::Pass pass = worker.requests.enter();
  const runtime::Mutex::Hold hold = co_await worker.turn.lock();
  if (clock_.now() >= deadline) co_return overloaded();
  DOHLE_CO_ASSIGN(const std::string text, co_await worker.client.fetch(std::move(authorization), std::move(body)));
  auto json = parse_json(text);
  if (json && json->is_object()) co_return json;
  co_return fail(Errc::kMalformed, endpoint_.description + ": the response is not a JSON object");
}

void EndpointPool::cancel() {
  for (const auto& worker : workers_) worker->client.cancel();
}

}  // namespace dohle::security
