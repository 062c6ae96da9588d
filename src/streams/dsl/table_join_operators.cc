// Joins that look up a table by key: of a stream with a table or global table, and of two tables.
#include <algorithm>
#include <utility>
#include <vector>

#include "dsl/operators.h"
#include "state/buffered_record.h"

namespace dohle::v1::streams::detail {
namespace {

// With a grace period, records wait in a store under: 0, time, key, 32-bit sequence number.
class StreamTableJoin final : public Operator {
 public:
  explicit StreamTableJoin(LookupJoin join) : join_(std::move(join)) {}

  void init() override {
    lookup_ = join_.table.open(node(), Reading::kLatest);
    if (join_.buffer_store.empty()) return;
    buffer_ = &node().store(join_.buffer_store);
    std::int64_t newest_ms = kNoTimeMs;
    for (Cursor entry(*buffer_, {}); entry.next();) {
      const BufferKey key = parse(entry.key());
      oldest_ms_ = std::min(oldest_ms_, key.time_ms);
      newest_ms = std::max(newest_ms, key.time_ms);
      sequence_ = std::max(sequence_, key.sequence);
    }
    clock_.open(task(), join_.buffer_store, newest_ms);
  }

  void process_raw(const RawRecord& record) override {
    if (record.value == nullptr) return drop(dropped::kNullValue);
    if (buffer_ == nullptr || record.key == nullptr || record.timestamp_ms < due_ms()) return join(record);
    hold(record);
    clock_.observe(record.timestamp_ms, node().watermark_ms());
    advance_time(kNoTimeMs);
  }

  void advance_time(std::int64_t time_ms) override {
    if (buffer_ == nullptr) return;
    clock_.advance(time_ms, node().watermark_ms());
    if (oldest_ms_ > due_ms()) return;
    const Scratch from;
    append_number(from->assign(1, '\0'), std::exchange(oldest_ms_, kEndOfTimeMs));
    for (Cursor entry(*buffer_, {.from_key = *from}); entry.next();) {
      const BufferKey key = parse(entry.key());
      if (key.time_ms > due_ms()) {
        oldest_ms_ = key.time_ms;
        return;
      }
      release(key.key, BufferedRecord::decode(entry.value()));
      write_buffer(entry.key(), {});
    }
  }

  [[nodiscard]] std::int64_t held_time_ms() const override { return oldest_ms_; }

 private:
  struct BufferKey {
    std::int64_t time_ms;
    std::uint32_t sequence;
    std::string_view key;
  };

  static BufferKey parse(std::string_view bytes) {
    FieldReader fields(bytes);
    (void)fields.take(1);
    return {fields.number<std::int64_t>(), fields.last_number<std::uint32_t>(), fields.rest()};
  }

  [[nodiscard]] std::int64_t due_ms() const { return subtract_ms(clock_.time_ms(), join_.grace_ms); }

  // The changelog has wall-clock timestamps.
  void write_buffer(std::string_view key, Bytes value) {
    const RawRecord untimed{.timestamp_ms = kNoTimeMs};
    const ScopedValue record(task().record, &untimed);
    buffer_->write(key, {}, value, kNoTimeMs);
    task().is_commit_needed = true;
  }

  void hold(const RawRecord& record) {
    const Scratch key;
    append_number(key->assign(1, '\0'), record.timestamp_ms);
    buffer_->key_codec().append(buffer_->changelog_topic(), record.key, *key);
    append_number(*key, sequence_ = (sequence_ + 1) & 0x7fffffffU);
    const Serialized value = buffer_->value_bytes(record.value);
    BufferedRecord held = BufferedRecord::current(task());
    held.new_value = value.bytes();
    const Scratch encoded;
    held.encode(*encoded);
    write_buffer(*key, *encoded);
    oldest_ms_ = std::min(oldest_ms_, record.timestamp_ms);
  }

  void release(std::string_view key_bytes, const BufferedRecord& held) {
    const ScopedValue origin(task().origin, held.origin(task()));
    task().guard(node().name(), [&] {
      const Deserialized key = buffer_->key_from(key_bytes);
      const Deserialized value = buffer_->value_from(held.new_value);
      join({key.get(), value.get(), held.timestamp_ms, held.headers});
    });
  }

  void join(const RawRecord& record) const {
    const auto emit = [&](const void* other, std::int64_t /*timestamp_ms*/) {
      if (other == nullptr && join_.join.kind == kInner) return;
      const Computed joined(*join_.join.joiner, record.key, record.value, other);
      if (!joined.was_called()) return drop(dropped::kNullArgument);
      forward({record.key, joined.get(), record.timestamp_ms, record.headers});
    };
    Computed selected;
    const void* key = join_.key_selector ? selected.compute(*join_.key_selector, record.key, record.value) : record.key;
    if (key != nullptr) return lookup_(key, record.timestamp_ms, emit);
    join_.join.kind == kInner ? drop(dropped::kNullJoinKey) : emit(nullptr, kNoTimeMs);
  }

