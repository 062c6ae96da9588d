#include "connectors/mysql/mysql_source.h"

#include <chrono>
#include <memory>
#include <utility>

#include <base/collections.h>
#include <base/log.h>

#include "api/lossless_offset.h"
#include "api/source_identity.h"
#include "connectors/debezium/heartbeats.h"
#include "connectors/debezium/incremental_snapshot.h"
#include "connectors/debezium/shared_settings.h"
#include "connectors/debezium/signal_topic.h"
#include "connectors/mysql/binlog_stream.h"
#include "connectors/mysql/history_topic.h"
#include "connectors/mysql/mysql_settings.h"
#include "connectors/mysql/mysql_snapshot.h"
#include "connectors/mysql/server_state.h"

namespace dohle::connect {
namespace debezium::mysql {
namespace {

// Checks every setting of the server that this configuration depends on. Errors name the setting.
Result<ServerInfo> check_server(ServerConnection& connection, const Config& config, const CaptureFilter& filter) {
  DOHLE_ASSIGN(ServerInfo server, read_server_info(connection));
  if (config.is("snapshot.mode", "initial_only")) return server;
  DOHLE_TRY(check_binlog_filters(connection, filter));
  DOHLE_ASSIGN(const ReplicationState replication, check_replication(connection, server));
  server.is_replica = replication.is_replica;
  if (server.has_gtids) return server;
  const bool has_signals = has_signal_channel(config, "kafka") || !config.text("signal.data.collection").empty();
  if (has_signals && config.flag("read.only")) {
    return fail(Errc::kInvalidConfig, "read.only=true needs a server with gtid_mode=ON");
  }
  return server;
}

class BinlogSourceTask final : public SourceTask {
 public:
  BinlogSourceTask(TaskContext context, CaptureRules rules)
      : context_(std::move(context)),
        rules_(std::move(rules)),
        mode_(rules_.config.text("snapshot.mode")),
        heartbeats_(rules_.config, rules_.envelope),
        history_(rules_.config, context_.interruption),
        offset_(context_.stored_offset(object({{"server", rules_.style.server}}))) {}

  Result<std::vector<SourceRecord>> poll() override {
    auto records = session_ ? read() : start();
    if (!records) session_.reset();  // the next call resumes after the last record that was returned
    if (!records && context_.interruption.is_cancelled()) return {};
    return records;
  }

  void cancel() override { canceller_.cancel(); }

  [[nodiscard]] SourceHealth health() const override {
    if (!session_) return {};
    const Session& session = *session_;
    if (session.snapshot) return {.backlog = Backlog::kSome, .position = session.snapshot->progress()};
    if (mode_ == "initial_only") return {.backlog = Backlog::kNone};
    return session.stream ? session.incremental->with_health(session.stream->health(context_.clock)) : SourceHealth();
  }

 private:
  using Records = std::vector<SourceRecord>;

  // All that depends on a connection, or on how far the binlog has been read.
  struct Session final : ServerSession {
    using ServerSession::ServerSession;
    std::optional<IncrementalSnapshot> incremental;  // these two are always set
    std::optional<SignalTopic> signals;
    BinlogPosition from = {};                      // where the changes begin
    std::unique_ptr<MysqlSnapshot> snapshot = {};  // a blocking one if there is a stream
    std::unique_ptr<BinlogStream> stream = {};
  };

