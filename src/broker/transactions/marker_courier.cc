#include "transactions/marker_courier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/backoff.h>
#include <base/log.h>
#include <base/mark.h>
#include <protocol/messages/write_txn_markers_request.h>
#include <runtime/start_all.h>

namespace dohle::broker {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::chrono::milliseconds kFirstPause{10};
constexpr std::chrono::milliseconds kLastPause{1000};

protocol::WriteTxnMarkersRequest::WritableTxnMarker marker_row(const coordinator::TransactionEnd& end,
                                                               const std::vector<TopicPartition>& partitions) {
  protocol::WriteTxnMarkersRequest::WritableTxnMarker out;
  out.producer_id = end.producer_id.value();
  out.producer_epoch = end.producer_epoch;
  out.transaction_result = end.committed;
  out.coordinator_epoch = end.coordinator_epoch;
  out.transaction_version = end.version;
  for (const auto& each : partitions) {
    if (out.topics.empty() || out.topics.back().name.get() != each.topic) {
      out.topics.emplace_back().name = Text::view(each.topic);
    }
    out.topics.back().partition_indexes.push_back(each.partition);
  }
  return out;
}

enum class Verdict : std::uint8_t { kDone, kAgain, kFenced };

Verdict judge(const TopicPartition& partition, const coordinator::TransactionEnd& end, ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
    case ErrorCode::kUnsupportedForMessageFormat:  // nothing of the transaction can be there
    case ErrorCode::kUnsupportedVersion:
      return Verdict::kDone;
    case ErrorCode::kInvalidProducerEpoch:
      // The producer could only go on there once this transaction was over.
      log::warn("coordinator", "{}-{} has a later epoch of producer {} than {}", partition.topic, partition.partition,
                end.producer_id.value(), end.producer_epoch);
      return Verdict::kDone;
    case ErrorCode::kTransactionCoordinatorFenced:
      return Verdict::kFenced;
    default:
      return Verdict::kAgain;
  }
}

}  // namespace

Task<bool> MarkerCourier::write(coordinator::TransactionEnd end, std::vector<TopicPartition> partitions,
                                runtime::StopSource& stop) {
  const auto pass = gate_.enter();
  for (std::int64_t retries = 0; !stop.stopped(); ++retries) {
    const auto image = here_.image();
    std::map<std::int32_t, std::vector<TopicPartition>> by_leader;
    std::vector<TopicPartition> left;  // for a later round
    for (auto& each : partitions) {
      const auto* known = image->topics().find(each.topic, each.partition);
      if (known == nullptr) continue;  // deleted, and the records with it
      (known->has_leader() ? by_leader[known->leader] : left).push_back(std::move(each));
    }
    std::vector<Task<Errors>> sent;
    for (const auto& [broker, these] : by_leader) sent.push_back(send(broker, end, these));
    const auto answers = co_await runtime::start_all(std::move(sent));
    std::size_t at = 0;
    for (auto& [broker, these] : by_leader) {
      const Errors& errors = answers[at++];
      for (auto& each : these) {
        const auto error = errors.find(each);
        const Verdict verdict = error == errors.end() ? Verdict::kAgain : judge(each, end, error->second);
        if (verdict == Verdict::kFenced) co_return false;
        if (verdict == Verdict::kAgain) left.push_back(std::move(each));
      }
    }
    if (left.empty()) co_return true;
    DOHLE_MARK("transactions.marker_again");
    std::ranges::sort(left);
    partitions = std::move(left);
    co_await runtime::sleep_for(exponential_backoff(kFirstPause, kLastPause, retries), &stop);
  }
  co_return false;
}

Task<MarkerCourier::Errors> MarkerCourier::send(std::int32_t broker, coordinator::TransactionEnd end,
                                                std::vector<TopicPartition> partitions) {
  if (gave_up_) co_return Errors{};
  Route& route = routes_[broker];
  auto& parcel = route.waiting.emplace_back(Parcel{end, std::move(partitions), {}});
  auto delivered = parcel.delivered.future();
  if (!std::exchange(route.is_busy, true)) runtime::spawn(serve(broker));
  co_return co_await delivered;
}

Task<void> MarkerCourier::serve(std::int32_t broker) {
  const auto pass = gate_.enter();
  Route& route = routes_[broker];
  while (!route.waiting.empty()) {
    route.under_way = std::exchange(route.waiting, {});
    auto errors = co_await deliver(broker, route.under_way);
    for (std::size_t i = 0; i < errors.size(); ++i) route.under_way[i].delivered.try_set(std::move(errors[i]));
    route.under_way.clear();
  }
  route.is_busy = false;
}

Task<std::vector<MarkerCourier::Errors>> MarkerCourier::deliver(std::int32_t broker,
                                                                const std::deque<Parcel>& parcels) {
  std::vector<Errors> out(parcels.size());
  protocol::WriteTxnMarkersRequest request;
  for (const Parcel& parcel : parcels) request.markers.push_back(marker_row(parcel.end, parcel.partitions));
  protocol::WriteTxnMarkersResponse response;
  Slice answer;  // which the response views
  if (broker == here_.broker().id().value()) {
    response = co_await write_markers(here_, groups_, request);
  } else {
    const auto peer = peers_.to(broker);
    if (peer == nullptr) co_return out;
    const std::chrono::milliseconds timeout(here_.broker().settings().request_timeout_ms);
    auto reply = co_await peer->call(request, timeout);
    if (!reply) {
      log::info("coordinator", "Retrying transaction markers for broker {}: {}", broker, reply.error().message);
      co_return out;
    }
    answer = std::move(reply->bytes);
    response = std::move(reply->message);
  }
  // A producer has one transaction at a time, and its coordinator one parcel for it.
  for (std::size_t i = 0; i < parcels.size(); ++i) {
    for (const auto& row : response.markers) {
      if (row.producer_id != parcels[i].end.producer_id.value()) continue;
      for (const auto& topic : row.topics) {
        for (const auto& partition : topic.partitions) {
          out[i][{topic.name.str(), partition.partition_index}] = protocol::error_code_from(partition.error_code);
        }
      }
    }
  }
  co_return out;
}

void MarkerCourier::give_up() {
  gave_up_ = true;
  for (auto& [broker, route] : routes_) {
    for (auto& parcel : route.under_way) parcel.delivered.try_set();
    for (auto& parcel : std::exchange(route.waiting, {})) parcel.delivered.try_set();
  }
}

Task<void> MarkerCourier::close() {
  co_await peers_.close();
  co_await gate_.wait_empty();
}

}  // namespace dohle::broker
