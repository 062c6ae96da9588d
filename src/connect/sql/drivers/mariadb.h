// MariaDb: a connection to MariaDB or MySQL by MariaDB's own library, which is opened when one is first made. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/mariadb_options.h"

namespace dohle::connect {

class MariaDb final : public Database {
 public:
  // To the first of the hosts that accepts. The session keeps the server's time zone.
  [[nodiscard]] static Result<std::unique_ptr<Database>> connect(const MariaDbOptions& options, CallLimits limits);
  ~MariaDb() override;
  MariaDb(const MariaDb&) = delete;
  MariaDb& operator=(const MariaDb&) = delete;

  // Values are bound to ?.
  [[nodiscard]] Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters = {}) override;
  [[nodiscard]] Result<> open(const std::string& query, const SqlParameters& parameters) override;
  [[nodiscard]] Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override;
  [[nodiscard]] const Dialect& dialect() const override { return mariadb_dialect(); }

 private:
  class Statement;
  explicit MariaDb(std::shared_ptr<void> connection);
  [[nodiscard]] Result<> run_unprepared(const std::string& sql);  // discards any rows
  [[nodiscard]] Error last_error() const;

  std::shared_ptr<void> connection_;
  std::optional<runtime::Cancellation::Watch> watch_;
  MariaDbTypeOptions types_;
  bool is_streaming_ = false;
  std::size_t largest_packet_ = std::size_t{1} << 20U;  // until the server has said it
  // The last one stays prepared: rows are mostly written by the same.
  std::shared_ptr<Statement> statement_;
};

}  // namespace dohle::connect
