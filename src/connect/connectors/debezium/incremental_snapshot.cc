#include "connectors/debezium/incremental_snapshot.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/collections.h>
#include <base/crc32c.h>
#include <base/log.h>
#include <connect/json_text.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/debezium/shared_settings.h"
#include "data/json_members.h"

namespace dohle::connect::debezium {
namespace {

// Debezium's own entries hold serialized Java objects, so this one has another name.
constexpr std::string_view kStateEntry = "incremental_snapshot_state";
constexpr std::string_view kWindowOpen = "snapshot-window-open";
constexpr std::string_view kWindowClose = "snapshot-window-close";
constexpr std::size_t kBeforeField = 0;
constexpr std::size_t kAfterField = 1;
constexpr std::size_t kSourceField = 2;
constexpr std::size_t kOperationField = 4;

const Value::List& list_at(const Value& map, std::string_view key) { return json_items(json_member(map, key)); }

std::string text_or_empty(const Value& value) {
  const auto* text = value.as<std::string>();
  return text == nullptr ? std::string() : *text;
}

Value encode_chunk_key(const ChunkKey& key) {
  return to_vector(key, [](const std::string& part) { return Value(base64_encode(as_bytes(part))); });
}

ChunkKey decode_chunk_key(const Value::List& parts) {
  ChunkKey out;
  for (const Value& part : parts) {
    const auto bytes = base64_decode(text_or_empty(part));
    if (!bytes) return {};
    out.emplace_back(bytes->begin(), bytes->end());
  }
  return out;
}

Value saved_query(const ChunkQuery& query) {
  return object({{"schema", query.table.schema},
                 {"table", query.table.table},
                 {"surrogate_key", query.surrogate_key},
                 {"filter", query.filter},
                 {"after", encode_chunk_key(query.after)},
                 {"up_to", encode_chunk_key(query.up_to)}});
}

ChunkQuery restored_query(const Value& saved) {
  return {.table = {std::string(saved.text_at("schema")), std::string(saved.text_at("table"))},
          .surrogate_key = std::string(saved.text_at("surrogate_key")),
          .filter = std::string(saved.text_at("filter")),
          .after = decode_chunk_key(list_at(saved, "after")),
          .up_to = decode_chunk_key(list_at(saved, "up_to"))};
}

// `pattern` is a name, possibly with quoted parts, or a regular expression.
bool names_table(const std::string& pattern, const TableName& table) {
  std::string plain = pattern;
  std::erase_if(plain, [](char c) { return c == '"' || c == '`'; });
  if (plain == table.text()) return true;
  const auto expression = NamePatterns::parse(pattern);
  return expression && expression->find(table.text());
}

bool any_names_table(const Value::List& patterns, const TableName& table) {
  return std::ranges::any_of(patterns, [&](const Value& one) { return names_table(text_or_empty(one), table); });
}

// Empty for a tombstone.
std::string operation_of(const SourceRecord& record) {
  const auto* envelope = record.value.value.as<Value::Struct>();
  if (envelope == nullptr || envelope->fields.size() <= kOperationField) return {};
  return text_or_empty(envelope->fields[kOperationField]);
}

// The topic does not tell, because several tables share one if their names have characters that it cannot have.
bool is_from_other_table(const SourceRecord& record, const std::string& schema, const std::string& table) {
  const auto* envelope = record.value.value.as<Value::Struct>();
  const auto* source = envelope == nullptr ? nullptr : envelope->fields[kSourceField].as<Value::Struct>();
  if (source == nullptr) return false;
  const Schema& names = *record.value.schema->fields[kSourceField].schema;
  const auto text_of = [&](std::string_view name) {
    const std::optional<std::size_t> index = names.field(name);
    return index ? text_or_empty(source->fields[*index]) : std::string();
  };
  return text_of("table") != table || text_of(names.field("schema") ? "schema" : "db") != schema;
}

const Schema& row_schema(const Schema& envelope) { return *envelope.fields[kAfterField].schema; }

// What distinguishes a row from the others of its table; empty if nothing does.
std::string row_identity(const TableLayout& table, const Value& key, const Schema& schema, const Value& row) {
  if (table.identity_fields.empty()) return key.is_null() ? "" : to_json(key);
  const auto* values = row.as<Value::Struct>();
  Value::List out;
  for (const std::string& name : table.identity_fields) {
    const std::optional<std::size_t> index = schema.field(name);
    if (values == nullptr || !index) return {};
    out.push_back(values->fields[*index]);
  }
  return to_json(std::move(out));
}

// A change replaces the chunk's row, which may be the only source of a large value that the change omits. If that value
// is newer than the change, the change that wrote it follows.
void fill_placeholders(const Chunk& chunk, const Value& row, const Schema& schema, Value& after) {
  const auto* placeholders = chunk.placeholders.as<Value::Struct>();
  const auto* known = row.as<Value::Struct>();
  auto* changed = after.as<Value::Struct>();
  if (placeholders == nullptr || known == nullptr || changed == nullptr) return;
  const std::vector<Field>& fields = row_schema(*chunk.table->envelope).fields;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const std::optional<std::size_t> index = schema.field(fields[i].name);
    if (!index || placeholders->fields[i].is_null() || known->fields[i].is_null()) continue;
    if (changed->fields[*index] == placeholders->fields[i]) changed->fields[*index] = known->fields[i];
  }
}

}  // namespace