  LookupJoin join_;
  TableLookup lookup_;
  StateStore* buffer_ = nullptr;
  OperatorClock clock_;                    // only with a buffer
  std::int64_t oldest_ms_ = kEndOfTimeMs;  // in the buffer
  std::uint32_t sequence_ = 0;
};

// The joined row, or null if a side that the join requires is missing.
const void* join_rows(const Join& join, const void* key, const void* left, const void* right, Computed& out) {
  const bool exists = join.kind == kInner  ? left != nullptr && right != nullptr
                      : join.kind == kLeft ? left != nullptr
                                           : left != nullptr || right != nullptr;
  return exists ? out.compute(*join.joiner, key, left, right) : nullptr;
}

// One side of the join of two tables.
class TableJoin final : public Operator {
 public:
  TableJoin(Join join, bool is_left, TableView other, TableOutput output, std::string self_join)
      : join_(std::move(join)),
        is_left_(is_left),
        other_(std::move(other)),
        output_(std::move(output)),
        self_join_(std::move(self_join)) {}

  void init() override {
    lookup_ = other_.open(node(), Reading::kPublished);
    if (self_join_.empty() || task().config.repeats_java_faults) return;
    side_ = task().intern(self_join_ + (is_left_ ? " left" : " right"));
    other_side_ = task().intern(self_join_ + (is_left_ ? " right" : " left"));
    for (const std::string& store : other_.stores) node().store(store).track_updates();
  }

  void process_raw(const RawRecord& update) override {
    if (update.key == nullptr) return drop(dropped::kNullKey);
    if (output_.is_input_versioned && !update.is_latest) return drop(dropped::kOutOfOrder);
    // The update of one key can make a suppression emit another.
    for (TableUpdate* cause = task().table_update; side_ != nullptr && cause != nullptr; cause = cause->cause) {
      if (task().table_update->key == cause->key) cause->receivers.push_back(side_);
    }
    const ScopedValue reading(task().joined_side, other_side_);
    lookup_(update.key, kEndOfTimeMs, [&](const void* other, std::int64_t other_ms) {
      const ScopedValue read(task().joined_side, static_cast<const std::string*>(nullptr));
      const bool needs_other = is_left_ ? join_.kind == kInner : join_.kind != kOuter;
      if (other == nullptr && (needs_other || (update.value == nullptr && update.old_value == nullptr))) return;
      const auto joined = [&](const void* own, Computed& out) {
        return join_rows(join_, update.key, is_left_ ? own : other, is_left_ ? other : own, out);
      };
      Computed new_value;
      Computed old_value;
      forward({update.key, joined(update.value, new_value), std::max(update.timestamp_ms, other_ms), update.headers,
               output_.sends_old_values ? joined(update.old_value, old_value) : nullptr, update.is_latest});
    });
  }

 private:
  Join join_;
  bool is_left_;
  TableView other_;
  TableOutput output_;
  std::string self_join_;
  const std::string* side_ = nullptr;  // only in a self-join
  const std::string* other_side_ = nullptr;
  TableLookup lookup_;
};

}  // namespace

ProcessorFactory lookup_join(const LookupJoin& join) { return factory_of<StreamTableJoin>(join); }

ProcessorFactory table_join(const Join& join, bool is_left, const TableView& other, const TableOutput& output,
                            const std::string& self_join) {
  return factory_of<TableJoin>(join, is_left, other, output, self_join);
}

TableView joined_view(const Join& join, const TableView& left, const TableView& right) {
  const auto open = [join, open_left = left.open, open_right = right.open](TaskNode& node,
                                                                           Reading reading) -> TableLookup {
    return [join, in_left = open_left(node, reading), in_right = open_right(node, reading)](
               const void* key, std::int64_t /*as_of_ms*/, ValueReceiver receive) {
      in_left(key, kEndOfTimeMs, [&](const void* left_value, std::int64_t left_ms) {
        in_right(key, kEndOfTimeMs, [&](const void* right_value, std::int64_t right_ms) {
          Computed joined;
          const void* value = join_rows(join, key, left_value, right_value, joined);
          receive(value, value != nullptr ? std::max(left_ms, right_ms) : kNoTimeMs);
        });
      });
    };
  };
  std::vector<std::string> stores = left.stores;
  stores.insert(stores.end(), right.stores.begin(), right.stores.end());
  return {in_java_set_order(stores, stores.size()), open};
}

}  // namespace dohle::v1::streams::detail
