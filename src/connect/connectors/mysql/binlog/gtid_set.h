// GtidSet: the transactions that have been read, in the notation of MySQL ("uuid:1-5:8") or of MariaDB ("0-1-5").
#pragma once

#include <cstdint>
#include <functional>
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
  // The inverse of encoded(). Nothing for invalid bytes, and for tagged GTIDs.
  [[nodiscard]] static std::optional<GtidSet> decode(std::string_view bytes);

  [[nodiscard]] bool is_empty() const { return intervals_.empty() && domains_.empty(); }
  void add(const Gtid& gtid);
  // A domain of MariaDB that is already there stays as it is.
  void add(const GtidSet& other);
  [[nodiscard]] bool has_source(const std::string& source) const;
  // The part whose sources, as in Gtid, satisfy the predicate.
  [[nodiscard]] GtidSet of_sources(const std::function<bool(const std::string&)>& is_kept) const;
  // Whether a MariaDB server with this gtid_binlog_state has logged the GTID of each domain that it knows.
  [[nodiscard]] bool is_logged_in(std::string_view binlog_state) const;
  [[nodiscard]] bool contains(const GtidSet& other) const;
  // Whether, for each MySQL server in both sets, this one goes at least as far as `other`.
  [[nodiscard]] bool reaches(const GtidSet& other) const;
  [[nodiscard]] std::string text() const;
  // For MySQL's COM_BINLOG_DUMP_GTID.
  [[nodiscard]] std::string encoded() const;

 private:
  void add_interval(const std::string& uuid, std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bool add_text(std::string_view entry);

  std::map<std::string, std::map<std::uint64_t, std::uint64_t>> intervals_;  // first to last, not adjacent
  std::map<std::string, Gtid> domains_;                                      // the last transaction of each
};

}  // namespace dohle::connect::debezium::mysql
