// Verifies that a server's binlog is the one that a stored position belongs to, or continues it. Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "connectors/mysql/binlog_stream.h"

namespace dohle::connect::debezium::mysql {

// For BinlogPosition::file_created_s.
[[nodiscard]] Result<std::int64_t> read_file_creation(const BinlogStream::Parts& parts, const std::string& file);
// kSourceChanged if the server was reset, restored or replaced, or has lost transactions in a failover.
[[nodiscard]] Result<> verify_binlog_position(const BinlogStream::Parts& parts, const BinlogPosition& stored);

}  // namespace dohle::connect::debezium::mysql
