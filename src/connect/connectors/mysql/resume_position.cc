#include "connectors/mysql/resume_position.h"

#include <utility>

#include <fmt/format.h>

#include <base/log.h>

namespace dohle::connect::debezium::mysql {

Result<BinlogPosition> resume_position(BinlogPosition stored, const ServerInfo& server, const NameFilter& sources) {
  const bool is_other_server = !stored.server.empty() && stored.server != server.identity;
  if (!server.has_gtids || !stored.gtids || stored.gtids->is_empty()) {
    if (!is_other_server) return stored;
    return fail(Errc::kOffsetOutOfRange,
                fmt::format("the position {}:{} is that of server {}, but this is server {}, and a failover needs "
                            "GTIDs on both (gtid_mode=ON)",
                            stored.file, stored.pos, stored.server, server.identity));
  }
  if (is_other_server) {
    stored.prefers_file = false;
    stored.restart_transaction();  // each server divides a transaction into events by its own settings
  }
  if (is_other_server && stored.replicated_gtids && !stored.gtids->is_logged_in(server.binlog_state) &&
      stored.replicated_gtids->is_logged_in(server.binlog_state)) {
    log::warn("connect", "Server {} lacks the local writes of replica {}; resuming at {} instead of {}",
              server.identity, stored.server, stored.replicated_gtids->text(), stored.gtids->text());
    stored.gtids = std::exchange(stored.replicated_gtids, std::nullopt);
  }
  if (server.skippable_gtids) {
    stored.gtids->add(
        server.skippable_gtids->of_sources([&](const std::string& source) { return !sources.includes(source); }));
  }
  return stored;
}

}  // namespace dohle::connect::debezium::mysql
