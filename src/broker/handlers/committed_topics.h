// What OffsetCommit, TxnOffsetCommit and OffsetDelete share: they name partitions alike, and the coordinator of the
// group gets those that exist.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <base/text.h>
#include <base/uuid.h>
#include <metadata/image.h>
#include <protocol/error_code.h>
#include <security/authorizer.h>

namespace dohle::broker {

// Finds the rows of a response's topics, by id or by name. Nobody else may add rows meanwhile.
template <typename Response>
class TopicRows {
 public:
  TopicRows(Response& response, bool by_id) : response_(response), by_id_(by_id) {
    for (const auto& topic : response.topics) {
      if constexpr (kHasIds) {
        indexes_.emplace(key_of(topic.name, topic.topic_id), indexes_.size());
      } else {
        indexes_.emplace(key_of(topic.name, {}), indexes_.size());
      }
    }
  }

  auto& find_or_add(std::string_view name, const Uuid& id = {}) {
    const auto [at, is_new] = indexes_.try_emplace(key_of(name, id), response_.topics.size());
    if (!is_new) return response_.topics[at->second];
    auto& topic = response_.topics.emplace_back();
    topic.name = Text(name);
    if constexpr (kHasIds) topic.topic_id = id;
    return topic;
  }

 private:
  using Key = std::pair<Uuid, std::string>;
  static constexpr bool kHasIds = requires(Response response) { response.topics[0].topic_id; };

  [[nodiscard]] Key key_of(std::string_view name, const Uuid& id) const {
    return by_id_ ? Key(id, "") : Key(Uuid{}, name);
  }

  Response& response_;
  bool by_id_;
  std::map<Key, std::size_t> indexes_;
};

// Moves what can be committed into `known`, under name and id both; the rest is refused in `response`.
template <typename Request, typename Response>
void sort_out_topics(const metadata::MetadataImage& image, const security::Access& access, const Request& request,
                     bool by_id, Request& known, Response& response) {
  using protocol::ErrorCode;
  TopicRows rows(response, by_id);
  for (const auto& topic : request.topics) {
    const auto* found = by_id ? image.topics().find(TopicId{topic.topic_id}) : image.topics().find(topic.name.get());
    typename decltype(request.topics)::value_type valid;
    valid.name = found == nullptr ? topic.name : Text(found->name);
    valid.topic_id = found == nullptr ? topic.topic_id : found->id.uuid;
    ErrorCode error = by_id && found == nullptr ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition;
    const bool is_denied =
        error != ErrorCode::kUnknownTopicId && !access.allows_topic(security::AclOperation::kRead, valid.name);
    if (is_denied) error = ErrorCode::kTopicAuthorizationFailed;
    for (const auto& partition : topic.partitions) {
      if (!is_denied && found != nullptr && found->find(partition.partition_index) != nullptr) {
        valid.partitions.push_back(partition);
        continue;
      }
      auto& row = rows.find_or_add(valid.name, valid.topic_id).partitions.emplace_back();
      row.partition_index = partition.partition_index;
      row.error_code = number(error);
    }
    if ((is_denied || found == nullptr) && topic.partitions.empty()) {
      (void)rows.find_or_add(valid.name, valid.topic_id);
    }
    if (!valid.partitions.empty()) known.topics.push_back(std::move(valid));
  }
}

// What the coordinator has answered joins what was refused before.
template <typename Response>
void join_topics(Response& response, bool by_id, const Response& committed) {
  TopicRows rows(response, by_id);
  for (const auto& topic : committed.topics) {
    auto& row = rows.find_or_add(topic.name, topic.topic_id);
    row.partitions.insert(row.partitions.end(), topic.partitions.begin(), topic.partitions.end());
  }
}

}  // namespace dohle::broker
