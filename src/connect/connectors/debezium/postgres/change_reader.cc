#include "connectors/debezium/postgres/change_reader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/shared_settings.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {

ChangeReader::ChangeReader(std::unique_ptr<CopyConnection> connection, const Config& config, ChangeEvents events)
    : connection_(std::move(connection)),
      events_(std::move(events)),
      most_records_(static_cast<std::size_t>(config.number("max.batch.size"))),
      max_bytes_(max_batch_bytes(config)),
      patience_(std::chrono::milliseconds(config.number("poll.interval.ms"))),
      status_interval_(std::chrono::milliseconds(config.number("status.update.interval.ms"))) {}

Result<> ChangeReader::start(const Config& config, std::int64_t from) {
  const std::string& slot = config.text("slot.name");
  const std::string publication = enclosed(quoted_name(config.text("publication.name")), '\'', '\'');
  DOHLE_ASSIGN(const auto version, connection_->run("SHOW server_version_num"));
  constexpr int kWithMessages = 140'000;
  const bool has_messages = !version.empty() && std::atoi(version.front().c_str()) >= kWithMessages;
  Result<> started = connection_->start(
      fmt::format("START_REPLICATION SLOT {} LOGICAL {:X}/{:X} (proto_version '1', publication_names {}{})",
                  quoted_name(slot), static_cast<std::uint64_t>(from) >> 32U, from & 0xFFFFFFFF, publication,
                  has_messages ? ", messages 'true'" : ""));
  if (!started && started.error().code == Errc::kWouldBlock) {
    return fail(Errc::kWouldBlock, started.error().message + "; each connector needs a slot.name of its own");
  }
  return started;
}

Result<> ChangeReader::take(const WalData& data, std::int64_t now_ms, std::vector<SourceRecord>& out) {
  last_lsn_ = data.lsn;
  bytes_ += data.change.size();
  return events_.take(data.lsn, data.change, now_ms, out);
}

Result<std::vector<SourceRecord>> ChangeReader::read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                                     std::int64_t until_lsn) {
  std::vector<SourceRecord> out;
  bytes_ = 0;
  const runtime::MonotonicTime until = clock.now() + patience_;
  if (!held_.empty()) {
    const std::string held = std::exchange(held_, {});
    DOHLE_ASSIGN(const auto piece, decode_replication(held));
    DOHLE_TRY(take(std::get<WalData>(piece), clock.wall_ms(), out));
  }
  while (!interruption.is_cancelled()) {
    const bool is_whole = !events_.is_in_transaction();
    const runtime::Duration left = until - clock.now();
    if (is_whole && out.empty() && (left <= runtime::Duration(0) || position().committed >= until_lsn)) break;
    // The end of a transaction follows its changes at once.
    constexpr runtime::Duration kSlice = std::chrono::milliseconds(100);
    const runtime::Duration wait = is_whole ? std::min(left, kSlice) : kSlice;
    DOHLE_ASSIGN(const CopyConnection::Piece piece,
                 connection_->next(is_whole && !out.empty() ? runtime::Duration(0) : wait));
    if (piece.kind == CopyConnection::Piece::Kind::kEnd) return fail(Errc::kClosed, "PostgreSQL has ended replication");
    if (piece.kind == CopyConnection::Piece::Kind::kNoneYet) {
      if (is_whole && !out.empty()) break;
      continue;
    }
    DOHLE_ASSIGN(const auto decoded, decode_replication(piece.data));
    if (const auto* alive = std::get_if<KeepAlive>(&decoded)) {
      events_.advance(alive->end_lsn);
      if (!alive->wants_answer) continue;
      // A server that stops waits until it hears that all is stored; so the position is stored now.
      is_asked_ = is_whole && out.empty();
      if (is_asked_) break;
      DOHLE_TRY(tell(clock));
      continue;
    }
    const WalData& data = std::get<WalData>(decoded);
    // Changes with the same LSN, as COPY writes them, stay in one batch: no position lies between them.
    if ((out.size() >= most_records_ || bytes_ >= max_bytes_) && data.lsn != last_lsn_) {
      held_ = piece.data;
      break;
    }
    DOHLE_TRY(take(data, clock.wall_ms(), out));
  }
  // What was cut short has no position of its own. It is read again.
  if (interruption.is_cancelled()) return std::vector<SourceRecord>();
  return out;
}

Result<> ChangeReader::confirm(std::int64_t lsn, const runtime::Clock& clock) {
  const runtime::Duration since = clock.now() - told_;
  constexpr runtime::Duration kOften = std::chrono::seconds(1);
  const bool is_new = lsn > confirmed_;
  confirmed_ = std::max(confirmed_, lsn);
  if (is_asked_ || since >= status_interval_ || (is_new && since >= kOften)) return tell(clock);
  return {};
}

Result<> ChangeReader::tell(const runtime::Clock& clock) {
  told_ = clock.now();
  is_asked_ = false;
  return connection_->send(standby_status(confirmed_, clock.wall_ms() * 1000));
}

}  // namespace dohle::connect::debezium
