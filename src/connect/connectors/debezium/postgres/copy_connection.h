// CopyConnection: a connection to PostgreSQL for what its library calls copying: rows by COPY, and changes by the
// replication protocol. Blocks.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/live/cancellation.h>

#include "sql/drivers/postgres.h"

namespace dohle::connect::debezium {

class CopyConnection {
 public:
  enum class Purpose : std::uint8_t { kRows, kReplication };
  // kClosed when nobody answers, kPermissionDenied for a user who may not.
  [[nodiscard]] static Result<std::unique_ptr<CopyConnection>> connect(ConnectionSettings settings, Purpose purpose,
                                                                       runtime::Cancellation& canceller);

  // The first row of the answer. kWouldBlock for what another connection uses, kClosed when this one is gone, else
  // kInvalidRequest; with the server's own words.
  [[nodiscard]] Result<std::vector<std::string>> run(const std::string& sql);
  // The names of the columns of a query.
  [[nodiscard]] Result<std::vector<std::string>> column_names(const std::string& sql);
  // COPY ... TO STDOUT, or START_REPLICATION. What comes then is for next(), until it has ended.
  [[nodiscard]] Result<> start(const std::string& sql);

  struct Piece {
    enum class Kind : std::uint8_t { kData, kNoneYet, kEnd };
    Kind kind = Kind::kNoneYet;
    std::string_view data;  // until the next call
  };
  // Waits for some time when there is none.
  [[nodiscard]] Result<Piece> next(runtime::Duration at_most);
  [[nodiscard]] Result<> send(std::string_view data);

 private:
  CopyConnection(pg_conn* connection, runtime::Cancellation& canceller);
  // Fails unless the result has one of these values of ExecStatusType.
  [[nodiscard]] Result<std::shared_ptr<pg_result>> execute(const std::string& sql, std::initializer_list<int> expected);
  [[nodiscard]] std::unexpected<Error> failure(const pg_result* result) const;

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
  runtime::Cancellation::Watch watch_;
  std::unique_ptr<char, void (*)(void*)> piece_;
};

}  // namespace dohle::connect::debezium
