// The store of suppress(): the latest update of each key, ordered by the time the key first arrived with. It is always
// in memory and does not use its ByteStore, so it is restored from the beginning of its changelog.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "state/buffered_record.h"
#include "state/state_store.h"

namespace dohle::v1::streams::detail {

class SuppressionBuffer final : public StateStore {
 public:
  using StateStore::StateStore;
  ~SuppressionBuffer() override;

  // Replaces the key's update, but keeps its prior value and its place in the order.
  void add(std::string_view key, BufferedRecord record);
  // The result is valid until the next change.
  [[nodiscard]] std::optional<BufferedRecord> find(std::string_view key) const;
  // Removes the oldest entry, and returns its key and encoded record. The buffer must not be empty.
  [[nodiscard]] std::pair<std::string, std::string> take_oldest();

  [[nodiscard]] bool has_entry_until(std::int64_t time_ms) const {
    return !order_.empty() && order_.begin()->first <= time_ms;
  }
  // Of the records, which need not be the time they are ordered by. They are tracked from the first call on.
  [[nodiscard]] std::int64_t oldest_timestamp_ms();
  [[nodiscard]] std::int64_t record_count() const { return static_cast<std::int64_t>(entries_.size()); }
  [[nodiscard]] std::int64_t accounted_bytes() const { return accounted_bytes_; }

  void restore(const ConsumerRecord& record) override;
  void flush() override;

 private:
  struct Entry {
    std::string encoded;
    std::int64_t time_ms = 0;
    std::int64_t timestamp_ms = 0;
    std::int64_t accounted_bytes = 0;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  void insert(std::string_view key, const BufferedRecord& record);
  std::pair<std::string, std::string> extract(Entries::iterator entry);
  void account(const Entries::value_type& entry, int sign);
  void mark_dirty(std::string_view key);

  Entries entries_;
  std::set<std::pair<std::int64_t, std::string_view>> order_;  // views the keys of entries_
  std::optional<std::multiset<std::int64_t>> timestamps_;
  std::set<std::string, std::less<>> dirty_keys_;
  std::int64_t accounted_bytes_ = 0;
  std::int64_t charged_bytes_ = 0;
};

}  // namespace dohle::v1::streams::detail
