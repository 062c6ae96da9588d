#include "clients/share_instance.h"

#include <algorithm>
#include <utility>

namespace dohle::rest {

using runtime::Task;

ShareInstance::ShareInstance(runtime::Shard& shard, client::ClientConfig connection, client::ShareConsumerConfig config,
                             std::vector<std::string> topics)
    : Instance(shard, std::move(connection)), consumer_(cluster(), std::move(config)) {
  consumer_.subscribe(std::move(topics));
}

void ShareInstance::acknowledge_remaining(client::AcknowledgeType type) {
  if (received_ == nullptr) return;
  for (const client::ConsumerRecord& record : *received_) {
    // Fails, without an effect, for a record whose acknowledgement has been sent.
    static_cast<void>(consumer_.acknowledge(record.topic, record.partition, record.offset, type));
  }
  received_.reset();
  consumer_.commit_async();
}

Task<Outcome<std::vector<std::string>>> ShareInstance::receive(Schemas& schemas, const PollOptions& options) {
  using enum client::AcknowledgeType;
  acknowledge_remaining(kRelease);
  const std::int64_t deadline_ms = now_ms() + options.timeout_ms;
  const auto is_wanted = [&] { return !is_closing() && !options.is_abandoned(); };
  do {
    DOHLE_CO_ASSIGN(received_, co_await consumer_.poll(std::min(deadline_ms - now_ms(), kPollSliceMs)));
  } while (received_->empty() && now_ms() < deadline_ms && is_wanted());

  std::vector<std::string> records;
  Outcome<> appended;
  for (const client::ConsumerRecord& record : *received_) {
    appended = co_await schemas.append_record(records.emplace_back(), record, options.formats, OnUndecodable::kReport);
    if (!appended) break;
  }
  if (appended && is_wanted()) co_return records;
  // A release counts as a delivery attempt, so retries during an outage of the registry would discard the records.
  acknowledge_remaining(appended ? kRelease : kRenew);
  DOHLE_CO_TRY(appended);
  co_return std::vector<std::string>();
}

Task<std::vector<Outcome<>>> ShareInstance::acknowledge(const std::vector<Acknowledgement>& acknowledgements) {
  std::vector<Outcome<>> outcomes;
  outcomes.reserve(acknowledgements.size());
  for (const auto& [partition, offset, type] : acknowledgements) {
    outcomes.emplace_back(consumer_.acknowledge(partition.topic, partition.partition, offset, type));
  }
  const auto sent = co_await consumer_.commit_sync(cluster().config().default_api_timeout_ms);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const auto result = sent.find(acknowledgements[i].partition);
    if (outcomes[i] && result != sent.end()) outcomes[i] = Outcome<>(result->second);
  }
  co_return outcomes;
}

// A share consumer reads nothing ahead, and has no rebalances.
Task<void> ShareInstance::maintain() { co_return; }

Task<void> ShareInstance::leave(bool /*is_requested*/) { return consumer_.close(); }

}  // namespace dohle::rest
