// TableOids: which table each captured name stood for when its rows were sent. PostgreSQL sends no changes for a table
// or partition that is dropped, renamed or detached, so only the catalog shows that those rows are gone. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <connect/value.h>

#include "connectors/debezium/capture_filter.h"

namespace dohle::connect::debezium {

class TableOids {
 public:
  using PartitionTree = std::vector<std::uint32_t>;  // as in TableId; empty if there is none, or if it is unknown
  struct Table {
    std::int64_t oid = 0;  // negated once its name has been missing, and 0 once it was found under another name
    PartitionTree partition_tree = {};
    bool has_records = false;  // since the last truncate event of its name
  };

  TableOids() = default;
  // `offset` may be null. Its OIDs are ignored if it has no source identity, because it may be of another database.
  explicit TableOids(const Value& offset);

  // Remembers the OID of a name that has none yet, and the current partitions of the table that it remembers. Returns
  // the partitions that were added since the last tree.
  PartitionTree note(const std::string& name, std::uint32_t oid, const PartitionTree& tree = {});
  [[nodiscard]] bool is_replaced(const std::string& name, std::uint32_t oid) const;
  // For a table that a snapshot reads. Returns whether it has replaced one that has records.
  bool replace(const std::string& name, std::uint32_t oid, const PartitionTree& tree = {});

  // Returns those OIDs of `current_names` that are remembered under another name, once for each rename.
  [[nodiscard]] std::set<std::uint32_t> take_renamed(const std::map<std::uint32_t, std::string>& current_names);

  [[nodiscard]] bool has_records(const std::string& name) const;
  // After a record or a truncate event for a name that note() knows.
  void set_has_records(const std::string& name, bool has_records);
  // True once if there was an offset without OIDs, which does not show which tables have records.
  [[nodiscard]] bool take_is_inherited() { return std::exchange(is_inherited_, false); }

  // Returns a name with records that `filter` still selects and that `present` lacks, or an empty one. Any table that
  // gets a missing name counts as a replacement, even the original, whose changes under another name were not sent.
  [[nodiscard]] std::string find_dropped(const std::vector<std::string>& present, const CaptureFilter& filter);
  // The last table from which a partition has disappeared, until that is accepted. Empty if there is none.
  [[nodiscard]] const std::string& table_with_lost_partition() const { return table_with_lost_partition_; }
  void accept_lost_partitions();

  // Whether something has changed since the last save().
  [[nodiscard]] bool has_changed() const { return has_changed_; }
  // Adds strings to `offset`, which Debezium ignores. Omits the oldest tables if a string would exceed 256 KiB.
  void save(Value& offset);

 private:
  std::map<std::string, Table> tables_;
  std::string table_with_lost_partition_;
  std::string text_ = "{}";
  std::string text_without_records_ = "{}";
  bool is_inherited_ = false;
  bool has_changed_ = false;
};

}  // namespace dohle::connect::debezium
