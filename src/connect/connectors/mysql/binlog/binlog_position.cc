#include "connectors/mysql/binlog/binlog_position.h"

#include <charconv>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/crc32c.h>
#include <connect/json_text.h>

#include "api/source_identity.h"
#include "connectors/debezium/name_patterns.h"
#include "data/json_members.h"

namespace dohle::connect::debezium::mysql {
namespace {

constexpr std::string_view kChangeCountPrefix = "transaction_data_collection_order_";

// Debezium accepts a number as text too.
std::int64_t offset_number(const Value* value) {
  std::int64_t out = 0;
  if (value == nullptr) return out;
  if (const auto* number = value->as<std::int64_t>()) out = *number;
  if (const auto* text = value->as<std::string>()) std::from_chars(text->data(), text->data() + text->size(), out);
  return out;
}

bool is_set(const Value* value) { return value != nullptr && !value->is_null() && !(*value == Value(false)); }

// Ties the id of a history record to the position that it was stored with.
std::string history_suffix(const BinlogPosition& position, std::string_view gtids) {
  return fmt::format("@{:08x}", crc32c(as_bytes(fmt::format("{}:{}:{}", position.file, position.pos, gtids))));
}

std::map<std::string, TransactionStart> parse_deferred(std::string_view text) {
  std::map<std::string, TransactionStart> out;
  const Value json = parse_json(text).value_or(Value());
  for (const Value& one : json_items(json)) {
    out[std::string(one.text_at("xid"))] = {.file = std::string(one.text_at("file")),
                                            .pos = offset_number(one.find("pos")),
                                            .server = std::string(one.text_at("server")),
                                            .gtid = std::string(one.text_at("gtid")),
                                            .gtids_before = std::string(one.text_at("gtids"))};
  }
  return out;
}

std::string deferred_text(const std::map<std::string, TransactionStart>& deferred) {
  Value::List out;
  out.reserve(deferred.size());
  for (const auto& [xid, start] : deferred) {
    out.push_back(object({{"xid", xid},
                          {"file", start.file},
                          {"pos", start.pos},
                          {"server", start.server},
                          {"gtid", start.gtid},
                          {"gtids", start.gtids_before}}));
  }
  return to_json(std::move(out));
}

std::optional<std::set<TableName>> parse_sent_tables(std::string_view text) {
  const Value json = parse_json(text).value_or(Value());
  const auto* databases = json.as<Value::Map>();
  if (databases == nullptr) return std::nullopt;
  std::set<TableName> out;
  for (const auto& [database, tables] : *databases) {
    for (const Value& table : json_items(tables)) {
      if (const auto* name = table.as<std::string>()) out.insert(TableName{*database.as<std::string>(), *name});
    }
  }
  return out;
}

// Adds nothing if the offset might no longer fit a record.
void add_sent_tables(const std::set<TableName>& tables, Value::Map& offset) {
  constexpr std::size_t kMaxBytes = std::size_t{256} << 10U;
  Value::Map databases;
  for (auto at = tables.begin(); at != tables.end();) {
    const std::string& database = at->schema;
    Value::List names;
    for (; at != tables.end() && at->schema == database; ++at) names.emplace_back(at->table);
    databases.push_back({database, std::move(names)});
  }
  std::string text = to_json(std::move(databases));
  if (text.size() <= kMaxBytes) offset.push_back({"sent_tables", std::move(text)});
}

}  // namespace

std::optional<BinlogPosition> BinlogPosition::of(const Value& offset) {
  if (offset.find("file") == nullptr) return std::nullopt;
  BinlogPosition out{.file = std::string(offset.text_at("file")),
                     .pos = offset_number(offset.find("pos")),
                     .event = offset_number(offset.find("event")),
                     .row = offset_number(offset.find("row")),
                     .open_gtid = std::string(offset.text_at("open_gtid")),
                     .server_id = offset_number(offset.find("server_id")),
                     .time_s = offset_number(offset.find("ts_sec")),
                     .in_snapshot = is_set(offset.find("snapshot")) && !is_set(offset.find("snapshot_completed")),
                     .transaction_id = std::string(offset.text_at("transaction_id"))};
  if (is_set(offset.find("gtids"))) out.gtids = GtidSet::parse(offset.text_at("gtids"));
  for (const std::string& xid : split_escaped(offset.text_at("prepared_xids"), ';')) out.prepared_xids.insert(xid);
  for (const std::string& xid : split_escaped(offset.text_at("uncaptured_xids"), ';')) out.uncaptured_xids.insert(xid);
  if (offset.find("deferred_xids") != nullptr) out.deferred_xids = parse_deferred(offset.text_at("deferred_xids"));
  out.counts_annotations = is_set(offset.find("counts_annotations"));
  out.server = offset.text_at("binlog_server");
  out.file_created_s = offset_number(offset.find(kSourceIdentity));
  out.sent_tables = parse_sent_tables(offset.text_at("sent_tables"));
  out.prefers_file = is_set(offset.find("prefers_file"));
  if (is_set(offset.find("replicated_gtids")))
    out.replicated_gtids = GtidSet::parse(offset.text_at("replicated_gtids"));
  const std::string_view history = offset.text_at("schema_history");
  if (history.ends_with(history_suffix(out, offset.text_at("gtids")))) {
    out.history_id = history.substr(0, history.find('@'));
  }
  for (const auto& [key, value] : *offset.as<Value::Map>()) {
    const auto* name = key.as<std::string>();
    if (name == nullptr || !name->starts_with(kChangeCountPrefix)) continue;
    out.changes[name->substr(kChangeCountPrefix.size())] = offset_number(&value);
  }
  return out;
}

void BinlogPosition::restart_transaction() {
  event = row = 0;
  open_gtid.clear();
  transaction_id.clear();
  changes.clear();
}

Value BinlogPosition::offset() const {
  Value::Map out;
  if (!transaction_id.empty()) out.push_back({"transaction_id", transaction_id});
  out.push_back({"ts_sec", time_s});
  out.push_back({"file", file});
  out.push_back({"pos", pos});
  const std::string gtids_text = gtids ? gtids->text() : "";
  if (gtids) out.push_back({"gtids", gtids_text});
  if (row != 0) out.push_back({"row", row});
  if (server_id != 0) out.push_back({"server_id", server_id});
  if (event != 0) out.push_back({"event", event});
  if (event != 0 && !open_gtid.empty()) out.push_back({"open_gtid", open_gtid});
  if (event != 0 && counts_annotations) out.push_back({"counts_annotations", true});
  for (const auto& [table, count] : changes) out.push_back({std::string(kChangeCountPrefix) + table, count});
  if (!prepared_xids.empty()) out.push_back({"prepared_xids", fmt::format("{}", fmt::join(prepared_xids, ";"))});
  if (!uncaptured_xids.empty()) out.push_back({"uncaptured_xids", fmt::format("{}", fmt::join(uncaptured_xids, ";"))});
  if (!deferred_xids.empty()) out.push_back({"deferred_xids", deferred_text(deferred_xids)});
  if (!server.empty()) out.push_back({"binlog_server", server});
  if (file_created_s != 0) out.push_back({kSourceIdentity, std::to_string(file_created_s)});
  if (sent_tables) add_sent_tables(*sent_tables, out);
  if (prefers_file) out.push_back({"prefers_file", true});
  if (replicated_gtids) out.push_back({"replicated_gtids", replicated_gtids->text()});
  if (!history_id.empty()) out.push_back({"schema_history", history_id + history_suffix(*this, gtids_text)});
  if (in_snapshot) out.push_back({"snapshot", "INITIAL"});
  return out;
}

}  // namespace dohle::connect::debezium::mysql
