#include <controller/cluster/cluster_control.h>

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>
#include <base/mark.h>
#include <image/record_builders.h>
#include <protocol/metadata_records.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
constexpr std::string_view kModule = "metadata";

// The fields that the registrations of brokers and controllers share.
template <typename Record, typename Request>
Record registration_record(const Request& request) {
  Record record{.incarnation_id = request.incarnation_id};
  add_listeners(record.end_points, endpoints_of(request.listeners));
  for (const auto& feature : request.features) {
    add_feature(record.features, feature.name, {feature.min_supported_version, feature.max_supported_version});
  }
  return record;
}

// BrokerRegistrationChangeRecord's values.
constexpr std::int8_t kFence = 1;
constexpr std::int8_t kUnfence = -1;
constexpr std::int8_t kEnterControlledShutdown = 1;

using BrokerChange = protocol::BrokerRegistrationChangeRecord;

ApiError check_directories(const ControlView& view, const protocol::BrokerRegistrationRequest& request) {
  const auto invalid = [](std::string text) { return ApiError(ErrorCode::kInvalidRegistration, std::move(text)); };
  if (request.log_dirs.empty()) return invalid("No directories specified in request");
  if (std::ranges::any_of(request.log_dirs, is_reserved_directory)) return invalid("Reserved directory ID in request");
  const std::set<Uuid> distinct(request.log_dirs.begin(), request.log_dirs.end());
  if (distinct.size() != request.log_dirs.size()) return invalid("Duplicate directory ID in request");
  for (const auto& [id, broker] : view.image.cluster().brokers) {
    if (id == request.broker_id) continue;
    for (const Uuid& directory : broker->directories) {
      if (distinct.contains(directory)) {
        return invalid(fmt::format("Broker {} is already registered with directory {}", id, directory.to_string()));
      }
    }
  }
  return {};
}

ApiError check_features(const ControlView& view, const protocol::BrokerRegistrationRequest& request,
                        std::int16_t kraft_version) {
  const auto check = [&](std::string_view name, std::int16_t min, std::int16_t max,
                         std::int16_t finalized) -> ApiError {
    if (min <= finalized && finalized <= max) return {};
    return {ErrorCode::kUnsupportedVersion,
            fmt::format("Unable to register because the broker does not support finalized version {} of {}. The broker "
                        "wants a version between {} and {}, inclusive.",
                        finalized, name, min, max)};
  };
  FeatureLevels unverified = view.image.features().finalized;
  unverified[std::string(kKRaftVersionFeature)] = kraft_version;
  bool names_metadata_version = false;
  for (const auto& feature : request.features) {
    const std::string name = feature.name.str();
    const std::int16_t finalized = find_or(unverified, name);
    ApiError error = check(name, feature.min_supported_version, feature.max_supported_version, finalized);
    if (error.failed()) return error;
    names_metadata_version |= name == kMetadataVersionFeature;
    unverified.erase(name);
  }
  if (!names_metadata_version) {
    return {ErrorCode::kInvalidRegistration, "Request features do not contain 'metadata.version'"};
  }
  for (const auto& [name, level] : unverified) {
    if (ApiError error = check(name, 0, 0, level); error.failed()) return error;
  }
  return {};
}

}  // namespace

