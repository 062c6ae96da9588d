#include "state/state_store.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace dohle::v1::streams::detail {
namespace {

class ObjectCursor final : public RawCursor {
 public:
  ObjectCursor(StateStore& store, const ByteQuery& query) : store_(store), cursor_(store, query) {}

  bool next(RawEntry& out) override {
    if (!cursor_.next()) return false;
    store_.key_codec().read(store_.changelog_topic(), cursor_.key(), out.key);
    store_.value_codec().read(store_.changelog_topic(), cursor_.value(), out.value);
    out.timestamp_ms = cursor_.timestamp_ms();
    out.window = cursor_.window();
    return true;
  }

 private:
  StateStore& store_;
  Cursor cursor_;
};

CacheEntry::Extra& extra_of(CacheEntry& entry) {
  if (!entry.extra) entry.extra = std::make_unique<CacheEntry::Extra>();
  return *entry.extra;
}

}  // namespace

StateStore::StateStore(const StoreDefinition& definition, std::string changelog_topic, ByteStore& rows,
                       TaskContext& task)
    : definition_(definition),
      changelog_topic_(std::move(changelog_topic)),
      rows_(rows),
      task_(task),
      time_limit_ms_(task.retention_time_ms) {}

bool StateStore::matches(const StoreSignature& signature) const {
  return definition_.kind == signature.kind && *definition_.key.id == *signature.key &&
         *definition_.value.id == *signature.value;
}

bool StateStore::get(const void* key, Window at, RawEntry& out) {
  StoredValue stored;
  if (!read(key_bytes(key).text(), at, stored)) return false;
  value_codec().read(changelog_topic_, *stored.bytes, out.value);
  out.timestamp_ms = stored.timestamp_ms;
  return true;
}

PutResult StateStore::put(const void* key, Window at, const void* value, std::optional<std::int64_t> timestamp_ms) {
  if (is_read_only_) fail_record("Global store " + definition_.name + " is read-only");
  if (at.start_ms < 0 || at.end_ms < at.start_ms || timestamp_ms.value_or(0) < 0) {
    fail_record("Store " + definition_.name + " was given a negative time, or a window that ends before it starts");
  }
  task_.is_commit_needed = true;
  return write(key_bytes(key).text(), at, value_bytes(value).bytes(),
               timestamp_ms.value_or(task_.record->timestamp_ms));
}

std::unique_ptr<RawCursor> StateStore::scan(const StoreQuery& query) {
  if (!query.prefix.is_null()) {
    return std::make_unique<ObjectCursor>(*this, ByteQuery{.from_key = query.prefix, .is_prefix = true});
  }
  const Serialized from = key_bytes(query.from_key);
  const Serialized to = key_bytes(query.to_key);
  return std::make_unique<ObjectCursor>(
      *this, ByteQuery{from.bytes(), to.bytes(), query.backward, query.from_ms, query.to_ms, query.latest_start_ms});
}

bool StateStore::read(std::string_view key, Window /*at*/, StoredValue& out) {
  count_read();
  return read_row(key, out);
}

bool StateStore::read_published(std::string_view key, Window at, StoredValue& out) {
  const ScopedValue mode(reads_published_, static_cast<bool>(listener_));
  return read(key, at, out);
}

PutResult StateStore::write(std::string_view key, Window /*at*/, Bytes value, std::int64_t timestamp_ms) {
  count_write(value);
  write_row(key, value, timestamp_ms);
  return PutResult::kLatest;
}

void StateStore::restore(const ConsumerRecord& record) {
  store_row(record.key.text(), record.value, record.timestamp_ms);
}

void StateStore::bounds(const ByteQuery& query, std::int64_t /*segment*/, std::string& from, std::string& to) const {
  from = query.from_key.text();
  if (!query.to_key.is_null()) to.append(query.to_key.text()).push_back('\0');
  if (!query.is_prefix) return;
  // The first key after all those with the prefix. There is none if the prefix has only 0xff bytes.
  to.assign(from, 0, from.find_last_not_of('\xff') + 1);
  if (!to.empty()) to.back() = static_cast<char>(static_cast<unsigned char>(to.back()) + 1);
}

void StateStore::store_row(std::string_view row, Bytes value, std::int64_t timestamp_ms) {
  if (value.is_null()) return rows_.remove(row);
  const Scratch stored;
  append_number(*stored, timestamp_ms);
  rows_.put(row, stored->append(value.text()));
}

