// Controller: registrations, heartbeats, producer ids and features.
#include <fmt/format.h>

#include <controller/cluster/feature_control.h>
#include <controller/controller_state.h>
#include <controller/core/controller_messages.h>
#include <metadata/error_responses.h>
#include <metadata/restore.h>
#include <protocol/messages/no_op_record.h>

namespace dohle::metadata {

using protocol::ErrorCode;

runtime::Task<protocol::AllocateProducerIdsResponse> Controller::execute(
    const protocol::AllocateProducerIdsRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](Term& term) {
    // A new cluster counts from 0, as in Kafka. In any later epoch, the log may be an undeclared earlier copy.
    const std::int64_t min_first = term.epoch > LeaderEpoch(1) ? producer_id_floor(shard_.clock().wall_ms()) : 0;
    return ClusterControl::allocate_producer_ids(term.view(), {request.broker_id, request.broker_epoch}, min_first);
  });
}

runtime::Task<protocol::BrokerRegistrationResponse> Controller::execute(
    const protocol::BrokerRegistrationRequest& request, ControllerRequestContext context) {
  // Brokers that crashed together must be fenced together, before the first of them registers again.
  fence_stale_brokers();
  co_return co_await respond(request, [this, &request, version = context.api_version](Term& term) {
    auto decision = managers_->cluster.register_broker(term.view(), request,
                                                       {.next_write_offset = term.next_write_offset.value(),
                                                        .kraft_version = raft_.kraft_version(),
                                                        .request_version = version,
                                                        .now = shard_.clock().now()});
    if (!decision) return decision;
    RecordList records;
    managers_->configs.add_initial_min_isr(term.view(), request, records);
    records.append(std::move(decision->records));
    decision->records = std::move(records);
    return decision;
  });
}

// A fault in one broker's network can make all others seem dead to it, so a second broker has to agree if there is one.
void Controller::on_ended_report(std::int32_t reporter, std::int32_t broker, std::int64_t epoch) {
  if (term_ == nullptr || term_->view().check_broker_epoch(broker, epoch).failed()) return;
  std::ptrdiff_t watchers = 0;
  for (const auto& [id, other] : term_->image->cluster().brokers) {
    if (id != broker && !other->fenced && !term_->calls.is_known_not_to_poll({id, other->epoch})) ++watchers;
  }
  if (term_->calls.add_ended_report({broker, epoch}, reporter) > 1 || watchers < 2) broker_has_ended(broker, epoch);
}

runtime::Task<protocol::BrokerHeartbeatResponse> Controller::exchange_call(std::int32_t broker, CallFrame frame, ClosedFlag connection) {
  using Response = protocol::BrokerHeartbeatResponse;
  const auto pass = gate_.enter();
  const std::shared_ptr<Term> term = term_;
  if (term == nullptr || term->calls.is_closed()) co_return Response{.error_code = number(ErrorCode::kNotController)};
  if (const ApiError error = term->view().check_broker_epoch(broker, frame.broker_epoch); error.failed()) {
    co_return Response{.error_code = error.number()};
  }
  const CallFrame call = co_await term->calls.exchange(broker, std::move(frame), std::move(connection));
  Response response;
  add_call_frame(response.unknown_tags, call);
  co_return response;
}

