// Changes of the voter set (KIP-853): AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter, and kraft.version, from which on
// the log names the voters. What is allowed decides the core.
#include <algorithm>

#include <base/log.h>
#include <fmt/format.h>

#include "raft_node.h"
#include "wire.h"

namespace dohle::raft {
namespace {

constexpr std::string_view kKRaftVersion = "kraft.version";
constexpr TimeMs kLongestWaitMs = 30'000;  // for a commit; who asked gave up long before

Allowed<> check_voter_key(const auto& request) {
  if (request.voter_id >= 0 && !request.voter_directory_id.is_zero()) return {};
  return refuse(ErrorCode::kInvalidRequest,
                fmt::format("A voter needs a non-negative id and the id of its metadata directory, not {} and {}.",
                            request.voter_id, request.voter_directory_id.to_string()));
}

template <typename Response>
Response answer(const Allowed<>& done) {
  if (done) return {.error_message = std::nullopt};
  return {.error_code = number(done.error().error), .error_message = done.error().why};
}

}  // namespace

// One at a time in an epoch, from the request to the commit.
class RaftNodeImpl::VoterChange {
 public:
  explicit VoterChange(RaftNodeImpl& node) : node_(node), epoch_(node.led_) { node_.changing_voters_ = epoch_; }
  ~VoterChange() {
    if (node_.changing_voters_ == epoch_) node_.changing_voters_ = LeaderEpoch(-1);
  }
  VoterChange(const VoterChange&) = delete;
  VoterChange& operator=(const VoterChange&) = delete;
  [[nodiscard]] Allowed<> still_leads() const {
    if (node_.is_leader() && node_.led_ == epoch_ && !node_.stopping_) return {};
    return refuse(ErrorCode::kNotLeaderOrFollower, "The leader of the quorum has changed meanwhile: try again.");
  }

