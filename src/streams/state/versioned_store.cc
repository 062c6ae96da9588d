// The versioned key-value store. Its changelog is that of a key-value store, with the version as the timestamp.
//
//   version   0, ordered key, inverted timestamp   ->  1 and the value, or 0 for a tombstone; newest first
//   expiry    1, timestamp, key                    ->  empty: when this time leaves the history, older versions go
//   metadata  2                                    ->  observed time
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "state/state_store.h"

namespace dohle::v1::streams::detail {
namespace {

class VersionedStore final : public StateStore {
 public:
  VersionedStore(const StoreDefinition& definition, std::string topic, ByteStore& rows, TaskContext& task)
      : StateStore(definition, std::move(topic), rows, task) {
    if (std::string metadata; rows.get(kObservedKey, metadata)) {
      stored_newest_ms_ = FieldReader(metadata).number<std::int64_t>();
      set_newest_ms(stored_newest_ms_);
    }
  }

  bool read(std::string_view key, Window at, StoredValue& out) override {
    count_read();
    const std::int64_t as_of_ms = at.start_ms;
    if (as_of_ms < 0 || !find(key, as_of_ms < history_from_ms() ? kEndOfTimeMs : as_of_ms, out)) return false;
    if (out.timestamp_ms > as_of_ms || !out.bytes->starts_with('\1')) return false;
    out.bytes->erase(0, 1);
    return true;
  }

  PutResult write(std::string_view key, Window /*at*/, Bytes value, std::int64_t timestamp_ms) override {
    count_write(value);
    // Compaction keeps the last record of a key, so that must be its latest version.
    const bool is_compacted = task().config.has_compacted_changelogs;
    if (!is_compacted || timestamp_ms >= history_from_ms()) log(key, value, timestamp_ms);
    // Nothing can be newer than a record that advances the observed time.
    StoredValue latest;
    const bool is_older =
        timestamp_ms < newest_ms() && find(key, kEndOfTimeMs, latest) && latest.timestamp_ms > timestamp_ms;
    if (!insert(key, value, timestamp_ms)) {
      task().drop(dropped::kExpired, definition().name);
      task().report_late(dropped::kExpired.cause);
      return PutResult::kExpired;
    }
    if (is_older && is_compacted) {
      const std::string_view row = *latest.bytes;
      log(key, row.starts_with('\1') ? Bytes(row.substr(1)) : Bytes(), latest.timestamp_ms);
    }
    return is_older ? PutResult::kOlder : PutResult::kLatest;
  }

  void restore(const ConsumerRecord& record) override {
    if (record.timestamp_ms < 0) fail_record("The record has no timestamp");
    if (insert(record.key.text(), record.value, record.timestamp_ms)) return;
    // The writer accepted it under an earlier watermark, and it may be the key's latest version.
    if (!task().config.has_compacted_changelogs) return;
    put_version(record.key.text(), record.value, record.timestamp_ms);
    drop_superseded(record.key.text(), record.timestamp_ms);
  }

  void flush() override {
    if (std::exchange(stored_newest_ms_, newest_ms()) == newest_ms()) return;
    const Scratch metadata;
    append_number(*metadata, newest_ms());
    rows().put(kObservedKey, *metadata);
  }

 private:
  static constexpr std::string_view kObservedKey = "\2";
  static constexpr std::size_t kKeysPerScan = 1024;

  // The versions of a key that are not newer than a time.
  struct Versions {
    Versions(std::string_view key, std::int64_t newest_ms) {
      from->push_back('\0');
      append_ordered_key(*from, key);
      to->assign(*from).back() = '\1';
      append_number(*from, kEndOfTimeMs - newest_ms);
    }
    Scratch from;
    Scratch to;
  };

  [[nodiscard]] std::int64_t history_from_ms() const { return subtract_ms(observed_ms(), definition().retention_ms); }

  bool find(std::string_view key, std::int64_t as_of_ms, StoredValue& out) {
    const Versions versions(key, as_of_ms);
    bool is_found = false;
    rows().scan({*versions.from, *versions.to}, false, [&](std::string_view row, std::string_view value) {
      out.timestamp_ms = subtract_ms(kEndOfTimeMs, FieldReader(row).last_number<std::int64_t>());
      out.bytes->assign(value);
      is_found = true;
      return false;
    });
    return is_found;
  }

  void put_version(std::string_view key, Bytes value, std::int64_t timestamp_ms) {
    const Scratch bytes;
    bytes->assign(1, value.is_null() ? '\0' : '\1').append(value.text());
    rows().put(*Versions(key, timestamp_ms).from, *bytes);
  }

  bool insert(std::string_view key, Bytes value, std::int64_t timestamp_ms) {
    if (timestamp_ms < history_from_ms()) return false;
    set_newest_ms(std::max(newest_ms(), timestamp_ms));
    put_version(key, value, timestamp_ms);
    const Scratch entry;
    append_number(entry->assign(1, '\1'), timestamp_ms);
    rows().put(entry->append(key), {});
    expire();
    return true;
  }

  void expire() override {
    constexpr std::int64_t kMinIntervalMs = 1000;
    if (history_from_ms() < add_ms(expired_to_ms_, std::max(kMinIntervalMs, definition().retention_ms / 4))) return;
    std::string from(1, '\1');
    std::string to(1, '\1');
    append_number(from, expired_to_ms_);
    append_number(to, expired_to_ms_ = history_from_ms());
    while (true) {
      const std::vector<std::string> due = rows().first_keys({from, to}, kKeysPerScan);
      if (due.empty()) return;
      for (const std::string& entry : due) {
        FieldReader fields(std::string_view(entry).substr(1));
        const auto timestamp_ms = fields.number<std::int64_t>();
        drop_superseded(fields.rest(), timestamp_ms);
        rows().remove(entry);
      }
      from = due.back();
    }
  }

  // Drops the versions before this one, and this one too if it is a tombstone.
  void drop_superseded(std::string_view key, std::int64_t timestamp_ms) {
    const Versions versions(key, timestamp_ms);
    const Scratch value;
    if (rows().get(*versions.from, *value) && value->starts_with('\1')) versions.from->push_back('\0');
    for (const std::string& row : rows().first_keys({*versions.from, *versions.to}, kKeysPerScan)) rows().remove(row);
  }

  std::int64_t stored_newest_ms_ = kNoTimeMs;
  std::int64_t expired_to_ms_ = 0;
};

}  // namespace

std::unique_ptr<StateStore> make_versioned_store(const StoreDefinition& definition, std::string topic, ByteStore& rows,
                                                 TaskContext& task) {
  return std::make_unique<VersionedStore>(definition, std::move(topic), rows, task);
}

}  // namespace dohle::v1::streams::detail