std::string joined_warnings(std::initializer_list<std::string_view> warnings) {
  std::string out;
  for (const std::string_view warning : warnings) {
    if (!out.empty() && !warning.empty()) out += "; ";
    out += warning;
  }
  return out;
}

IncrementalSnapshot::IncrementalSnapshot(const Config& config, const Envelope& envelope, const Value& offset)
    : envelope_(envelope),
      accepts_table_signals_(has_signal_channel(config, "source")),
      is_read_only_(config.flag("read.only") || config.text("signal.data.collection").empty()),
      max_rows_(static_cast<std::size_t>(config.number("incremental.snapshot.chunk.size"))),
      max_bytes_(max_batch_bytes(config)),
      deletes_watermarks_(config.is("incremental.snapshot.watermarking.strategy", "insert_delete")) {
  const std::string& name = config.text("signal.data.collection");
  if (const std::size_t dot = name.find('.'); dot != std::string::npos) {
    signal_table_ = {name.substr(0, dot), name.substr(dot + 1)};
    signal_topic_ = table_topic(envelope.style(), signal_table_.schema, signal_table_.table);
  }
  if (offset.find("incremental_snapshot_collections") != nullptr) {
    gap_warning_ = "An incremental snapshot that Debezium began cannot be resumed; send its signal again";
    log::warn("connect", "{}", gap_warning_);
  }
  const auto state = parse_json(offset.text_at(kStateEntry));
  if (!state) return;
  is_paused_ = state->find("paused") != nullptr;
  if (gap_warning_.empty()) gap_warning_ = state->text_at("warning");
  for (const Value& table : list_at(*state, "tables")) tables_.push_back(restored_query(table));
  for (const Value& table : list_at(*state, "blocking")) blocking_.push_back(restored_query(table));
}

void IncrementalSnapshot::save(Value& offset) const {
  auto* entries = offset.as<Value::Map>();
  if ((tables_.empty() && blocking_.empty() && gap_warning_.empty()) || entries == nullptr) return;
  Value::Map state{{"tables", to_vector(tables_, saved_query)}};
  if (!blocking_.empty()) state.push_back({"blocking", to_vector(blocking_, saved_query)});
  if (is_paused_) state.push_back({"paused", true});
  if (!gap_warning_.empty()) state.push_back({"warning", gap_warning_});
  entries->push_back({kStateEntry, to_json(std::move(state))});
}

Result<> IncrementalSnapshot::process(std::vector<SourceRecord>& records, ChunkSource& source, const ChangeLog& changes,
                                      const SourceOf& source_of, std::int64_t now_ms) {
  if (signal_topic_.empty() && !window_) return {};
  std::vector<SourceRecord> out;
  out.reserve(records.size());
  for (SourceRecord& record : records) {
    on_change(record);
    std::vector<std::string> signal;  // id, type and data
    if (!signal_topic_.empty() && record.topic == signal_topic_ && operation_of(record) == "c" &&
        !is_from_other_table(record, signal_table_.schema, signal_table_.table)) {
      if (const auto* row = record.value.value.as<Value::Struct>()->fields[kAfterField].as<Value::Struct>()) {
        for (const Value& field : row->fields) signal.push_back(text_or_empty(field));
      }
    }
    out.push_back(std::move(record));
    if (signal.size() < 3) continue;
    if (window_ && !window_->end && signal[0] == window_->watermark) {
      close_window(source_of, now_ms, out);
    } else if (accepts_table_signals_) {
      DOHLE_TRY(on_table_signal(signal[1], signal[2], source));
    }
  }
  if (window_ && window_->end && changes.converted_up_to() >= *window_->end) close_window(source_of, now_ms, out);
  records = std::move(out);
  return {};
}

