// TableOids: which table each captured name stood for when its rows were sent. PostgreSQL sends no changes for a table
// that is dropped or renamed, so only another OID under the same name shows that those rows are gone. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <connect/value.h>

namespace dohle::connect::debezium {

class TableOids {
 public:
  TableOids() = default;
  // `offset` may be null. Its OIDs are ignored if it has no source identity, because it may be of another database.
  explicit TableOids(const Value& offset);

  // Remembers the OID of a name that has none yet.
  void note(const std::string& name, std::uint32_t oid);
  [[nodiscard]] bool is_replaced(const std::string& name, std::uint32_t oid) const;
  // For a table whose rows are all sent again. Returns whether it has replaced another one.
  bool replace(const std::string& name, std::uint32_t oid);

  // Whether something has changed since the last save().
  [[nodiscard]] bool has_changed() const { return has_changed_; }
  // Adds a string to `offset`, which Debezium ignores. Omits the oldest tables if it would exceed 256 KiB.
  void save(Value& offset);

 private:
  std::map<std::string, std::uint32_t> oids_;
  std::string text_;
  bool has_changed_ = false;
};

}  // namespace dohle::connect::debezium
