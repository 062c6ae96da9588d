// ServerConnection: a connection to MySQL or MariaDB for queries or for the binlog, by MariaDB's library. Blocks.
//
// Errors: kClosed when trying again may help, kPermissionDenied, kNotFound for a missing table, kOffsetOutOfRange for a
// binlog position that the server does not have, kInvalidConfig for TLS, else kInvalidRequest.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <runtime/live/cancellation.h>

#include "connectors/mysql/captured_table.h"

namespace dohle::connect::debezium::mysql {

class ServerConnection {
 public:
  enum class Purpose : std::uint8_t { kQueries, kBinlog };
  // For queries, the session is in UTC, returns text in each column's own character set, and has run
  // database.initial.statements. `canceller` must outlive the connection.
  [[nodiscard]] static Result<std::unique_ptr<ServerConnection>> open(const Config& config, Purpose purpose,
                                                                      runtime::Cancellation& canceller);
  ~ServerConnection();
  ServerConnection(const ServerConnection&) = delete;
  ServerConnection& operator=(const ServerConnection&) = delete;

  using Rows = std::vector<std::vector<std::string>>;
  // Runs one statement and returns all rows; NULL is empty. Each row has at least `min_columns`.
  [[nodiscard]] Result<Rows> query(const std::string& sql, std::size_t min_columns = 1);

  // Runs statements that semicolons separate. No other call accepts more than one.
  [[nodiscard]] Result<> run_statements(const std::string& sql);

  // Starts a query whose rows next_row() returns one by one. Returns the names of its columns.
  [[nodiscard]] Result<std::vector<std::string>> start(const std::string& sql);
  // False at the end. The row is valid until the next call.
  [[nodiscard]] Result<bool> next_row(TextRow& row);

  // Sends a command of the protocol without waiting for its response.
  [[nodiscard]] Result<> send_command(std::uint8_t command, std::string_view arguments);
  // Valid until the next call.
  [[nodiscard]] Result<std::string_view> read_packet();
  // The next event of a binlog that is followed, valid as long as a packet. kClosed if the server ends the binlog.
  [[nodiscard]] Result<std::string_view> read_event();
  // Whether the socket has unread bytes. The library may have buffered some more.
  [[nodiscard]] bool is_readable() const;

 private:
  explicit ServerConnection(std::shared_ptr<void> handle) : handle_(std::move(handle)) {}
  [[nodiscard]] std::unexpected<Error> last_error() const;
  [[nodiscard]] Result<> open_result();

  std::shared_ptr<void> handle_;
  void* result_ = nullptr;
  std::optional<runtime::Cancellation::Watch> watch_;
};

}  // namespace dohle::connect::debezium::mysql
