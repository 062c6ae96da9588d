#include "service.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dohle::registry {

using runtime::Task;

namespace {

std::unexpected<Refusal> store_failure(const client::KafkaError& error) {
  if (error.code == protocol::ErrorCode::kMessageTooLarge || error.code == protocol::ErrorCode::kRecordListTooLarge) {
    return refuse(kSchemaTooLarge, "The schema is too large: raise max.message.bytes of the registry's topic");
  }
  const bool late = error.code == protocol::ErrorCode::kRequestTimedOut;
  return refuse(late ? kTimedOut : kStoreFailed, fmt::format("Kafka did not accept the change: {}", error.message));
}

}  // namespace

Service::Service(client::Cluster& cluster, const RegistryConfig& config)
    : cluster_(cluster),
      config_(config),
      log_(
          cluster, config, [this](Bytes key, std::optional<Bytes> value) { catalog_.replay(key, value); },
          [this] { catalog_ = Catalog(); }) {}

Task<void> Service::refresh() {
  constexpr std::int64_t kLookMs = 2000;
  constexpr std::int64_t kPauseMs = 5000;
  if (cluster_.now().ms() < refresh_not_before_ms_) co_return;
  const auto news = co_await log_.catch_up(std::min(config_.timeout_ms, kLookMs));
  is_current_ = news.has_value();
  if (!news) refresh_not_before_ms_ = cluster_.now().ms() + kPauseMs;
}

Task<Checked<std::string>> Service::ask(Question question, bool settled) {
  if (settled) {
    auto answer = question(catalog_);
    if (answer || (answer.error().status() != 404 && answer.error().code != kForbidden)) co_return answer;
  }
  co_await refresh();
  co_return question(catalog_);
}

Task<Checked<std::string>> Service::change(Change change) {
  co_await refresh();
  // Producers register their schemas at each start, and most are there already: nobody needs the turn for that, nor to
  // be refused.
  DOHLE_CO_ASSIGN(const auto first, change(catalog_));
  if (first.records.empty()) co_return first.answer.dump();
  const auto hold = co_await writing_.lock();
  // A short kafkastore.timeout.ms limits the append only. Taking the turn needs several requests, and on a new cluster
  // it waits for the first producer ids.
  constexpr std::int64_t kMinChangeTimeoutMs = 10'000;
  const std::int64_t deadline_ms = cluster_.now().ms() + std::max(config_.timeout_ms, kMinChangeTimeoutMs);
  for (;;) {
    const std::int64_t left_ms = deadline_ms - cluster_.now().ms();
    if (left_ms <= 0) co_return refuse(kTimedOut, "Kafka did not accept the change in time");
    if (!log_.has_turn()) {
      if (const auto taken = co_await log_.take_turn(left_ms); !taken) {
        const bool contested = is_lost_turn(taken.error().code);  // another one takes it at the same time
        if (!contested && !taken.error().is_retriable()) co_return store_failure(taken.error());
        constexpr std::int64_t kPauseMs = 50;
        if (deadline_ms - cluster_.now().ms() <= kPauseMs) co_return store_failure(taken.error());
        co_await runtime::sleep_for(
            std::chrono::milliseconds(1 + static_cast<std::int64_t>(cluster_.shard().random().below(kPauseMs))));
      }
      continue;
    }
    DOHLE_CO_ASSIGN(auto decision, change(catalog_));
    if (decision.records.empty()) co_return decision.answer.dump();
    const auto written = co_await log_.append(decision.records, std::min(left_ms, config_.timeout_ms));
    if (!written) co_return store_failure(written.error());
    if (*written) co_return decision.answer.dump();
  }
}

}  // namespace dohle::registry