void IncrementalSnapshot::on_change(SourceRecord& record) {
  if (!window_ || !window_->chunk.table || record.topic != window_->chunk.table->topic) return;
  if (is_from_other_table(record, window_->chunk.table->schema, window_->chunk.table->table)) return;
  std::vector<RowImage>& rows = window_->chunk.rows;
  if (operation_of(record) == "t") std::ranges::fill(rows, RowImage());
  auto* change = record.value.value.as<Value::Struct>();
  if (change == nullptr) return;  // a tombstone follows its delete
  const Schema& schema = row_schema(*record.value.schema);
  for (const std::size_t image : {kAfterField, kBeforeField}) {
    const std::string identity = row_identity(*window_->chunk.table, record.key.value, schema, change->fields[image]);
    const auto changed = window_->rows_by_identity.find(identity);
    if (changed == window_->rows_by_identity.end()) continue;
    fill_placeholders(window_->chunk, rows[changed->second].value, schema, change->fields[kAfterField]);
    rows[changed->second] = {};
  }
}

void IncrementalSnapshot::ignore_signal(const std::string& why) {
  warning_ = "A signal was ignored: " + why;
  log::error("connect", "{}", warning_);
}

Result<> IncrementalSnapshot::on_table_signal(const std::string& type, const std::string& data, ChunkSource& source) {
  if (type.starts_with("snapshot-window-")) return {};
  const auto parsed = parse_json(data.empty() ? "{}" : data);
  if (parsed) return on_signal(type, *parsed, source);
  ignore_signal(fmt::format("the data of {} is not valid JSON", to_json(type)));
  return {};
}

Result<> IncrementalSnapshot::on_signal(const std::string& type, const Value& data, ChunkSource& source) {
  warning_.clear();
  if (type == "execute-snapshot") return on_execute(data, source);
  if (type == "stop-snapshot") {
    gap_warning_.clear();
    on_stop(data);
  } else if (type == "pause-snapshot" || type == "resume-snapshot") {
    is_paused_ = type == "pause-snapshot" && !tables_.empty();
  } else if (type == "log") {
    log::info("connect", "Signal: {}", to_json(data.text_at("message")));
  } else {
    ignore_signal(fmt::format("its type {} is unknown", to_json(type)));
  }
  return {};
}

Result<> IncrementalSnapshot::on_execute(const Value& data, ChunkSource& source) {
  DOHLE_ASSIGN(const std::vector<TableName> captured, source.captured_tables());
  const std::string kind = ascii_lower(data.text_at("type", "incremental"));
  if (kind != "incremental" && kind != "blocking") {
    ignore_signal(fmt::format("the snapshot type {} is neither incremental nor blocking", to_json(kind)));
    return {};
  }
  const Value::List& patterns = list_at(data, "data-collections");
  if (patterns.empty()) ignore_signal("execute-snapshot has no data-collections");
  for (const Value& pattern : patterns) {
    const auto is_named = [&](const TableName& table) { return names_table(text_or_empty(pattern), table); };
    if (std::ranges::none_of(captured, is_named)) ignore_signal(to_json(pattern) + " names no captured table");
  }
  for (const TableName& table : captured) {
    if (table == signal_table_ || !any_names_table(patterns, table)) continue;
    ChunkQuery query{.table = table,
                     .surrogate_key = std::string(data.text_at("surrogate-key")),
                     .filter = std::string(data.text_at("additional-condition"))};
    for (const Value& condition : list_at(data, "additional-conditions")) {
      if (names_table(std::string(condition.text_at("data-collection")), table))
        query.filter = condition.text_at("filter");
    }
    gap_warning_.clear();
    query.filter.erase(query.filter.find_last_not_of(" \t\r\n;") + 1);
    if (kind == "incremental") {
      tables_.push_back(std::move(query));
    } else {
      blocking_.push_back(std::move(query));
    }
  }
  return {};
}

