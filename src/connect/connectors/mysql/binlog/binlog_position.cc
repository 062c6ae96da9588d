#include "connectors/mysql/binlog/binlog_position.h"

#include <charconv>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "connectors/debezium/name_patterns.h"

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
  for (const auto& [key, value] : *offset.as<Value::Map>()) {
    const auto* name = key.as<std::string>();
    if (name == nullptr || !name->starts_with(kChangeCountPrefix)) continue;
    out.changes[name->substr(kChangeCountPrefix.size())] = offset_number(&value);
  }
  return out;
}

Value BinlogPosition::offset() const {
  Value::Map out;
  if (!transaction_id.empty()) out.push_back({"transaction_id", transaction_id});
  out.push_back({"ts_sec", time_s});
  out.push_back({"file", file});
  out.push_back({"pos", pos});
  if (gtids) out.push_back({"gtids", gtids->text()});
  if (row != 0) out.push_back({"row", row});
  if (server_id != 0) out.push_back({"server_id", server_id});
  if (event != 0) out.push_back({"event", event});
  if (event != 0 && !open_gtid.empty()) out.push_back({"open_gtid", open_gtid});
  for (const auto& [table, count] : changes) out.push_back({std::string(kChangeCountPrefix) + table, count});
  if (!prepared_xids.empty()) out.push_back({"prepared_xids", fmt::format("{}", fmt::join(prepared_xids, ";"))});
  if (!uncaptured_xids.empty()) out.push_back({"uncaptured_xids", fmt::format("{}", fmt::join(uncaptured_xids, ";"))});
  if (in_snapshot) out.push_back({"snapshot", "INITIAL"});
  return out;
}

}  // namespace dohle::connect::debezium::mysql