  Result<Records> start() {
    DOHLE_TRY(history_.open());  // before a snapshot takes its lock
    DOHLE_ASSIGN(auto connection,
                 ServerConnection::open(rules_.config, ServerConnection::Purpose::kQueries, canceller_));
    DOHLE_ASSIGN(const ServerInfo server, check_server(*connection, rules_.config, rules_.filter));
    session_ = std::make_unique<Session>(rules_, canceller_, std::move(connection), server);
    session_->incremental.emplace(rules_.config, rules_.envelope, offset_);
    session_->signals.emplace(rules_.config, offset_);
    const std::optional<BinlogPosition> stored = BinlogPosition::of(offset_);
    if (!stored) return start_without_offset();
    if (mode_ == "initial_only") return stored->in_snapshot ? begin_snapshot(false) : Records();
    if (mode_ == "always" && !has_made_snapshot_ && !stored->in_snapshot) return begin_snapshot(false);
    if (const Result<> verified = session_->verify_position(*stored); !verified) {
      if (verified.error().code != kSourceChanged || (mode_ != "when_needed" && mode_ != "always"))
        return fail(verified.error());
      log::warn("connect", "Taking a new snapshot, because the server was reset, restored or replaced");
      return begin_snapshot(false);
    }
    auto from = resume_position(*stored, server, rules_.sources);
    if (!from && !stored->in_snapshot && mode_ != "when_needed") {
      return fail(Errc::kInvalidConfig, from.error().message + "; snapshot.mode=when_needed reads all rows again");
    }
    bool is_available = from.has_value();
    if (from) session_->from = std::move(*from);
    if (is_available && (stored->in_snapshot || mode_ == "when_needed")) {
      DOHLE_ASSIGN(is_available, session_->is_available(session_->from));
    }
    if (stored->in_snapshot) return restart_snapshot(is_available);
    return is_available ? resume_changes() : begin_snapshot(false);
  }

  Result<Records> resume_changes() {
    DOHLE_ASSIGN(const bool has_history, load_history());
    if (has_history) return {};
    if (mode_.ends_with("recovery")) return recover_history();
    if (mode_ == "when_needed") return begin_snapshot(false);
    if (mode_ == "never") {
      session_->from.history_id.clear();
      return {};
    }
    return fail(Errc::kInvalidConfig,
                "the schema history topic has no definitions for the stored offset; snapshot.mode=recovery rebuilds it "
                "if no table was altered since, and when_needed reads all rows again");
  }

  Result<Records> start_without_offset() {
    if (mode_.ends_with("recovery")) return fail(Errc::kInvalidConfig, "snapshot.mode=recovery needs a stored offset");
    if (mode_ != "never") return begin_snapshot(false);
    DOHLE_ASSIGN(session_->from, read_binlog_start(*session_->connection));
    session_->from.server = session_->server.identity;
    return {};
  }

  // Changes are read from where the interrupted snapshot began: rows that it has sent may have been deleted since.
  Result<Records> restart_snapshot(bool is_available) {
    DOHLE_ASSIGN(const bool has_history, is_available ? load_history() : Result<bool>(false));
    if (!has_history) {
      log::warn("connect",
                "Changes since the interrupted snapshot are no longer available; deletes among them are lost");
    }
    return begin_snapshot(has_history);
  }

  Result<bool> load_history() {
    BinlogPosition& from = session_->from;
    HistoryReplay replay(rules_.style.server);
    DOHLE_TRY(history_.read(replay));
    if (!replay.apply(from, session_->catalog)) return false;
    if (from.history_id.empty()) {
      DOHLE_TRY(history_.append({history_base_record(rules_.style.server, from, context_.clock.wall_ms())}));
    }
    return true;
  }

  Result<> store_definitions(const std::vector<Statement>& definitions) {
    BinlogPosition at{.file = session_->from.file, .pos = session_->from.pos, .gtids = session_->from.gtids};
    at.in_snapshot = true;
    std::string& id = session_->from.history_id;
    id.clear();
    return history_.append(to_vector(definitions, [&](const Statement& statement) {
      return history_record(rules_.style.server, at, statement, context_.clock.wall_ms(), id);
    }));
  }

  Result<Records> recover_history() {
    DOHLE_ASSIGN(const auto definitions, read_definitions(*session_->connection, rules_.config, rules_.filter));
    for (const Statement& statement : definitions) session_->catalog.apply(statement);
    DOHLE_TRY(store_definitions(definitions));
    return {};
  }