Decided<protocol::BrokerRegistrationResponse> ClusterControl::register_broker(
    const ControlView& view, const protocol::BrokerRegistrationRequest& request,
    const Registration& registration) const {
  if (request.cluster_id.get() != cluster_id_) {
    return reject(ErrorCode::kInconsistentClusterId,
                  fmt::format("Expected cluster ID {}, but got cluster ID {}", cluster_id_, request.cluster_id.get()));
  }
  const BrokerRegistration* existing = view.image.cluster().broker(request.broker_id);
  const bool same_incarnation = existing != nullptr && existing->incarnation_id == request.incarnation_id;
  // From version 3 on a broker says which epoch it stopped cleanly under; anything else may have lost data.
  const bool clean =
      existing != nullptr && registration.request_version >= 3 && existing->epoch == request.previous_broker_epoch;
  if (existing != nullptr && !same_incarnation &&
      view.heartbeats.blocks_registration({request.broker_id, existing->epoch}, clean, registration.now)) {
    return reject(
        ErrorCode::kDuplicateBrokerRegistration,
        "Another broker is registered with that broker id. After a restart this clears when the session of the old "
        "process expires.");
  }
  if (request.is_migrating_zk_broker) {
    return reject(ErrorCode::kBrokerIdNotRegistered, "Controller does not support registering ZK brokers.");
  }
  const MetadataVersion version = view.version();
  if (version.has_directory_assignment()) {
    if (ApiError error = check_directories(view, request); error.failed()) return std::unexpected(std::move(error));
  }
  if (ApiError error = check_features(view, request, registration.kraft_version); error.failed()) {
    return std::unexpected(std::move(error));
  }

  const std::int64_t epoch = same_incarnation ? existing->epoch : registration.next_write_offset;
  Decision<protocol::BrokerRegistrationResponse> decision{.response = {.broker_epoch = epoch}, .atomic = false};
  auto record = registration_record<protocol::RegisterBrokerRecord>(request);
  record.broker_id = request.broker_id;
  record.rack.reset();  // the schema's default is an empty string
  if (request.rack) record.rack = request.rack->str();
  if (version.has_directory_assignment()) record.log_dirs = request.log_dirs;
  if (same_incarnation) {
    record.fenced = existing->fenced;
    record.in_controlled_shutdown = existing->in_controlled_shutdown;
    // See BrokerLifecycle::report_lost_records().
    if (existing->fenced && !std::ranges::is_permutation(existing->directories, record.log_dirs)) {
      partitions_.broker_restarted(view, request.broker_id, true, record.log_dirs, decision.records);
    }
  } else {
    partitions_.broker_restarted(view, request.broker_id, clean, record.log_dirs, decision.records);
    log::info(kModule, "Registering broker {} as incarnation {} with epoch {}, {}; {} partition(s) change.",
              request.broker_id, request.incarnation_id.to_string(), epoch,
              clean ? "after a clean stop" : "as new or after an unclean stop", decision.records.size());
  }
  record.broker_epoch = epoch;
  // The registration comes last: if only a part of this gets through, the broker tries again and the rest is made up
  // for.
  decision.records.add(record, version.register_broker_record());
  return decision;
}

Decided<protocol::UnregisterBrokerResponse> ClusterControl::unregister_broker(const ControlView& view,
                                                                              std::int32_t broker) const {
  const BrokerRegistration* existing = view.image.cluster().broker(broker);
  if (existing == nullptr) {
    return reject(ErrorCode::kBrokerIdNotRegistered, fmt::format("Broker ID {} is not currently registered", broker));
  }
  Decision<protocol::UnregisterBrokerResponse> decision{.atomic = false};
  partitions_.broker_is_gone(view, broker, decision.records);
  protocol::UnregisterBrokerRecord record;
  record.broker_id = broker;
  record.broker_epoch = existing->epoch;
  decision.records.add(record, 0);
  return decision;
}

Decided<protocol::ControllerRegistrationResponse> ClusterControl::register_controller(
    const ControlView& view, const protocol::ControllerRegistrationRequest& request) {
  if (!view.version().has_controller_registration()) {
    return reject(ErrorCode::kUnsupportedVersion,
                  "The current metadata.version is too old to support controller registrations.");
  }
  auto record = registration_record<protocol::RegisterControllerRecord>(request);
  record.controller_id = request.controller_id;
  Decision<protocol::ControllerRegistrationResponse> decision;
  decision.records.add(record, 0);
  return decision;
}

