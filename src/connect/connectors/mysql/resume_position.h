// Decides from which position a server is asked for its binlog, also after a failover. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <base/result.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/mysql/binlog/binlog_position.h"

namespace dohle::connect::debezium::mysql {

struct ServerInfo {
  bool is_mariadb = false;
  bool folds_case = false;  // lower_case_table_names
  bool has_gtids = false;
  std::map<std::uint16_t, std::string> charsets = {};  // by the id of a collation
  std::string identity = {};                           // MySQL's server_uuid, or MariaDB's server_id
  bool is_replica = false;
  // MySQL's gtid_purged, or MariaDB's gtid_binlog_pos. Nothing if it has tagged GTIDs.
  std::optional<GtidSet> skippable_gtids = {};
  std::string binlog_state = {};  // MariaDB's gtid_binlog_state
  bool is_galera_node = false;    // its peers may have the same server_id
  bool logs_cascades = false;     // the rows that foreign keys change, as MySQL does from 9.6 on
};

// kOffsetOutOfRange when `stored` has no meaning on this server.
[[nodiscard]] Result<BinlogPosition> resume_position(BinlogPosition stored, const ServerInfo& server,
                                                     const NameFilter& sources);

}  // namespace dohle::connect::debezium::mysql