bool StateStore::load_row(std::string_view row, StoredValue& out) {
  const Scratch stored;
  if (!rows_.get(row, *stored)) return false;
  FieldReader fields(*stored);
  out.timestamp_ms = fields.number<std::int64_t>();
  *out.bytes = fields.rest();
  return true;
}

void StateStore::log(std::string_view key, Bytes value, std::int64_t timestamp_ms,
                     std::span<const Header> headers) const {
  if (!definition_.logging) return;
  if (definition_.logs_headers) headers = task_.record->headers;
  task_.send({changelog_topic_, task_.id.partition, timestamp_ms, key, value, headers, {}, true});
}

CacheEntry& StateStore::load_entry(std::string_view row) {
  ++task_.metrics.cache_misses;
  StoredValue stored;
  const bool is_present = load_row(row, stored);
  CacheEntry& entry = cache_->insert(row);
  entry.is_present = entry.was_present = is_present;
  entry.value = *stored.bytes;
  entry.timestamp_ms = stored.timestamp_ms;
  return entry;
}

bool StateStore::read_row(std::string_view row, StoredValue& out) {
  if (!cache_) return load_row(row, out);
  CacheEntry* entry = cache_->find(row);
  task_.metrics.cache_hits += entry != nullptr ? 1 : 0;
  if (entry == nullptr) entry = &load_entry(row);
  if (!entry->is_dirty) cache_->touch(*entry, false);
  if (entry->is_dirty && reads_published_) {
    if (!entry->extra || !entry->extra->old_value) return false;
    out.bytes->assign(*entry->extra->old_value);
    out.timestamp_ms = entry->extra->old_timestamp_ms;
    return true;
  }
  out.bytes->assign(entry->value);
  out.timestamp_ms = entry->timestamp_ms;
  return entry->is_present;
}

void StateStore::write_row(std::string_view row, Bytes value, std::int64_t timestamp_ms) {
  if (value.is_null()) timestamp_ms = task_.record->timestamp_ms;
  if (!cache_) {
    store_row(row, value, timestamp_ms);
    return log_row(row, value, timestamp_ms);
  }
  CacheEntry* entry = cache_->find(row);
  if (entry == nullptr) {
    // Most sessions are replaced before they are published; knowing that they were absent saves their tombstones.
    const bool needs_previous = needs_old_values_ || definition_.kind == StoreKind::kSession;
    entry = needs_previous ? &load_entry(row) : &cache_->insert(row);
  }
  if (needs_old_values_ && !entry->is_dirty && entry->is_present) {
    extra_of(*entry).old_value = entry->value;
    entry->extra->old_timestamp_ms = entry->timestamp_ms;
  }
  entry->is_present = !value.is_null();
  entry->value = value.text();
  entry->timestamp_ms = timestamp_ms;
  entry->topic = task_.origin.topic;
  entry->partition = task_.origin.partition;
  entry->offset = task_.origin.offset;
  entry->is_unstored = true;
  if (entry->extra) entry->extra->headers.clear();
  if (listener_ && !task_.record->headers.empty()) append_headers(extra_of(*entry).headers, task_.record->headers);
  cache_->touch(*entry, true);
}

void StateStore::enable_cache() {
  if (definition_.kind == StoreKind::kVersioned || definition_.retain_duplicates) return;
  if (definition_.caching && !cache_) cache_ = std::make_unique<RecordCache>(task_);
}

bool StateStore::set_listener(std::function<void(const StoreUpdate&)> listener, bool needs_old_values) {
  if (!cache_) return false;
  listener_ = std::move(listener);
  needs_old_values_ = needs_old_values_ || needs_old_values;
  return true;
}

// Unstored entries are the newest dirty ones, since a write moves its entry to the end.
void StateStore::write_through() {
  if (!cache_) return;
  for (auto entry = cache_->dirty().rbegin(); entry != cache_->dirty().rend() && entry->is_unstored; ++entry) {
    store_row(entry->key, entry->bytes(), entry->timestamp_ms);
    entry->is_unstored = false;
  }
}

