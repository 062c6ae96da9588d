// Controller's private parts: its managers, and what it knows while it is active.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <base/log.h>
#include <controller/cluster/cluster_control.h>
#include <controller/configs/configuration_control.h>
#include <controller/core/broker_calls.h>
#include <controller/core/broker_heartbeats.h>
#include <controller/core/mutation_allowance.h>
#include <controller/core/partition_index.h>
#include <controller/partitions/complete_replicas.h>
#include <controller/partitions/partition_change_log.h>
#include <controller/partitions/partition_control.h>
#include <controller/partitions/recovery_tracker.h>
#include <controller/partitions/topic_control.h>
#include <controller/security/token_control.h>
#include <demotion/demotion_policy.h>
#include <metadata/controller.h>
#include <metadata/error_responses.h>
#include <runtime/sync.h>

namespace dohle::metadata {

struct Controller::Managers {
  Managers(const ControllerConfig& config, const ConfigValidator& validator, runtime::Random& random)
      : configs(validator, config.node_id, config.unprotected_topics),
        partitions(configs),
        topics(configs, {config.default_partitions, config.default_replication_factor}, random),
        cluster(config.cluster_id, partitions),
        mutations(config.mutation_burst),
        tokens(config.tokens, random),
        complete(configs, index) {}
  ConfigurationControl configs;
  PartitionControl partitions;
  TopicControl topics;
  ClusterControl cluster;
  MutationQuotas mutations;
  TokenControl tokens;
  PartitionIndex index;       // covers the committed image, and that of the term
  CompleteReplicas complete;  // as of the committed log, also on standby
  std::string restore_marker;  // the content of ControllerConfig::restore_file, until that is removed
  // The wall clock when the cluster's first broker registered. Empty if a snapshot has replaced that record.
  std::optional<std::int64_t> first_registration_ms;
};

// How long a preferred election waits for a leader to drain.
inline constexpr std::chrono::seconds kMaxOfferWait{5};

struct Controller::Term {
  Term(LeaderEpoch leader_epoch, ImageRef committed, runtime::Duration session_timeout, const Managers& managers,
       BrokerCalls::Parts call_parts)
      : epoch(leader_epoch),
        image(std::move(committed)),
        index(managers.index),
        heartbeats(session_timeout),
        demotion(session_timeout),
        calls(std::move(call_parts), leader_epoch),
        recovery(managers.configs, *image, index, managers.complete) {}
  [[nodiscard]] ControlView view() const { return {*image, index, heartbeats, nullptr, &recovery, {}, &demotion, &requested_offers}; }

  LeaderEpoch epoch;
  ImageRef image;            // newest, uncommitted changes included
  Offset next_write_offset;  // of the record that would be appended next
  const PartitionIndex& index;
  BrokerHeartbeats heartbeats;
  DemotionPolicy demotion;
  mutable RequestedOffers requested_offers;  // elections add to it through view()
  BrokerCalls calls;
  // A broker is unfenced once its metadata has reached this: at or after its registration record.
  std::map<std::int32_t, Offset> registration_offsets;
  RecoveryTracker recovery;
  bool recovering = false;                 // run_recovery() is running
  std::set<std::int32_t> queried_brokers;  // with a query about their logs in flight
  PartitionChangeLog change_log{
      [](log::Level level, const std::string& line) { log::at(level, "metadata", "{}", line); }};
  std::shared_ptr<BalancerRun> balancer;  // may be null
  runtime::StopSource stop;
};

// Decides now, unless on standby; the answer comes when the records are committed and published.
template <typename T, typename Decide, typename Appended>
runtime::Task<std::expected<T, ApiError>> Controller::write(Decide decide, Appended appended) {
  const auto pass = gate_.enter();
  const std::shared_ptr<Term> term = term_;
  if (term == nullptr) co_return std::unexpected(ApiError(protocol::ErrorCode::kNotController));
  const runtime::MonotonicTime start = shard_.clock().now();
  Decided<T> decided = decide(*term);
  if (!decided) co_return std::unexpected(std::move(decided).error());
  const auto last = append(std::move(decided->records), decided->atomic);
  if (!last) co_return std::unexpected(last.error());
  appended(*term, std::as_const(decided->response), *last);
  note_processed(start);
  const Result<> committed = co_await raft_.wait_committed(term->epoch, *last);
  if (!committed) co_return std::unexpected(ApiError(protocol::ErrorCode::kNotController));
  co_await loader_.publisher().wait_published(*last);
  co_return std::move(decided->response);
}

template <typename Request, typename Decide>
runtime::Task<typename Request::Response> Controller::respond(const Request& request, Decide decide) {
  auto done = co_await write<typename Request::Response>(std::move(decide));
  co_return done ? std::move(*done) : error_response(request, done.error());
}

}  // namespace dohle::metadata