Decided<protocol::UnregisterControllerResponse> ClusterControl::unregister_controller(
    const ControlView& view, std::int32_t controller, std::int32_t self) {
  if (controller == self) {
    return reject(ErrorCode::kInvalidRequest, "The active controller cannot unregister itself.");
  }
  if (!view.version().has_controller_unregistration()) {
    return reject(ErrorCode::kUnsupportedVersion,
                  "The metadata.version of this cluster is too old to unregister controllers.");
  }
  if (!view.image.cluster().controllers.contains(controller)) {
    return reject(ErrorCode::kControllerIdNotRegistered, fmt::format("Controller {} is not registered.", controller));
  }
  Decision<protocol::UnregisterControllerResponse> decision;
  protocol::UnregisterControllerRecord record;
  record.controller_id = controller;
  decision.records.add(record, 0);
  return decision;
}

Decided<protocol::AllocateProducerIdsResponse> ClusterControl::allocate_producer_ids(
    const ControlView& view, BrokerIdAndEpoch broker, std::int64_t min_first) {
  constexpr std::int32_t kBlockSize = 1000;
  if (ApiError error = view.check_broker_epoch(broker.id, broker.epoch); error.failed()) return std::unexpected(error);
  const std::int64_t first = std::max({view.image.producer_ids().next_producer_id, min_first, std::int64_t{0}});
  if (first > INT64_MAX - kBlockSize) return reject(ErrorCode::kUnknownServerError, "Producer ids are exhausted.");
  Decision<protocol::AllocateProducerIdsResponse> decision{
      .response = {.producer_id_start = first, .producer_id_len = kBlockSize}};
  const protocol::ProducerIdsRecord record{
      .broker_id = broker.id, .broker_epoch = broker.epoch, .next_producer_id = first + kBlockSize};
  decision.records.add(record, 0);
  return decision;
}

void ClusterControl::fence(const ControlView& view, const ReplicaIds& brokers, RecordList& out) const {
  partitions_.brokers_stop_leading(view, brokers, out);
  for (const std::int32_t id : brokers) {
    out.add(BrokerChange{.broker_id = id, .broker_epoch = view.image.cluster().broker(id)->epoch, .fenced = kFence}, 0);
  }
}

void ClusterControl::note_directories(const ControlView& view, const protocol::BrokerHeartbeatRequest& request,
                                      RecordList& out) const {
  const BrokerRegistration& broker = *view.image.cluster().broker(request.broker_id);
  if (view.version().has_directory_assignment()) {
    std::vector<Uuid> online;
    for (const Uuid& directory : broker.directories) {
      if (std::ranges::find(request.offline_log_dirs, directory) == request.offline_log_dirs.end()) {
        online.push_back(directory);
      } else {
        partitions_.directory_goes_offline(view, broker.id, directory, out);
        log::warn(kModule, "Log directory {} of broker {} went offline.", directory.to_string(), broker.id);
      }
    }
    if (online.size() != broker.directories.size()) {
      BrokerChange record{.broker_id = broker.id, .broker_epoch = broker.epoch};
      record.log_dirs = std::move(online);
      out.add(record, 2);
    }
  }
  if (!view.version().has_cordoned_directories() || !request.cordoned_log_dirs) return;
  // Absent so far means not known, which is not the same as none.
  const std::set<Uuid> cordoned(request.cordoned_log_dirs->begin(), request.cordoned_log_dirs->end());
  if (broker.cordoned_directories && std::ranges::equal(*broker.cordoned_directories, cordoned)) return;
  BrokerChange record{.broker_id = broker.id, .broker_epoch = broker.epoch};
  record.cordoned_log_dirs = *request.cordoned_log_dirs;
  out.add(record, 3);
}