void StateStore::publish(CacheEntry& entry) {
  if (std::exchange(entry.is_unstored, false)) store_row(entry.key, entry.bytes(), entry.timestamp_ms);
  const bool was_present = std::exchange(entry.was_present, entry.is_present);
  const std::unique_ptr<CacheEntry::Extra> extra = std::move(entry.extra);
  cache_->touch(entry, false);
  if (!was_present && !entry.is_present) return;
  const ScopedValue origin(task_.origin, Origin{entry.topic, entry.partition, entry.offset});
  log_row(entry.key, entry.bytes(), entry.timestamp_ms);
  if (!listener_) return;

  // A node downstream may write to this entry.
  const Scratch value;
  *value = entry.value;
  std::vector<Header> headers;
  if (extra && !extra->headers.empty()) headers = FieldReader(extra->headers).headers();
  const RawRecord cause{.timestamp_ms = entry.timestamp_ms, .headers = headers};
  const ScopedValue record(task_.record, &cause);
  const Scratch buffer;
  listener_({decode(entry.key, *buffer), entry.is_present ? Bytes(*value) : Bytes(),
             extra && extra->old_value ? Bytes(*extra->old_value) : Bytes()});
}

void StateStore::flush() {
  while (is_dirty()) publish(cache_->dirty().front());
}

void StateStore::evict() {
  if (!cache_->evict_clean() && is_dirty()) publish(cache_->dirty().front());
}

Cursor::Cursor(StateStore& store, const ByteQuery& query) : store_(store), query_(query) {
  if (!query.from_key.is_null()) query_.from_key = from_key_->assign(query.from_key.text());
  if (!query.to_key.is_null()) query_.to_key = to_key_->assign(query.to_key.text());
  segments_ = store.segments(query_);
  has_segments_ = segments_.first <= segments_.last;
  ++store.counts_.scans;
  store.write_through();
}

bool Cursor::load_page() {
  if (!is_segment_open_) {
    if (!has_segments_) return false;
    from_->clear();
    to_->clear();
    store_.bounds(query_, query_.backward ? segments_.last : segments_.first, *from_, *to_);
    has_segments_ = segments_.first < segments_.last;
    if (has_segments_) {
      std::int64_t& segment = query_.backward ? segments_.last : segments_.first;
      segment = store_.next_segment(segment, query_.backward);
      has_segments_ = segments_.first <= segments_.last;
    }
    if (!to_->empty() && *from_ >= *to_) return true;
  }
  constexpr std::size_t kMaxPageRows = 512;
  constexpr std::size_t kMaxPageBytes = std::size_t{64} << 10U;
  struct {
    std::size_t rows_left;
    std::size_t last_row = 0;
  } page{page_rows_};
  page_->clear();
  is_segment_open_ = false;
  store_.rows_.scan({*from_, *to_}, query_.backward, [this, &page](std::string_view row, std::string_view value) {
    page.last_row = page_->size();
    append_sized(*page_, row);
    append_sized(*page_, value);
    is_segment_open_ = --page.rows_left == 0 || page_->size() >= kMaxPageBytes;
    return !is_segment_open_;
  });
  unread_ = FieldReader(*page_);
  if (is_segment_open_) {
    const std::string_view last = FieldReader(std::string_view(*page_).substr(page.last_row)).sized().text();
    query_.backward ? void(to_->assign(last)) : from_->assign(last).push_back('\0');
    // Nothing comes before the empty key, which as an upper bound would mean "none".
    is_segment_open_ = query_.backward ? *from_ < *to_ : to_->empty() || *from_ < *to_;
    page_rows_ = std::min(page_rows_ * 4, kMaxPageRows);
  }
  return true;
}

bool Cursor::next() {
  while (true) {
    while (unread_.rest().empty()) {
      if (!load_page()) return false;
    }
    key_ = store_.decode(unread_.sized().text(), *key_buffer_);
    FieldReader value(unread_.sized().text());
    if (!store_.selects(query_, key_)) continue;
    timestamp_ms_ = value.number<std::int64_t>();
    value_ = value.rest();
    return true;
  }
}

// A zero byte becomes 00 FF, and 00 00 ends the key.
void append_ordered_key(std::string& out, std::string_view key) {
  for (std::size_t zero = key.find('\0'); zero != std::string_view::npos; zero = key.find('\0')) {
    out.append(key.substr(0, zero + 1)).push_back('\xff');
    key.remove_prefix(zero + 1);
  }
  out.append(key).append(2, '\0');
}

std::string_view read_ordered_key(std::string_view bytes, std::string& buffer) {
  FieldReader fields(bytes);
  (void)fields.last_number<std::int16_t>();
  bytes = fields.rest();
  if (bytes.find('\0') == std::string_view::npos) return bytes;
  buffer.clear();
  for (std::size_t i = 0; i < bytes.size(); i += bytes[i] == '\0' ? 2 : 1) buffer.push_back(bytes[i]);
  return buffer;
}

}  // namespace dohle::v1::streams::detail
