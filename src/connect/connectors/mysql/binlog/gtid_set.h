// GtidSet: the transactions that have been read, in the notation of MySQL ("uuid:1-5:8") or of MariaDB ("0-1-5").
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace dohle::connect::debezium::mysql {

struct Gtid {
  std::string source;  // MySQL: the server's UUID. MariaDB: the domain
  std::uint64_t number = 0;
  std::optional<std::uint32_t> server_id = {};  // only MariaDB has it

  [[nodiscard]] std::string text() const;
};

class GtidSet {
 public:
  // Nothing for an invalid text, and for MySQL's tagged GTIDs.
  [[nodiscard]] static std::optional<GtidSet> parse(std::string_view text);

  [[nodiscard]] bool is_empty() const { return intervals_.empty() && domains_.empty(); }
  void add(const Gtid& gtid);
  [[nodiscard]] bool contains(const GtidSet& other) const;
  [[nodiscard]] std::string text() const;
  // For MySQL's COM_BINLOG_DUMP_GTID.
  [[nodiscard]] std::string encoded() const;

 private:
  void add_interval(const std::string& uuid, std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bool add_text(std::string_view entry);

  std::map<std::string, std::map<std::uint64_t, std::uint64_t>> intervals_;  // first to last, not adjacent
  std::map<std::string, Gtid> domains_;                                      // the last transaction of each
};

// 16 bytes as "123e4567-e89b-12d3-a456-426614174000".
[[nodiscard]] std::string uuid_text(std::string_view bytes);

}  // namespace dohle::connect::debezium::mysql
