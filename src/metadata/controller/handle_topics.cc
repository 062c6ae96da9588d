// Controller: CreateTopics, DeleteTopics, CreatePartitions.
#include <chrono>
#include <cstdlib>
#include <utility>

#include <controller/controller_state.h>
#include <controller/partitions/replication_defaults.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

// Since these versions a request beyond the quota is refused; older ones are carried out, and their clients wait.
constexpr std::int16_t kStrictCreateTopics = 6;
constexpr std::int16_t kStrictDeleteTopics = 5;
constexpr std::int16_t kStrictCreatePartitions = 3;

std::string_view user_of(std::string_view principal) { return principal.substr(principal.find(':') + 1); }

}  // namespace

template <typename Request, typename Decide>
runtime::Task<typename Request::Response> Controller::mutate_topics(
    const Request& request, ControllerRequestContext context, std::int16_t strict_from, Decide decide) {
  // A request without any time is rejected before it is looked at, as Kafka does; with some, it waits for its commit.
  if (request.timeout_ms <= 0) {
    co_return error_response(request, ApiError::without_message(ErrorCode::kRequestTimedOut));
  }
  co_return co_await respond(request, [&](const Term& term) {
    MutationAllowance allowance =
        managers_->mutations.allowance(term.image->security(), user_of(context.principal), context.client_id,
                                       context.api_version >= strict_from, shard_.clock().now());
    const auto reports = raft_.health_reports();
    ControlView view = term.view();
    view.mutations = &allowance;
    view.health = reports;
    const std::optional<std::int64_t> formed_ms = managers_->first_registration_ms;
    view.is_forming = formed_ms && std::cmp_greater_equal(raft_.voters().size(), kDefaultReplicationFactor) &&
                      std::chrono::milliseconds(std::abs(shard_.clock().wall_ms() - *formed_ms)) < kClusterFormationTime;
    auto decided = decide(view);
    if (decided) decided->response.throttle_time_ms = allowance.throttle_time_ms();
    return decided;
  });
}

runtime::Task<protocol::CreateTopicsResponse> Controller::execute(const protocol::CreateTopicsRequest& request,
                                                                  ControllerRequestContext context) {
  co_return co_await mutate_topics(request, context, kStrictCreateTopics, [&](const ControlView& view) {
    return managers_->topics.create_topics(view, request, context.forwarded);
  });
}

runtime::Task<protocol::DeleteTopicsResponse> Controller::execute(const protocol::DeleteTopicsRequest& request,
                                                                  ControllerRequestContext context) {
  if (!config_.delete_topic_enable) {
    co_return error_response(request,
                             context.api_version < 3 ? ErrorCode::kInvalidRequest : ErrorCode::kTopicDeletionDisabled);
  }
  co_return co_await mutate_topics(request, context, kStrictDeleteTopics, [&](const ControlView& view) {
    return managers_->topics.delete_topics(view, request);
  });
}

runtime::Task<protocol::CreatePartitionsResponse> Controller::execute(const protocol::CreatePartitionsRequest& request,
                                                                      ControllerRequestContext context) {
  co_return co_await mutate_topics(request, context, kStrictCreatePartitions, [&](const ControlView& view) {
    return managers_->topics.create_partitions(view, request);
  });
}

}  // namespace dohle::metadata
