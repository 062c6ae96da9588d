// Postgres: a connection to PostgreSQL by its own library, which is opened when one is first made. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/jdbc_url.h"

// The PGconn and PGresult of libpq.
struct pg_conn;
struct pg_result;

namespace dohle::connect {

class Postgres final : public Database {
 public:
  // kClosed when nobody answers, or the server is starting; kPermissionDenied for a wrong user or password.
  [[nodiscard]] static Result<std::unique_ptr<Postgres>> connect(const ConnectionSettings& settings,
                                                                 CallLimits limits = {});

  // Values are bound to $1, $2 ...
  [[nodiscard]] Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters = {}) override;
  // Takes one SET statement. Behind a pooler, it is applied to each transaction instead of the session.
  [[nodiscard]] Result<> configure(const std::string& sql) override;
  [[nodiscard]] Result<> begin() override { return run_script("BEGIN" + local_settings_); }
  [[nodiscard]] Result<> run_batch(const SqlBatch& batch) override;
  [[nodiscard]] Result<> queue_batch(SqlBatch&& batch) override;
  [[nodiscard]] Result<> roll_back() override;
  [[nodiscard]] Result<> open(const std::string& query, const SqlParameters& parameters) override;
  [[nodiscard]] Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override;
  [[nodiscard]] const Dialect& dialect() const override { return postgres_dialect(); }

 private:
  explicit Postgres(std::shared_ptr<pg_conn> connection) : connection_(std::move(connection)) {}
  // The next PGresult of the commands that were sent; null after the last one of a command.
  [[nodiscard]] Result<std::shared_ptr<pg_result>> next_result();
  // Reads the rest of a command. Returns its last result, or its first error.
  [[nodiscard]] Result<std::shared_ptr<pg_result>> finish_command(std::shared_ptr<pg_result> first = nullptr);
  [[nodiscard]] Result<SqlRows> run_statement(const std::string& sql, const SqlParameters& parameters);
  [[nodiscard]] Result<> run_script(const std::string& sql);
  [[nodiscard]] Result<> run_queued();
  [[nodiscard]] Result<> run_pipeline(std::span<const SqlBatch> batches);
  [[nodiscard]] Result<> start_fetch(std::size_t rows);
  [[nodiscard]] Error error_of(const pg_result* result) const;

  std::shared_ptr<pg_conn> connection_;
  std::optional<runtime::Cancellation::Watch> watch_;
  std::int64_t timeout_ms_ = 0;
  bool is_pooled_ = false;              // the session may change with each transaction, and others use it too
  std::string local_settings_;          // the statements that then follow BEGIN
  bool is_reading_ = false;             // in the read-only transaction of open()
  std::optional<std::size_t> fetched_;  // rows received of the FETCH in progress
  std::vector<SqlBatch> queued_;
  std::size_t queued_bytes_ = 0;
};

}  // namespace dohle::connect