  Result<Records> begin_snapshot(bool keeps_position) {
    const bool reads_rows =
        mode_ == "initial" || mode_ == "initial_only" || mode_ == "when_needed" || mode_ == "always";
    Session& session = *session_;
    session.snapshot = std::make_unique<MysqlSnapshot>(session);
    Records out;
    DOHLE_TRY(session.snapshot->begin(context_.interruption, reads_rows, context_.clock.wall_ms(), out));
    if (!keeps_position) {
      session.from = session.snapshot->position();
      if (mode_ != "initial_only") {
        DOHLE_ASSIGN(session.from.file_created_s, session.read_file_creation(session.from.file));
      }
      session.catalog = session.snapshot->catalog();
      DOHLE_TRY(store_definitions(session.snapshot->definitions()));
    }
    // The topics keep the records from before this snapshot.
    session.from.sent_tables = BinlogPosition::of(offset_).value_or(BinlogPosition()).sent_tables;
    if (!session.from.sent_tables) session.from.sent_tables.emplace();
    return with_offset(std::move(out), session.from);
  }

  Result<Records> read() {
    Session& session = *session_;
    if (session.snapshot) {
      Records out;
      DOHLE_ASSIGN(const bool is_complete, session.snapshot->read(context_.interruption, context_.clock, out));
      for (const TableName& table : session.snapshot->take_sent_tables()) {
        if (session.stream) {
          session.stream->changes().note_sent(table);
        } else {
          session.from.sent_tables->insert(session.catalog.folded(table));
        }
      }
      if (is_complete) session.snapshot.reset();
      if (session.stream) {
        if (is_complete) session.incremental->end_blocking_snapshot();
        return with_offset(std::move(out), session.stream->changes().position());
      }
      if (is_complete) {
        session.from.in_snapshot = false;
        has_made_snapshot_ = true;
      }
      return with_offset(std::move(out), session.from);
    }
    if (mode_ != "initial_only") return read_changes();
    static_cast<void>(context_.interruption.wait(std::chrono::seconds(1)));
    return {};
  }

  Result<Records> read_changes() {
    Session& session = *session_;
    if (!session.stream) {
      DOHLE_ASSIGN(auto binlog, session.request_binlog(session.from, true));
      session.stream = std::make_unique<BinlogStream>(session, std::move(binlog), session.from);
    }
    BinlogStream& stream = *session.stream;
    DOHLE_TRY(stream.measure_if_due(context_.clock));
    Records out;
    if (const auto awaited = session.incremental->awaited_position(); !awaited || stream.converted_up_to() < *awaited) {
      DOHLE_ASSIGN(out, stream.read(context_.interruption, context_.clock, awaited));
    }
    DOHLE_TRY(history_.append(stream.changes().take_history()));
    const BinlogPosition& position = stream.changes().position();
    const std::int64_t now_ms = context_.clock.wall_ms();
    const auto source_of = [&](const TableLayout& table) {
      stream.changes().note_sent({table.schema, table.table});
      const Origin origin{.time_us = now_ms * 1000, .file = position.file, .pos = position.pos};
      return mysql_source_block(rules_.style, origin, table.schema, table.table, "incremental");
    };
    DOHLE_TRY(session.incremental->process(out, session, stream, source_of, now_ms));
    DOHLE_TRY(session.signals->deliver(*session.incremental, session, context_.interruption, context_.clock.now()));
    DOHLE_TRY(session.incremental->advance(session, stream, context_.interruption, now_ms));
    if (session.incremental->is_blocking_snapshot_due(stream)) DOHLE_TRY(begin_blocking_snapshot());
    DOHLE_TRY(heartbeats_.add_if_due(session, context_.clock, out));
    // The offset also follows changes that are not captured, so that the server can remove old files.
    const bool is_due = context_.clock.now() - last_offset_ >= std::chrono::seconds(1);
    if (out.empty() && (!is_due || offset_of(position) == offset_)) return out;
    return with_offset(std::move(out), position);
  }

  Result<> begin_blocking_snapshot() {
    Session& session = *session_;
    if (session.server.has_gtids) {
      DOHLE_ASSIGN(const bool is_ready, session.incremental->await_visibility(*session.stream, context_.interruption));
      if (!is_ready) return {};
    }
    session.snapshot = std::make_unique<MysqlSnapshot>(session);
    DOHLE_ASSIGN(const std::vector<TableName> missing,
                 session.snapshot->begin_blocking(session.incremental->blocking_tables(), context_.clock.wall_ms()));
    for (const TableName& table : missing) session.incremental->note_missing_table(table);
    return {};
  }

