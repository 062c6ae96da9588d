// Controller: CreateTopics, DeleteTopics, CreatePartitions, and what they answer when the whole request fails.
#include <controller/controller_state.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

protocol::CreateTopicsResponse failure(const protocol::CreateTopicsRequest& request, const ApiError& error) {
  protocol::CreateTopicsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.topics.emplace_back();
    result.name = topic.name.str();
    set_error(result, error);
  }
  return response;
}

protocol::DeleteTopicsResponse failure(const protocol::DeleteTopicsRequest& request, const ApiError& error) {
  protocol::DeleteTopicsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.name.reset();
    if (topic.name) result.name = topic.name->str();
    result.topic_id = topic.topic_id;
    result.error_code = error.number();
  }
  for (const Text& name : request.topic_names) {
    auto& result = response.responses.emplace_back();
    result.name = name.str();
    result.error_code = error.number();
  }
  return response;
}

protocol::CreatePartitionsResponse failure(const protocol::CreatePartitionsRequest& request, const ApiError& error) {
  protocol::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.results.emplace_back();
    result.name = topic.name.str();
    set_error(result, error);
  }
  return response;
}

// A request without any time is refused before it is looked at, as Kafka does; with some, it waits for its commit.
template <typename Request>
bool has_no_time(const Request& request) {
  return request.timeout_ms <= 0;
}

// Since these versions a request beyond the quota is refused; older ones are carried out, and their clients wait.
constexpr std::int16_t kStrictCreateTopics = 6;
constexpr std::int16_t kStrictDeleteTopics = 5;
constexpr std::int16_t kStrictCreatePartitions = 3;

std::string_view user_of(std::string_view principal) { return principal.substr(principal.find(':') + 1); }

template <typename Decide>
auto decide_within(MutationAllowance allowance, ControlView view, Decide decide) {
  view.mutations = &allowance;
  auto decided = decide(view);
  if (decided) decided->response.throttle_time_ms = allowance.throttle_time_ms();
  return decided;
}

ApiError out_of_time() { return ApiError::without_message(ErrorCode::kRequestTimedOut); }

}  // namespace

MutationAllowance Controller::allowance(const Term& term, const ControllerRequestContext& context,
                                        std::int16_t strict_from) {
  return managers_->mutations.allowance(term.image->security(), user_of(context.principal), context.client_id,
                                        context.api_version >= strict_from, shard_.clock().now());
}

runtime::Task<protocol::CreateTopicsResponse> Controller::execute(const protocol::CreateTopicsRequest& request,
                                                                  ControllerRequestContext context) {
  if (has_no_time(request)) co_return failure(request, out_of_time());
  auto done = co_await write<protocol::CreateTopicsResponse>([this, &request, &context](Term& term) {
    return decide_within(allowance(term, context, kStrictCreateTopics), term.view(), [&](ControlView view) {
      const auto reports = raft_.health_reports();
      view.health = reports;
      return managers_->topics.create_topics(view, request, context.forwarded);
    });
  });
  co_return done ? std::move(*done) : failure(request, done.error());
}

runtime::Task<protocol::DeleteTopicsResponse> Controller::execute(const protocol::DeleteTopicsRequest& request,
                                                                  ControllerRequestContext context) {
  if (!config_.delete_topic_enable) {
    co_return failure(request,
                      context.api_version < 3 ? ErrorCode::kInvalidRequest : ErrorCode::kTopicDeletionDisabled);
  }
  if (has_no_time(request)) co_return failure(request, out_of_time());
  auto done = co_await write<protocol::DeleteTopicsResponse>([this, &request, &context](Term& term) {
    return decide_within(allowance(term, context, kStrictDeleteTopics), term.view(),
                         [&](const ControlView& view) { return managers_->topics.delete_topics(view, request); });
  });
  co_return done ? std::move(*done) : failure(request, done.error());
}

runtime::Task<protocol::CreatePartitionsResponse> Controller::execute(const protocol::CreatePartitionsRequest& request,
                                                                      ControllerRequestContext context) {
  if (has_no_time(request)) co_return failure(request, out_of_time());
  auto done = co_await write<protocol::CreatePartitionsResponse>([this, &request, &context](Term& term) {
    return decide_within(allowance(term, context, kStrictCreatePartitions), term.view(), [&](ControlView view) {
      const auto reports = raft_.health_reports();
      view.health = reports;
      return managers_->topics.create_partitions(view, request);
    });
  });
  co_return done ? std::move(*done) : failure(request, done.error());
}

}  // namespace dohle::metadata
