#include "connectors/mysql/schema_history.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <connect/json_text.h>

#include "connectors/debezium/change_log.h"
#include "data/json_members.h"

namespace dohle::connect::debezium::mysql {
namespace {

bool is_covered_by(const BinlogPosition& record, const BinlogPosition& offset) {
  const bool by_file = LogPosition{record.file, record.pos} <= LogPosition{offset.file, offset.pos};
  const GtidSet* before = record.usable_gtids();
  const GtidSet* done = offset.usable_gtids();
  if (before != nullptr && done != nullptr) {
    const bool by_gtids = done->contains(*before) && (record.in_snapshot || !before->contains(*done));
    // MariaDB's GTIDs mislead after local writes, and files after a failover. The time decides between them.
    const bool is_ambiguous = by_gtids != by_file && !done->text().contains(':') && before->text() != done->text();
    return is_ambiguous ? record.time_s <= offset.time_s : by_gtids;
  }
  if (done != nullptr && (record.in_snapshot || record.gtids)) return true;  // it is from before the first GTID
  return by_file;
}

// FNV-1a. The same statements lead to the same id, so a record that is written twice does no harm.
std::string history_id_of(const Value& content) {
  std::uint64_t hash = 0xCBF29CE484222325;
  for (const char c : to_json(content)) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001B3;
  return fmt::format("{:016x}", hash);
}

// Debezium parses the statement of a record without "tableChanges", and ignores entries that it does not know.
std::string record_text(const std::string& server, const BinlogPosition& position, std::int64_t now_ms,
                        const std::string& id, const Value::Map& content) {
  Value::Map out{{"source", object({{"server", server}})}, {"position", position.offset()}, {"ts_ms", now_ms}};
  out.insert(out.end(), content.begin(), content.end());
  out.push_back({"id", id});
  return to_json(std::move(out));
}

std::optional<ExactLabels> labels_in(const Value& record) {
  const auto* labels = json_member(record, "labels").as<Value::List>();
  if (labels == nullptr) return std::nullopt;
  ExactLabels out{std::string(record.text_at("table")), std::string(record.text_at("column")), {}};
  for (std::size_t i = 0; i < labels->size(); ++i) {
    if (const auto* text = (*labels)[i].as<std::string>()) out.labels[i] = *text;
  }
  return out;
}

}  // namespace

std::string history_record(const std::string& server, const BinlogPosition& position, const Statement& statement,
                           std::int64_t now_ms, std::string& id) {
  Value::Map content;
  content.push_back({"databaseName", statement.database});
  if (statement.labels) {
    const ExactLabels& exact = *statement.labels;
    content.push_back({"table", exact.table});
    content.push_back({"column", exact.column});
    Value::List labels(exact.labels.empty() ? 0 : exact.labels.rbegin()->first + 1);
    for (const auto& [index, text] : exact.labels) labels[index] = text;
    content.push_back({"labels", std::move(labels)});
  } else {
    content.push_back({"ddl", statement.sql});
    content.push_back({"sqlMode", statement.sql_mode});
    content.push_back({"serverCharset", statement.server_charset});
    if (statement.is_binary) content.push_back({"binary", true});
  }
  if (statement.is_from_snapshot) content.push_back({"fromCatalog", true});
  content.push_back({"previous", id});
  id = history_id_of(content);
  return record_text(server, position, now_ms, id, content);
}

std::string history_base_record(const std::string& server, BinlogPosition& offset, std::int64_t now_ms) {
  const BinlogPosition at{.file = offset.file, .pos = offset.pos, .gtids = offset.gtids, .time_s = offset.time_s};
  offset.history_id = history_id_of(Value::List{at.offset(), now_ms});
  return record_text(server, at, now_ms, offset.history_id, Value::Map{{"base", true}});
}

Result<> HistoryReplay::take(std::string_view record) {
  const auto json = parse_json(record);
  if (!json) return fail(Errc::kMalformed, "the schema history has a record that is not JSON: " + json.error().message);
  if (json_member(*json, "source").text_at("server") != server_) return {};
  auto position = BinlogPosition::of(json_member(*json, "position"));
  if (!position) return {};
  Statement statement{.sql = std::string(json->text_at("ddl")),
                      .database = std::string(json->text_at("databaseName")),
                      .server_charset = std::string(json->text_at("serverCharset")),
                      .is_binary = json->find("binary") != nullptr,
                      .is_from_snapshot = position->in_snapshot || json->find("fromCatalog") != nullptr,
                      .labels = labels_in(*json)};
  if (const auto mode = json_integer(*json, "sqlMode")) statement.sql_mode = static_cast<std::uint64_t>(*mode);
  entries_by_id_.try_emplace(std::string(json->text_at("id")), entries_.size());
  entries_.push_back({std::move(*position), std::move(statement), std::string(json->text_at("previous")),
                      json->find("base") != nullptr});
  return {};
}

bool HistoryReplay::apply(const BinlogPosition& offset, SchemaCatalog& catalog) const {
  if (offset.history_id.empty()) return apply_by_position(offset, entries_.size(), catalog);
  std::vector<std::size_t> chain;  // the last record first
  for (const std::string* id = &offset.history_id; !id->empty(); id = &entries_[chain.back()].previous) {
    const auto entry = entries_by_id_.find(*id);
    if (entry == entries_by_id_.end() || chain.size() == entries_.size()) return false;
    chain.push_back(entry->second);
  }
  const Entry& first = entries_[chain.back()];
  if (first.is_base && !apply_by_position(first.position, chain.back(), catalog)) return false;
  std::ranges::reverse(chain);
  for (const std::size_t index : chain) catalog.apply(entries_[index].statement);
  return true;
}

bool HistoryReplay::apply_by_position(const BinlogPosition& offset, std::size_t count, SchemaCatalog& catalog) const {
  // A statement is recorded again when the task stops before it has stored an offset after it.
  std::set<std::pair<std::string, std::string_view>> applied;
  bool has_records = false;
  for (std::size_t i = 0; i < count; ++i) {
    const auto& [position, statement, previous, is_base] = entries_[i];
    if (is_base || !is_covered_by(position, offset)) continue;
    if (position.in_snapshot) {
      applied.clear();
    } else if (!statement.labels) {
      const GtidSet* gtids = position.usable_gtids();
      std::string place = gtids != nullptr ? gtids->text() : fmt::format("{}:{}", position.file, position.pos);
      if (!applied.emplace(std::move(place), statement.sql).second) continue;
    }
    has_records = true;
    catalog.apply(statement);
  }
  return has_records;
}

}  // namespace dohle::connect::debezium::mysql