 private:
  RaftNodeImpl& node_;
  LeaderEpoch epoch_;
};

Allowed<> RaftNodeImpl::may_ask_for_voters(const std::optional<Text>& cluster_id) const {
  if (!is_our_cluster(cluster_id)) {
    return refuse(ErrorCode::kInconsistentClusterId,
                  fmt::format("The request is for the cluster {}, and this is the cluster {}.", cluster_id->get(),
                              config_.cluster_id));
  }
  if (stopping_) return refuse(ErrorCode::kBrokerNotAvailable, "The leader of the quorum is stopping: try again.");
  if (!is_leader()) return refuse(ErrorCode::kNotLeaderOrFollower, "This controller does not lead the quorum.");
  if (changing_voters_ == led_) {
    return refuse(ErrorCode::kRequestTimedOut, "Another change of the voters is in progress: try again.");
  }
  return {};
}

// At the end of the log, behind everything that has an offset already.
Allowed<Offset> RaftNodeImpl::append_control(const std::vector<ControlRecord>& records) {
  flush_appends();
  const auto full = [] { return refuse(ErrorCode::kRequestTimedOut, "The disk of the metadata log is full."); };
  if (failed_) return refuse(ErrorCode::kKafkaStorageError, failed_->message);
  if (!queue_.empty()) return full();
  const auto appended = write_control_batch(led_, records);
  if (appended) return log_->end().offset.prev();
  if (appended.error().code == Errc::kNoSpace) return full();
  fail_stop(appended.error());
  return refuse(ErrorCode::kKafkaStorageError, appended.error().message);
}

runtime::Task<Allowed<>> RaftNodeImpl::voters_committed(Offset offset, TimeMs limit_ms) {
  // Wait from before the first suspension: after a change of leader, another record may be committed at this offset.
  runtime::Promise<Result<>> promise;
  auto future = promise.future();
  commit_waiters_.emplace(offset, promise);
  auto& executor = around_.shard.executor();
  const auto timer = executor.start_timer(std::chrono::milliseconds(limit_ms), [promise]() mutable {
    promise.try_set(fail(Errc::kTimedOut, "the new voters have not committed it in time"));
  });
  co_await settle();
  const Result<> done = co_await future;
  executor.cancel_timer(timer);
  if (done) co_return Allowed<>();
  const bool late = done.error().code == Errc::kTimedOut;
  co_return refuse(late ? ErrorCode::kRequestTimedOut : ErrorCode::kNotLeaderOrFollower,
                   late ? "The change is in the log, but a majority of the new voters has not confirmed it yet: see "
                          "`describe --replication` before trying again."
                        : "The leader of the quorum changed before the change was committed: see `describe --status`.");
}

// ---- add

// Which levels of kraft.version the new voter knows; and that its address is right.
runtime::Task<Allowed<>> RaftNodeImpl::ask_for_versions(Voter& voter) {
  const auto address = listener_address(voter.endpoints);
  if (!address) {
    co_return refuse(ErrorCode::kInvalidRequest,
                     fmt::format("Node {} has no listener {}, by which controllers talk to each other here.",
                                 voter.key.id, config_.listener));
  }
  const auto unreachable = [&](std::string_view why) {
    return refuse(ErrorCode::kRequestTimedOut,
                  fmt::format("Node {} cannot be reached at {}, where it should listen for {}: {}.", voter.key.id,
                              address->to_string(), config_.listener, why));
  };
  if (around_.outbound == nullptr) co_return unreachable("this node has no connections to other nodes");
  protocol::ApiVersionsRequest request;
  request.client_software_name = Text("dohle");
  request.client_software_version = Text("4.4.0");
  const auto reply = co_await around_.outbound->call(*address, std::move(request));
  if (!reply) co_return unreachable(reply.error().message);
  if (reply->response.error_code != 0) {
    co_return unreachable(protocol::name(static_cast<ErrorCode>(reply->response.error_code)));
  }
  for (const auto& feature : reply->response.supported_features) {
    if (feature.name != kKRaftVersion) continue;
    voter.min_kraft_version = feature.min_version;
    voter.max_kraft_version = feature.max_version;
  }
  co_return Allowed<>();
}

runtime::Task<Allowed<>> RaftNodeImpl::add_voter(Voter voter, std::int32_t timeout_ms, bool until_committed) {
  if (auto may = core_.check_add(voter.key); !may) co_return may;
  const auto pass = gate_.enter();
  const VoterChange change(*this);
  if (auto asked = co_await ask_for_versions(voter); !asked) co_return asked;
  if (auto leads = change.still_leads(); !leads) co_return leads;
  DOHLE_CO_ASSIGN(const auto voters, core_.add(voter, now()));
  DOHLE_CO_ASSIGN(const auto offset, append_control({voters_record(voters)}));
  log::info("raft", "node {} is a voter from offset {} on, one of {}", voter.key.to_string(), offset.value(),
            voters.size());
  if (!until_committed) {
    co_await settle();
    co_return Allowed<>();
  }
  const TimeMs limit = std::clamp<TimeMs>(timeout_ms, config_.request_timeout_ms, kLongestWaitMs);
  co_return co_await voters_committed(offset, limit);
}

runtime::Task<protocol::AddRaftVoterResponse> RaftNodeImpl::handle(const protocol::AddRaftVoterRequest& request,
                                                                   RequestContext) {
  using Response = protocol::AddRaftVoterResponse;
  if (auto may = may_ask_for_voters(request.cluster_id); !may) co_return answer<Response>(may);
  if (auto valid = check_voter_key(request); !valid) co_return answer<Response>(valid);
  Voter voter{.key = {request.voter_id, request.voter_directory_id}, .endpoints = from_listeners(request.listeners)};
  co_return answer<Response>(co_await add_voter(std::move(voter), request.timeout_ms, request.ack_when_committed));
}

// ---- remove

runtime::Task<Allowed<>> RaftNodeImpl::remove_voter(ReplicaKey voter) {
  DOHLE_CO_ASSIGN(const auto voters, core_.remove(voter));
  const auto pass = gate_.enter();
  const VoterChange change(*this);
  DOHLE_CO_ASSIGN(const auto offset, append_control({voters_record(voters)}));
  log::info("raft", "node {} is no longer a voter from offset {} on; {} are left", voter.to_string(), offset.value(),
            voters.size());
  co_return co_await voters_committed(offset, kLongestWaitMs);
}

runtime::Task<protocol::RemoveRaftVoterResponse> RaftNodeImpl::handle(const protocol::RemoveRaftVoterRequest& request,
                                                                      RequestContext) {
  using Response = protocol::RemoveRaftVoterResponse;
  if (auto may = may_ask_for_voters(request.cluster_id); !may) co_return answer<Response>(may);
  if (auto valid = check_voter_key(request); !valid) co_return answer<Response>(valid);
  co_return answer<Response>(co_await remove_voter({request.voter_id, request.voter_directory_id}));
}

// ---- update

UpdateVoterReply RaftNodeImpl::update_voter(const UpdateVoterCall& call) {
  auto updated = core_.handle(call, now());
  UpdateVoterReply reply = std::move(updated.reply);
  if (updated.to_append && (changing_voters_ == led_ || !is_leader() || stopping_)) {
    reply.head.error = ErrorCode::kRequestTimedOut;
  } else if (updated.to_append) {
    if (const auto done = append_control({voters_record(*updated.to_append)}); !done)
      reply.head.error = done.error().error;
    log::info("raft", "voter {} has reported new endpoints or versions", call.voter.key.to_string());
  }
  return reply;
}

runtime::Task<protocol::UpdateRaftVoterResponse> RaftNodeImpl::handle(const protocol::UpdateRaftVoterRequest& request,
                                                                      RequestContext context) {
  UpdateVoterReply reply;
  if (!is_our_cluster(request.cluster_id)) {
    reply.head.error = ErrorCode::kInconsistentClusterId;
    co_return wire::to_response(reply, context);
  }
  UpdateVoterCall call = wire::to_call(request);
  if (!listener_address(call.voter.endpoints)) call.voter.endpoints.clear();  // unreachable from here
  if (is_leader() && !stopping_ && call.epoch == led_ && has_new_address(call.voter)) {
    // The voter asks again until the log has its address. Apache Kafka takes INVALID_REQUEST for a fatal error.
    reply.head = {ErrorCode::kRequestTimedOut, led_, config_.node_id, core_.leader_endpoints()};
    runtime::spawn(verify_and_update_voter(std::move(call)));
  } else {
    reply = update_voter(call);
  }
  co_await settle();
  co_return wire::to_response(reply, context);
}

// ---- kraft.version

Result<Offset> RaftNodeImpl::upgrade_kraft_version(LeaderEpoch epoch, std::int16_t version, bool validate_only) {
  if (!is_leader() || epoch != led_ || stopping_) return fail(Errc::kNotLeader, "this node does not lead the quorum");
  const auto voters = core_.upgrade(version);
  if (!voters) return fail(Errc::kInvalidRequest, voters.error().why);
  if (!*voters || validate_only) return log_->end().offset.prev();
  const auto offset = append_control({kraft_version_record(version), voters_record(**voters)});
  if (!offset) return fail(Errc::kInvalidRequest, offset.error().why);
  log::info("raft", "kraft.version is {} from offset {} on, and the log names the {} voters", version, offset->value(),
            (*voters)->size());
  runtime::spawn(settle_detached());
  return *offset;
}

}  // namespace dohle::raft
