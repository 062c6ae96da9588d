// ChangeReader: follows a replication slot, and tells the server how far it has come. Blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/postgres/change_events.h"
#include "connectors/debezium/postgres/copy_connection.h"

namespace dohle::connect::debezium {

class ChangeReader {
 public:
  // `connection` is for replication.
  ChangeReader(std::unique_ptr<CopyConnection> connection, const Config& config, ChangeEvents events);
  // Must come first. The server does not send the changes before `from`.
  [[nodiscard]] Result<> start(const Config& config, std::int64_t from);

  // Records of whole transactions, or as many as fit into a batch. None after some time without changes, or once
  // the log has been read up to `until_lsn`.
  [[nodiscard]] Result<std::vector<SourceRecord>> read(runtime::Cancellation& interruption,
                                                       const runtime::Clock& clock, std::int64_t until_lsn);
  // What lies before this place in the log is stored in Kafka, and a position that is no earlier.
  [[nodiscard]] Result<> confirm(std::int64_t lsn, const runtime::Clock& clock);
  [[nodiscard]] const Position& position() const { return events_.position(); }
  [[nodiscard]] const ChangeEvents& events() const { return events_; }
  // Whether the server waits to hear how far all is stored.
  [[nodiscard]] bool is_asked() const { return is_asked_; }

 private:
  Result<> take(const WalData& data, std::int64_t now_ms, std::vector<SourceRecord>& out);
  [[nodiscard]] Result<> tell(const runtime::Clock& clock);

  std::unique_ptr<CopyConnection> connection_;
  ChangeEvents events_;
  std::size_t most_records_;
  std::size_t max_bytes_;
  runtime::Duration patience_;
  runtime::Duration status_interval_;
  std::string held_;  // what did not fit into the last batch
  std::int64_t last_lsn_ = 0;
  std::size_t bytes_ = 0;       // of the batch
  std::int64_t confirmed_ = 0;  // what the server was told
  runtime::MonotonicTime told_;
  bool is_asked_ = false;
};

}  // namespace dohle::connect::debezium
