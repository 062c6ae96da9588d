// DeleteTopics: topics are named or given by id, each at most once.
#include <map>
#include <utility>

#include <base/collections.h>
#include <controller/partitions/topic_control.h>
#include <metadata/error_responses.h>
#include <protocol/messages/remove_topic_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

// How often the request has each name and each id.
struct Wanted {
  std::map<std::string, int> names;
  std::map<Uuid, int> ids;
};

void answer(protocol::DeleteTopicsResponse& response, std::optional<std::string> name, const Uuid& id,
            const ApiError& error) {
  auto& result = response.responses.emplace_back();
  result.name = std::move(name);
  result.topic_id = id;
  set_error(result, error);
}

Wanted sort_out(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& response) {
  Wanted wanted;
  for (const Text& name : request.topic_names) ++wanted.names[name.str()];
  for (const auto& topic : request.topics) {
    if (!topic.name && topic.topic_id.is_zero()) {
      answer(response, std::nullopt, kZeroUuid,
             {ErrorCode::kInvalidRequest, "Neither topic name nor id were specified."});
    } else if (!topic.name) {
      ++wanted.ids[topic.topic_id];
    } else if (topic.topic_id.is_zero()) {
      ++wanted.names[topic.name->str()];
    } else {
      answer(response, topic.name->str(), topic.topic_id,
             {ErrorCode::kInvalidRequest, "You may not specify both topic name and topic id."});
    }
  }
  return wanted;
}

}  // namespace

Decided<protocol::DeleteTopicsResponse> TopicControl::delete_topics(
    const ControlView& view, const protocol::DeleteTopicsRequest& request) const {
  Decision<protocol::DeleteTopicsResponse> decision;
  protocol::DeleteTopicsResponse& response = decision.response;
  Wanted wanted = sort_out(request, response);
  for (const auto& [name, count] : wanted.names) {
    if (count > 1) answer(response, name, kZeroUuid, {ErrorCode::kInvalidRequest, "Duplicate topic name."});
  }
  for (const auto& [id, count] : wanted.ids) {
    if (count > 1) answer(response, std::nullopt, id, {ErrorCode::kInvalidRequest, "Duplicate topic id."});
  }
  std::map<Uuid, std::string> doomed;
  for (const auto& [id, count] : wanted.ids) {
    if (count > 1) continue;
    const TopicImage* topic = view.image.topics().find(TopicId{id});
    if (topic == nullptr) {
      answer(response, std::nullopt, id, ErrorCode::kUnknownTopicId);
    } else {
      doomed.emplace(id, topic->name);
    }
  }
  for (const auto& [name, count] : wanted.names) {
    if (count > 1) continue;
    const TopicImage* topic = view.image.topics().find(name);
    if (topic == nullptr) {
      answer(response, name, kZeroUuid, ErrorCode::kUnknownTopicOrPartition);
    } else if (find_or(wanted.ids, topic->id.uuid) > 1 || !doomed.emplace(topic->id.uuid, name).second) {
      doomed.erase(topic->id.uuid);
      answer(response, name, topic->id.uuid,
             {ErrorCode::kInvalidRequest, "The provided topic name maps to an ID that was already supplied."});
    }
  }
  for (const auto& [id, name] : doomed) {
    const std::size_t partitions = view.image.topics().find(TopicId{id})->partitions.size();
    ApiError error = configs_.check_unprotected(view, name, "Deleting");
    if (!error.failed()) error = view.take_partitions(partitions);
    if (!error.failed()) decision.records.add(protocol::RemoveTopicRecord{.topic_id = id}, 0);
    answer(response, name, id, error);
  }
  return finish_decision(std::move(decision));
}

}  // namespace dohle::metadata
