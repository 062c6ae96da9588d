#include "doctor/coordinator_census.h"

#include <variant>

#include <base/collections.h>
#include <protocol/coordinator_record.h>
#include <records/reader.h>

namespace dohle::app {

storage::BatchVisitor CoordinatorCensus::visitor_for(std::string_view topic) {
  const bool has_groups = topic == "__consumer_offsets";
  if (!has_groups && topic != "__transaction_state") return {};
  const auto note = has_groups ? &CoordinatorCensus::note_group : &CoordinatorCensus::note_transaction;
  const auto visit = [this, note](const records::RecordView& record) -> Result<> {
    if (record.key) (this->*note)(*record.key, record.value);
    return {};
  };
  return [this, visit](const records::BatchView& batch) {
    return batch.is_control() ? Result<>() : records::for_each(batch, visit, &decompressor_);
  };
}

void CoordinatorCensus::note_group(Bytes bytes, const std::optional<Bytes>& value) {
  const auto key = protocol::decode_group_key(bytes);
  if (!key) return;
  if (const auto* commit = std::get_if<protocol::OffsetCommitKey>(&*key)) {
    const auto entry = commits_.insert({commit->group.str(), {commit->topic.str(), commit->partition}}).first;
    if (!value) commits_.erase(entry);
  }
  const auto note_kind = [&](const Text& group, std::string_view kind) {
    if (value) {
      kinds_[group.str()] = kind;
    } else if (find_or(kinds_, group.str()) == kind) {
      kinds_.erase(group.str());  // one that changed its kind has the tombstone of the old one behind the new record
    }
  };
  if (const auto* one = std::get_if<protocol::GroupMetadataKey>(&*key)) note_kind(one->group, "classic");
  if (const auto* one = std::get_if<protocol::ConsumerGroupMetadataKey>(&*key)) note_kind(one->group_id, "consumer");
  if (const auto* one = std::get_if<protocol::ShareGroupMetadataKey>(&*key)) note_kind(one->group_id, "share");
  if (const auto* one = std::get_if<protocol::StreamsGroupMetadataKey>(&*key)) note_kind(one->group_id, "streams");
}

std::map<std::string, std::set<std::string>> CoordinatorCensus::groups() const {
  std::map<std::string, std::set<std::string>> out;
  for (const auto& [group, kind] : kinds_) out[std::string(kind)].insert(group);
  for (const auto& [group, partition] : commits_) {
    if (!kinds_.contains(group)) out["classic"].insert(group);
  }
  return out;
}

void CoordinatorCensus::note_transaction(Bytes key_bytes, const std::optional<Bytes>& value_bytes) {
  const auto key = protocol::decode_transaction_key(key_bytes);
  if (!key) return;
  const std::string id = std::get<protocol::TransactionLogKey>(*key).transactional_id.str();
  open_.erase(id);
  if (!value_bytes) return;
  const auto value = protocol::decode_transaction_value(protocol::TransactionLogKey::kType, *value_bytes);
  if (!value) return;
  static const std::map<int, std::string> kOpenStates{{1, "ongoing"}, {2, "committing"}, {3, "aborting"}};
  const int status = std::get<protocol::TransactionLogValue>(*value).transaction_status;
  if (kOpenStates.contains(status)) open_[id] = kOpenStates.at(status);
}

}  // namespace dohle::app
