// The foreign-key join of two tables (KIP-213). A left row subscribes to its foreign key through a topic. The task that
// has the right row stores the subscription under: foreign key with its size, primary key. It responds through a second
// topic, now and whenever the right row changes. A response counts only if the left value still has the same hash.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "dsl/internal_formats.h"
#include "dsl/operators.h"

namespace dohle::v1::streams::detail {
namespace {

using Instruction = Subscription::Instruction;

// The last header of a response whose right value has no bytes, which the format cannot tell from null.
constexpr std::string_view kEmptyValueHeader = "__streams.empty.value";

// One node of the join.
class ForeignKeyOperator final : public Operator {
 public:
  ForeignKeyOperator(ForeignKeyStep step, ForeignKeyJoin join) : step_(step), join_(std::move(join)) {}

  // Serdes see the subscription topic with a suffix, so that a schema registry keeps their subjects apart.
  void init() override {
    const std::string prefix = task().application_id + "-";
    primary_key_topic_ = prefix + join_.subscription_topic + "-pk";
    foreign_key_topic_ = prefix + join_.subscription_topic + "-fk";
    hash_topic_ = prefix + join_.subscription_topic + "-vh";
    response_topic_ = prefix + join_.response_topic;
    if (step_ == ForeignKeyStep::kStore || step_ == ForeignKeyStep::kNotify) store_ = &node().store(join_.store);
    if (step_ == ForeignKeyStep::kRespond) lookup_ = join_.right.open(node(), Reading::kPublished);
    if (step_ == ForeignKeyStep::kResolve) lookup_ = join_.left.open(node(), Reading::kPublished);
  }

  void process_raw(const RawRecord& record) override {
    switch (step_) {
      case ForeignKeyStep::kSubscribe:
        return subscribe(record);
      case ForeignKeyStep::kStore:
        return store_subscription(record);
      case ForeignKeyStep::kRespond:
        return respond_to_subscription(record);
      case ForeignKeyStep::kNotify:
        return notify_subscribers(record);
      case ForeignKeyStep::kResolve:
        return resolve_response(record);
    }
  }

 private:
  static std::string_view bytes_of(const RawRecord& record) {
    if (record.value == nullptr) fail_record("A record of a foreign-key join has no value");
    return *static_cast<const std::string_view*>(record.value);
  }
  [[nodiscard]] Serialized foreign_key_bytes(const void* key) const {
    return {*join_.right_key.codec, foreign_key_topic_, key};
  }
  void append_hash(std::string& out, const void* left_value) const {
    if (left_value != nullptr)
      append_value_hash(out, Serialized(*join_.left_value.codec, hash_topic_, left_value).text());
  }
  void respond(const Subscription& subscription, Bytes value, std::int64_t timestamp_ms) const {
    const Deserialized key(*join_.left_key.codec, primary_key_topic_, subscription.primary_key);
    const Scratch encoded;
    SubscriptionResponse{subscription.hash, value}.encode(*encoded);
    const RoutedBytes response{*encoded, subscription.primary_partition};
    std::span<const Header> headers = task().record->headers;
    std::vector<Header> marked;
    if (!value.is_null() && value.size() == 0 && !task().config.repeats_java_faults) {
      marked.assign(headers.begin(), headers.end());
      marked.push_back({kEmptyValueHeader, Bytes()});
      headers = marked;
    }
    forward({key.get(), &response, timestamp_ms, headers});
  }

  void subscribe(const RawRecord& update) const {
    if (join_.is_left_versioned && !update.is_latest) return drop(dropped::kOutOfOrder);
    if (update.value == nullptr && update.old_value == nullptr) return;
    Computed old_key;
    Computed new_key;
    if (update.old_value != nullptr) old_key.compute(*join_.extractor, update.key, update.old_value);
    if (update.value != nullptr) new_key.compute(*join_.extractor, update.key, update.value);
    const bool has_moved = old_key.get() != nullptr &&
                           foreign_key_bytes(old_key.get()).bytes() != foreign_key_bytes(new_key.get()).bytes();

    const Scratch hash;
    append_hash(*hash, update.value);
    const Serialized primary_key(*join_.left_key.codec, primary_key_topic_, update.key);
    const auto send = [&](const void* foreign_key, Instruction instruction) {
      const Scratch encoded;
      Subscription{instruction, *hash, primary_key.text(), task().id.partition}.encode(*encoded);
      const RoutedBytes subscription{*encoded};
      forward({foreign_key, &subscription, update.timestamp_ms, update.headers});
    };
    if (join_.join.kind == kInner && new_key.get() == nullptr) {
      if (update.value != nullptr) drop(dropped::kNullJoinKey);
      if (has_moved) send(old_key.get(), Instruction::kDeleteAndRespond);
      return;
    }
    if (has_moved) send(old_key.get(), Instruction::kDelete);
    // This change makes all earlier responses stale, including one that would have deleted the row's result.
    const bool needs_response = !task().config.repeats_java_faults || has_moved || join_.join.kind == kLeft;
    send(new_key.get(), needs_response ? Instruction::kRespondAlways : Instruction::kRespondIfFound);
  }

