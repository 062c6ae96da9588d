#include "connectors/debezium/postgres/written_keys.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

namespace dohle::connect::debezium {
namespace {

void append_cell_text(std::string& out, const Cell& cell) {
  out += cell.kind == Cell::Kind::kText ? fmt::format("{}:{}", cell.text.size(), cell.text) : "-";
}

std::string logged_key_text(const TableShape& shape, const Row& row) {
  std::string out;
  for (const std::size_t index : shape.key_columns()) {
    if (index < row.size()) append_cell_text(out, row[index]);
  }
  return out;
}

std::optional<std::size_t> logged_row_hash(const Row& row) {
  if (std::ranges::count(row, Cell::Kind::kUnchanged, &Cell::kind) > 0) return std::nullopt;
  std::string text;
  for (const Cell& cell : row) append_cell_text(text, cell);
  return std::hash<std::string>()(text);
}

}  // namespace

WrittenKeys::Removal WrittenKeys::take(const TableShape& shape, const RowChange& change) {
  constexpr std::size_t kMaxBytes = std::size_t{128} << 20U;
  constexpr std::size_t kEntryBytes = 100;
  if (change.operation == 'd') return remove(shape, change);
  Row whole = change.row;
  for (std::size_t i = 0; i < std::min(whole.size(), change.old.size()); ++i) {
    if (whole[i].kind == Cell::Kind::kUnchanged && change.old[i].kind == Cell::Kind::kText) whole[i] = change.old[i];
  }
  std::pair key(change.relation, logged_key_text(shape, whole));
  const bool changes_key = change.old_kind != 0 && logged_key_text(shape, change.old) != key.second;
  const bool keeps_key = change.operation == 'u' && !changes_key;
  const Removal out = changes_key ? remove(shape, change) : Removal::kLastRow;
  if (const auto at = rows_.find(key); at != rows_.end()) {
    at->second = logged_row_hash(whole);
  } else if (!keeps_key && bytes_ >= kMaxBytes) {
    is_incomplete_ = true;
  } else if (!keeps_key) {
    bytes_ += kEntryBytes + key.second.size();
    rows_.emplace(std::move(key), logged_row_hash(whole));
  }
  return out;
}

WrittenKeys::Removal WrittenKeys::remove(const TableShape& shape, const RowChange& change) {
  const auto at = rows_.find({change.relation, logged_key_text(shape, change.old)});
  if (at == rows_.end()) return is_incomplete_ ? Removal::kUnknown : Removal::kLastRow;
  const std::optional<std::size_t> hash = change.old_kind == 'O' ? logged_row_hash(change.old) : std::nullopt;
  if (hash && at->second && hash != at->second) return Removal::kReplaced;
  at->second.reset();
  return Removal::kUnknown;
}

void WrittenKeys::forget_rows(std::uint32_t relation) {
  for (auto at = rows_.lower_bound({relation, ""}); at != rows_.end() && at->first.first == relation; ++at) {
    at->second.reset();
  }
}

}  // namespace dohle::connect::debezium