void IncrementalSnapshot::on_stop(const Value& data) {
  const Value::List& patterns = list_at(data, "data-collections");
  const auto is_stopped = [&](const ChunkQuery& one) {
    return patterns.empty() || any_names_table(patterns, one.table);
  };
  if (!tables_.empty() && is_stopped(tables_.front())) {
    window_.reset();
    has_failed_once_ = false;
  }
  std::erase_if(tables_, is_stopped);
  std::erase_if(blocking_, is_stopped);
  if (blocking_.empty()) blocking_after_.reset();
  if (tables_.empty()) is_paused_ = false;
}

void IncrementalSnapshot::close_window(const SourceOf& source_of, std::int64_t now_ms, std::vector<SourceRecord>& out) {
  Window window = std::move(*window_);
  window_.reset();
  if (window.is_failed_read) return;
  ++chunks_;
  const TableLayout& table = *window.chunk.table;
  for (RowImage& row : window.chunk.rows) {
    if (row.value.is_null()) continue;
    out.push_back(envelope_.change(table, row_record("r", std::move(row)), {source_of(table), now_ms}));
  }
  ChunkQuery& query = tables_.front();
  query.after = std::move(window.chunk.last_key);
  if (query.after.empty() || query.after == query.up_to) end_table();
}

void IncrementalSnapshot::end_table() {
  log::info("connect", "Incremental snapshot of {} has ended", tables_.front().table.text());
  tables_.pop_front();
  has_failed_once_ = false;
}

Result<Chunk> IncrementalSnapshot::read_next(ChunkSource& source) {
  ChunkQuery& query = tables_.front();
  if (query.up_to.empty()) {  // rows that are inserted from now on come as changes
    ChunkQuery last = query;
    last.is_descending = true;
    last.max_rows = 1;
    DOHLE_ASSIGN(Chunk greatest, source.read_chunk(last));
    if (greatest.rows.empty()) return greatest;
    last.has_only_null_keys = true;
    if (greatest.may_have_null_keys) DOHLE_TRY(source.read_chunk(last));  // it fails if there is such a row
    query.up_to = std::move(greatest.last_key);
  }
  query.max_rows = max_rows_;
  query.max_bytes = max_bytes_;
  DOHLE_ASSIGN(Chunk chunk, source.read_chunk(query));
  if (chunk.is_key_unique || chunk.rows.empty()) return chunk;
  // The next chunk begins after the last key, so this one needs all rows that have that key.
  constexpr std::size_t kMaxBytes = std::size_t{64} << 20U;
  ChunkQuery whole = query;
  whole.up_to = std::move(chunk.last_key);
  whole.max_rows = INT32_MAX;
  whole.max_bytes = kMaxBytes;
  DOHLE_ASSIGN(chunk, source.read_chunk(whole));
  if (chunk.is_cut) {
    return fail(Errc::kInvalidRequest,
                "more than 64 MiB of rows have the same key; use another surrogate-key, or a blocking snapshot");
  }
  chunk.last_key = std::move(whole.up_to);
  return chunk;
}

Result<> IncrementalSnapshot::write_watermark(ChunkSource& source, const std::string& id, std::string_view type) const {
  const std::string table = source.quoted(signal_table_);
  const auto written = source.execute(fmt::format("INSERT INTO {} VALUES ('{}', '{}', '{{}}')", table, id, type));
  if (!written) {
    return fail(written.error().code, fmt::format("a watermark cannot be written to {} (read.only=true needs none): {}",
                                                  signal_table_.text(), written.error().message));
  }
  if (!deletes_watermarks_) return {};
  return source.execute(fmt::format("DELETE FROM {} WHERE id = '{}'", table, id));
}

Result<bool> IncrementalSnapshot::await_visibility(ChangeLog& changes, runtime::Cancellation& interruption) {
  constexpr int kMaxAttempts = 20;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    DOHLE_ASSIGN(const bool is_visible, changes.are_sent_changes_visible());
    awaits_visibility_ = !is_visible;
    if (is_visible || interruption.wait(std::chrono::milliseconds(10))) break;
  }
  return !awaits_visibility_;
}

std::optional<LogPosition> IncrementalSnapshot::awaited_position() const {
  if (blocking_after_ && !awaits_visibility_) return blocking_after_;
  return window_ ? window_->end : std::nullopt;
}

bool IncrementalSnapshot::is_blocking_snapshot_due(const ChangeLog& changes) const {
  return blocking_after_ && changes.converted_up_to() >= *blocking_after_;
}