  void store_subscription(const RawRecord& record) const {
    const Subscription subscription = Subscription::decode(bytes_of(record));
    if (record.key != nullptr) {
      const Scratch key;
      append_sized(*key, foreign_key_bytes(record.key).bytes());
      const bool is_deleted = subscription.instruction <= Instruction::kDeleteAndRespond;
      store_->write(key->append(subscription.primary_key), {}, is_deleted ? Bytes() : bytes_of(record),
                    record.timestamp_ms);
    } else if (subscription.instruction != Instruction::kRespondAlways) {
      return drop(dropped::kNullJoinKey);
    }
    forward(record);
  }

  void respond_to_subscription(const RawRecord& record) const {
    const Subscription subscription = Subscription::decode(bytes_of(record));
    if (subscription.instruction == Instruction::kDelete) return;
    const auto found = [&](const void* value, std::int64_t timestamp_ms) {
      if (value == nullptr && subscription.instruction == Instruction::kRespondIfFound) return;
      if (subscription.instruction == Instruction::kDeleteAndRespond) value = nullptr;
      respond(subscription, Serialized(*join_.right_value.codec, response_topic_, value).bytes(),
              std::max(record.timestamp_ms, timestamp_ms));
    };
    record.key != nullptr ? lookup_(record.key, kEndOfTimeMs, found) : found(nullptr, kNoTimeMs);
  }

  void notify_subscribers(const RawRecord& update) const {
    if (update.key == nullptr) return drop(dropped::kNullKey);
    if (join_.is_right_versioned && !update.is_latest) return drop(dropped::kOutOfOrder);
    const Scratch prefix;
    append_sized(*prefix, foreign_key_bytes(update.key).bytes());
    const Serialized value(*join_.right_value.codec, response_topic_, update.value);
    for (Cursor entry(*store_, {.from_key = *prefix}); entry.next() && entry.key().starts_with(*prefix);) {
      respond(Subscription::decode(entry.value()), value.bytes(), update.timestamp_ms);
    }
  }

  void resolve_response(const RawRecord& record) const {
    if (record.key == nullptr) return drop(dropped::kNullKey);
    SubscriptionResponse response = SubscriptionResponse::decode(bytes_of(record));
    std::span<const Header> headers = record.headers;
    if (!headers.empty() && headers.back().key == kEmptyValueHeader) {
      headers = headers.first(headers.size() - 1);
      if (response.value.is_null()) response.value = std::string_view("");
    }
    lookup_(record.key, kEndOfTimeMs, [&](const void* left, std::int64_t /*timestamp_ms*/) {
      const Scratch hash;
      append_hash(*hash, left);
      if (*hash != response.hash) return drop(dropped::kStaleResponse);
      const Deserialized right(*join_.right_value.codec, response_topic_, response.value);
      Computed joined;
      if (left != nullptr && (right.get() != nullptr || join_.join.kind == kLeft)) {
        joined.compute(*join_.join.joiner, record.key, left, right.get());
      }
      forward({record.key, joined.get(), record.timestamp_ms, headers});
    });
  }

  ForeignKeyStep step_;
  ForeignKeyJoin join_;
  StateStore* store_ = nullptr;  // of the subscriptions
  TableLookup lookup_;
  std::string primary_key_topic_;
  std::string foreign_key_topic_;
  std::string hash_topic_;
  std::string response_topic_;
};

}  // namespace

ProcessorFactory foreign_key_step(ForeignKeyStep step, const ForeignKeyJoin& join) {
  return factory_of<ForeignKeyOperator>(step, join);
}

}  // namespace dohle::v1::streams::detail