  [[nodiscard]] Value offset_of(const BinlogPosition& position) const {
    Value out = position.offset();
    if (rules_.config.is("boolean.handling.mode", "integer")) mark_lossless(out);
    session_->incremental->save(out);
    session_->signals->save(out);
    return out;
  }

  // Only the last record has an offset: all of them are stored, or all come again.
  Records with_offset(Records out, const BinlogPosition& position) {
    if (out.empty()) out.push_back(rules_.envelope.progress());
    out.back().offset = offset_ = offset_of(position);
    last_offset_ = context_.clock.now();
    return out;
  }

  TaskContext context_;
  CaptureRules rules_;
  std::string mode_;
  Heartbeats heartbeats_;
  HistoryTopic history_;
  runtime::Cancellation canceller_;
  Value offset_;  // of the last record that was returned
  runtime::MonotonicTime last_offset_;
  bool has_made_snapshot_ = false;
  std::unique_ptr<Session> session_;
};

template <const ConfigKeys& (*Keys)()>
ConfigErrors check_binlog_offline(const Config& given) {
  return check_binlog_settings(Keys(), with_current_names(Keys(), given));
}

template <const ConfigKeys& (*Keys)()>
ConfigErrors check_binlog_source(const Config& given) {
  const Config config = with_current_names(Keys(), given);
  if (ConfigErrors errors = check_binlog_settings(Keys(), config); !errors.empty()) return errors;
  runtime::Cancellation canceller;
  PropertyMap impatient = config.all();
  impatient["connect.timeout.ms"] = impatient["database.query.timeout.ms"] = "10000";
  const auto server =
      ServerConnection::open(Config(Keys(), std::move(impatient)), ServerConnection::Purpose::kQueries, canceller);
  if (!server) return {{"database.hostname", server.error().message}};
  const auto filter = CaptureFilter::of(config, CaptureFilter::Container::kDatabase);
  const auto info = check_server(**server, config, *filter);
  if (!info) {
    return {
        {info.error().code == Errc::kPermissionDenied ? "database.user" : "database.hostname", info.error().message}};
  }
  if (const auto end = read_binlog_end(**server, *info); !end) return {{"database.user", end.error().message}};
  return {};
}

template <const ConfigKeys& (*Keys)()>
Result<std::unique_ptr<SourceTask>> make_binlog_task(TaskContext context) {
  const Config config = with_current_names(Keys(), context.config);
  const ConfigErrors errors = check_binlog_settings(Keys(), config);
  if (!errors.empty()) return fail(Errc::kInvalidConfig, errors.front().why);
  const Value offset = context.stored_offset(object({{"server", config.text("topic.prefix")}}));
  PropertyMap values = config.all();
  if (config.text("boolean.handling.mode").empty() && has_lossless_schemas(context, offset))
    values["boolean.handling.mode"] = "integer";
  DOHLE_ASSIGN(CaptureRules rules, CaptureRules::of(Config(Keys(), std::move(values)), &Keys() == &mariadb_keys()));
  return std::make_unique<BinlogSourceTask>(std::move(context), std::move(rules));
}

template <const ConfigKeys& (*Keys)()>
Plugin binlog_plugin(std::string_view class_name) {
  return {.class_name = class_name,
          .is_source = true,
          .keys = Keys,
          .check = check_binlog_source<Keys>,
          .check_offline = check_binlog_offline<Keys>,
          .tasks = [](const Config& /*config*/, std::size_t /*max_tasks*/) { return std::size_t{1}; },
          .make_source = make_binlog_task<Keys>,
          .takes_key = is_open_ended_binlog_key};
}

}  // namespace
}  // namespace debezium::mysql

Plugin debezium_mysql_source() {
  return debezium::mysql::binlog_plugin<debezium::mysql::mysql_keys>("io.debezium.connector.mysql.MySqlConnector");
}

Plugin debezium_mariadb_source() {
  return debezium::mysql::binlog_plugin<debezium::mysql::mariadb_keys>(
      "io.debezium.connector.mariadb.MariaDbConnector");
}

}  // namespace dohle::connect