void IncrementalSnapshot::request_blocking_snapshot(const TableName& table, const std::string& select) {
  const auto is_same = [&](const ChunkQuery& one) { return one.table == table && one.filter == select; };
  if (std::ranges::none_of(blocking_, is_same)) blocking_.push_back({.table = table, .filter = select});
}

void IncrementalSnapshot::end_blocking_snapshot() {
  log::info("connect", "Blocking snapshot of {} tables has ended", blocking_.size());
  blocking_.clear();
  blocking_after_.reset();
}

void IncrementalSnapshot::note_missing_table(const TableName& table) {
  gap_warning_ = fmt::format("The snapshot of {} ended early: the table is gone or not captured", table.text());
  log::warn("connect", "{}", gap_warning_);
}

SourceHealth IncrementalSnapshot::with_health(SourceHealth health) const {
  health.warning =
      joined_warnings({is_paused_ ? "The incremental snapshot is paused" : "", warning_, gap_warning_, health.warning});
  if ((tables_.empty() || is_paused_) && blocking_.empty()) return health;
  // Changes may flow, but only chunks are progress towards the end of the snapshot.
  const bool is_behind = health.backlog == Backlog::kSome;
  const std::string table = (blocking_.empty() ? tables_.front() : blocking_.front()).table.text();
  health.position = fmt::format("{}snapshot of {}: chunk {}", is_behind ? health.position + "; " : "", table, chunks_);
  health.backlog = Backlog::kSome;
  if (awaits_visibility_) health.trouble = "The snapshot waits for sent changes to become visible in the database";
  return health;
}

Result<> IncrementalSnapshot::on_read_failure(const Error& error, ChunkSource& source) {
  const TableName& table = tables_.front().table;
  DOHLE_ASSIGN(const std::vector<TableName> captured, source.captured_tables());
  // A table is also missing from the list when the user has lost the right to read it.
  if (error.code != Errc::kPermissionDenied && std::ranges::find(captured, table) == captured.end()) {
    note_missing_table(table);
    end_table();
    return {};
  }
  return fail(error.code,
              fmt::format("the incremental snapshot of {} cannot go on (the signal stop-snapshot ends it): {}",
                          table.text(), error.message));
}

Result<> IncrementalSnapshot::advance(ChunkSource& source, ChangeLog& changes, runtime::Cancellation& interruption,
                                      std::int64_t now_ms) {
  if (!blocking_.empty() && !blocking_after_) {
    DOHLE_ASSIGN(blocking_after_, changes.read_end());
  }
  if (window_ || is_paused_ || tables_.empty() || !blocking_.empty()) return {};
  // Debezium's documentation gives the id 42 characters. Several connectors may share the table.
  const std::string id =
      fmt::format("{:08x}-{:x}-{:x}", crc32c(as_bytes(envelope_.style().server)), now_ms, ++watermarks_);
  if (is_read_only_) {
    DOHLE_ASSIGN(const bool is_visible, await_visibility(changes, interruption));
    if (!is_visible) return {};
  } else {
    // A change can be in the log, and sent, before queries see it. It is visible once a later write has committed.
    DOHLE_TRY(write_watermark(source, id + "-open", kWindowOpen));
  }
  auto chunk = read_next(source);
  if (!chunk && is_worth_another_try(chunk.error())) return fail(chunk.error());
  // The first failure may come from a schema change that is still ahead in the log: try again after the watermark.
  if (!chunk && has_failed_once_) return on_read_failure(chunk.error(), source);
  has_failed_once_ = !chunk;
  Window window{.watermark = id + "-close", .is_failed_read = !chunk};
  if (chunk) window.chunk = std::move(*chunk);
  for (std::size_t i = 0; i < window.chunk.rows.size(); ++i) {
    const TableLayout& table = *window.chunk.table;
    const RowImage& row = window.chunk.rows[i];
    const std::string identity = row_identity(table, row.key, row_schema(*table.envelope), row.value);
    if (!identity.empty()) window.rows_by_identity[identity] = i;
  }
  if (is_read_only_) {
    DOHLE_ASSIGN(window.end, changes.read_end());
  } else {
    DOHLE_TRY(write_watermark(source, window.watermark, kWindowClose));
  }
  window_ = std::move(window);
  return {};
}

}  // namespace dohle::connect::debezium