runtime::Task<protocol::BrokerHeartbeatResponse> Controller::execute(const protocol::BrokerHeartbeatRequest& request,
                                                                     ControllerRequestContext context) {
  using Response = protocol::BrokerHeartbeatResponse;
  if (auto frame = read_call_frame(request.unknown_tags)) {
    co_return co_await exchange_call(request.broker_id, std::move(*frame), std::move(context.connection));
  }
  if (auto report = read_delay_report(request.unknown_tags)) {
    co_return take_delay_report(request.broker_id, std::move(*report));
  }
  const auto ended = read_ended_brokers(request.unknown_tags);
  if (term_ != nullptr && !term_->view().check_broker_epoch(request.broker_id, request.broker_epoch).failed()) {
    term_->calls.set_polls({request.broker_id, request.broker_epoch}, ended.has_value());
    for (const auto& [id, epoch] : ended.value_or(EndedBrokers{})) on_ended_report(request.broker_id, id, epoch);
  }
  const auto reply = co_await write<ClusterControl::HeartbeatReply>(
      [this, &request](Term& term) -> Decided<ClusterControl::HeartbeatReply> {
        const std::int32_t broker = request.broker_id;
        term.heartbeats.contact({broker, request.broker_epoch}, shard_.clock().now());
        const auto registered = term.registration_offsets.find(broker);
        if (registered == term.registration_offsets.end()) {
          return reject(ErrorCode::kStaleBrokerEpoch,
                        fmt::format("Receive a heartbeat from broker {} before registration", broker));
        }
        return managers_->cluster.heartbeat(term.view(), request, registered->second.value(), term.heartbeats);
      },
      [&request](Term& term, const ClusterControl::HeartbeatReply& decided, Offset end) {
        if (decided.in_controlled_shutdown)
          term.heartbeats.set_controlled_shutdown_offset(request.broker_id, end.value());
      });
  if (!reply) co_return error_response(request, reply.error());
  Response response = reply->response;
  if (ended) add_ended_brokers(response.unknown_tags);
  co_return response;
}

runtime::Task<protocol::ControllerRegistrationResponse> Controller::execute(
    const protocol::ControllerRegistrationRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](Term& term) {
    return managers_->cluster.register_controller(term.view(), request);
  });
}

runtime::Task<protocol::UnregisterBrokerResponse> Controller::execute(const protocol::UnregisterBrokerRequest& request,
                                                                      ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](Term& term) {
    return managers_->cluster.unregister_broker(term.view(), request.broker_id);
  });
}

runtime::Task<protocol::UnregisterControllerResponse> Controller::execute(
    const protocol::UnregisterControllerRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](const Term& term) {
    return ClusterControl::unregister_controller(term.view(), request.controller_id, config_.node_id);
  });
}

runtime::Task<protocol::UpdateFeaturesResponse> Controller::execute(const protocol::UpdateFeaturesRequest& request,
                                                                    ControllerRequestContext context) {
  using Response = protocol::UpdateFeaturesResponse;
  const auto done = co_await write<ApiError>([this, &request](Term& term) -> Decided<ApiError> {
    const ControlView view = term.view();
    const QuorumSetting quorum{config_.node_id, raft_.voters().ids(), raft_.kraft_version()};
    std::vector<FeatureUpdate> updates;
    std::optional<std::int16_t> kraft_version;
    bool turns_elr_on = false;
    for (const auto& update : request.feature_updates) {
      updates.push_back(
          {update.feature.str(), update.max_version_level, static_cast<UpgradeType>(update.upgrade_type)});
      turns_elr_on |= update.feature.get() == kElrFeature && update.max_version_level > 0;
      if (update.feature.get() == kKRaftVersionFeature) kraft_version = update.max_version_level;
    }
    auto decision = update_features(view, quorum, updates);
    if (!decision.response.failed() && turns_elr_on) {
      RecordList records;
      managers_->configs.add_elr_safety_records(view, records);
      records.append(std::move(decision.records));
      decision.records = std::move(records);
    }
    if (!decision.response.failed() && kraft_version) {
      const auto raised = raft_.upgrade_kraft_version(term.epoch, *kraft_version, request.validate_only);
      if (!raised) return reject(ErrorCode::kInvalidUpdateVersion, raised.error().message);
      decision.records.add(protocol::NoOpRecord{}, 0);  // stands behind it: the answer waits for the commit
    }
    if (request.validate_only) decision.records.clear();
    return decision;
  });
  if (!done) co_return error_response(request, done.error());
  if (done->failed()) {
    co_return error_response(
        request,
        {done->code, fmt::format("The update failed for all features since the following feature had an error: {}",
                                 done->message.value_or(""))});
  }
  Response response;
  response.error_message.reset();
  if (context.api_version > 1) co_return response;
  for (const auto& update : request.feature_updates) {
    auto& result = response.results.emplace_back();
    result.feature = update.feature.str();
    result.error_message.reset();
  }
  co_return response;
}

}  // namespace dohle::metadata