Decided<ClusterControl::HeartbeatReply> ClusterControl::heartbeat(const ControlView& view,
                                                                  const protocol::BrokerHeartbeatRequest& request,
                                                                  std::int64_t registration_offset,
                                                                  BrokerHeartbeats& heartbeats) const {
  const std::int32_t broker = request.broker_id;
  if (ApiError error = view.check_broker_epoch(broker, request.broker_epoch); error.failed()) {
    return std::unexpected(std::move(error));
  }
  const auto [current, next] =
      heartbeats.next_state(broker, {request.want_fence, request.want_shut_down, request.current_metadata_offset},
                            registration_offset, [&] { return partitions_.has_leaderships(view, broker); });
  Decision<HeartbeatReply> decision{.records = {}, .response = {}, .atomic = false};
  RecordList& records = decision.records;
  if (current != next) {
    log::info(kModule, "Broker {} with epoch {} {}.", broker, request.broker_epoch,
              next == BrokerControlState::kUnfenced             ? "is now unfenced"
              : next == BrokerControlState::kFenced             ? "is now fenced"
              : next == BrokerControlState::kControlledShutdown ? "is now in controlled shutdown"
                                                                : "may now shut down");
    switch (next) {
      case BrokerControlState::kFenced:
        DOHLE_MARK("controller.session_ended");
        [[fallthrough]];
      case BrokerControlState::kShutdownNow:
        fence(view, {broker}, records);
        break;
      case BrokerControlState::kUnfenced: {
        BrokerChange record{.broker_id = broker, .broker_epoch = request.broker_epoch};
        record.fenced = kUnfence;
        records.add(record, 0);
        partitions_.broker_may_lead(view, broker, records);
        break;
      }
      case BrokerControlState::kControlledShutdown:
        if (!view.image.cluster().broker(broker)->in_controlled_shutdown) {
          BrokerChange record{.broker_id = broker, .broker_epoch = request.broker_epoch};
          record.in_controlled_shutdown = kEnterControlledShutdown;
          records.add(record, 1);
        }
        partitions_.brokers_stop_leading(view, {broker}, records);
        break;
    }
  }
  heartbeats.touch(broker, is_fenced(next), request.current_metadata_offset);
  note_directories(view, request, records);
  decision.response.response.is_caught_up = request.current_metadata_offset >= registration_offset;
  decision.response.response.is_fenced = is_fenced(next);
  decision.response.response.should_shut_down = next == BrokerControlState::kShutdownNow;
  // It is on its way out, and comes back as another incarnation.
  if (next == BrokerControlState::kShutdownNow) heartbeats.end_session({broker, request.broker_epoch});
  decision.response.in_controlled_shutdown = next == BrokerControlState::kControlledShutdown;
  return decision;
}

void ClusterControl::fence_ended(const ControlView& view, BrokerIdAndEpoch ended, BrokerHeartbeats& heartbeats,
                                 RecordList& out) const {
  const BrokerRegistration* broker = view.image.cluster().broker(ended.id);
  if (broker == nullptr || broker->epoch != ended.epoch || broker->fenced) return;
  log::warn(kModule, "Fencing broker {}: connection refused.", ended.id);
  fence(view, {ended.id}, out);
  heartbeats.fence(ended.id);
  heartbeats.end_session(ended);
}

bool ClusterControl::fence_stale(const ControlView& view, runtime::MonotonicTime now, BrokerHeartbeats& heartbeats,
                                 RecordList& out) const {
  ReplicaIds ids;
  // Without the ELR an ISR cannot become empty, so each broker must see what the one before did to the partitions.
  while (ids.empty() || view.elr_enabled()) {
    const auto stale = heartbeats.take_expired(now);
    if (!stale) break;
    const BrokerRegistration* broker = view.image.cluster().broker(stale->id);
    if (broker == nullptr) heartbeats.remove(stale->id);
    if (broker == nullptr || broker->epoch != stale->epoch) continue;  // an incarnation that is over
    if (!broker->fenced) {
      DOHLE_MARK("controller.session_ended");
      log::warn(kModule, "Fencing broker {}: its session has expired.", stale->id);
    }
    ids.push_back(stale->id);
  }
  if (ids.empty()) return false;
  fence(view, ids, out);
  for (const std::int32_t id : ids) heartbeats.fence(id);
  return true;
}

}  // namespace dohle::metadata
