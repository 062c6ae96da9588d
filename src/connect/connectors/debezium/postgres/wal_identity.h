// WalIdentity: which history of a PostgreSQL cluster a position belongs to. Its calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <connect/config.h>

#include "connectors/debezium/postgres/copy_connection.h"
#include "connectors/debezium/postgres/position.h"

namespace dohle::connect::debezium {

// Of "0/16EF0A8"; 0 for any other text.
[[nodiscard]] std::int64_t lsn_of(std::string_view text);

struct WalIdentity {
  std::string system = {};    // the system identifier
  std::int64_t timeline = 0;  // 0 on a standby, whose timeline can change during a connection
  std::int64_t time_us = 0;   // the server's time when the task connected

  // Of text().
  [[nodiscard]] static std::optional<WalIdentity> parse(std::string_view text);
  [[nodiscard]] static Result<WalIdentity> read(CopyConnection& replication);
  [[nodiscard]] std::string text() const;

  // kSourceChanged unless the server's WAL continues this history at `position`. kWouldBlock if the server is a
  // standby that has not reached it.
  [[nodiscard]] Result<> verify_timeline(CopyConnection& replication, const Position& position) const;
  // A restored copy of the server's files keeps its timeline, but its slot is behind `position`. kSourceChanged if the
  // slot has a transaction before `position` that is newer than those that were read.
  [[nodiscard]] Result<> verify_slot(CopyConnection& queries, const Config& config, const Position& position) const;
};

}  // namespace dohle::connect::debezium
