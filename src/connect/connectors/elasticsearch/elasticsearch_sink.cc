#include "connectors/elasticsearch/elasticsearch_sink.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <span>

#include <base/backoff.h>
#include <base/log.h>
#include <connect/json_text.h>
#include <fmt/format.h>

#include "connectors/elasticsearch/record_indexer.h"
#include "connectors/elasticsearch/search_server.h"
#include "connectors/elasticsearch/search_settings.h"
#include "connectors/elasticsearch/version_conflicts.h"

namespace dohle::connect {
namespace {

// An index, an alias or a data stream.
Result<> require_resource(SearchServer& server, const std::string& name) {
  DOHLE_ASSIGN(const http::ClientResponse response, server.send("HEAD", "/" + http::encode_percent(name)));
  if (response.status != 404) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("topic.to.external.resource.mapping names {}, which does not exist", name));
}

class ElasticsearchSinkTask final : public SinkTask {
 public:
  ElasticsearchSinkTask(const TaskContext& context, std::unique_ptr<SearchServer> server)
      : config_(context.config),
        interruption_(context.interruption),
        clock_(context.clock),
        server_(std::move(server)),
        indexer_(config_),
        most_(most_documents(config_)),
        most_bytes_(most_bytes(config_)) {}

  Result<> put(const std::vector<SinkRecord>& records) override {
    const Result<> done = write(records);
    if (!done) indices_.clear();  // somebody may have deleted them
    return done;
  }

  void cancel() override { server_->cancel(); }

  Result<> flush_due() override {
    if (!awaits_ownership_check_) {
      awaits_ownership_check_ = conflicts_.is_due(clock_.now());
      return {};
    }
    awaits_ownership_check_ = false;
    return send_all(conflicts_.held());
  }
  std::map<SinkPartition, std::int64_t> first_buffered_offsets() const override { return conflicts_.first_offsets(); }
  bool awaits_ownership_check() const override { return awaits_ownership_check_; }
  void close(const SinkPartition& partition) override { conflicts_.drop(partition); }

 private:
  Result<> write(const std::vector<SinkRecord>& records) {
    std::vector<RecordChange> changes;
    for (const SinkRecord& record : records) {
      RecordChange one{{}, {std::string(record.original_topic), record.original_partition}, record.offset,
                       record.timestamp_ms};
      auto change = indexer_.change_of(record);
      if (!change && change.error().code == Errc::kMalformed && config_.flag("drop.invalid.message") &&
          !has_dead_letters()) {
        log::warn("connect", "{} is skipped: {}", place_of(one), change.error().message);
        continue;
      }
      if (!change) return fail(change.error().code, place_of(one) + ": " + change.error().message);
      if (!*change) continue;
      DOHLE_TRY(prepare((*change)->index, record));
      one.change = std::move(**change);
      changes.push_back(std::move(one));
    }
    return send_all(std::move(changes));
  }

  Result<> send_all(std::vector<RecordChange> changes) {
    std::span<RecordChange> left(changes);
    while (!left.empty()) {
      std::size_t count = 0;
      for (std::size_t bytes = 0; count < std::min(left.size(), most_); ++count) {
        bytes += left[count].change.document.size() + kBytesBeside;
        if (count > 0 && bytes > most_bytes_) break;
      }
      DOHLE_TRY(send(left.first(count)));
      left = left.subspan(count);
    }
    conflicts_.update(std::move(changes), clock_.now());
    return {};
  }

  // What is not there is made.
  Result<> prepare(const std::string& name, const SinkRecord& record) {
    if (indices_.contains(name)) return {};
    if (uses_external_resources(config_)) DOHLE_TRY(require_resource(*server_, name));
    if (!indexer_.writes_streams()) {
      DOHLE_TRY(prepare_index(name, indexer_.mapping_for(record)));
    } else if (!uses_external_resources(config_)) {
      DOHLE_TRY(prepare_stream(name));
    }
    indices_.insert(name);
    return {};
  }

  Result<> prepare_index(const std::string& name, const std::optional<Value>& mapping) {
    const std::string path = "/" + http::encode_percent(name);
    DOHLE_ASSIGN(const http::ClientResponse there, server_->send("GET", path + "/_mapping"));
    if (there.status == 404) {
      return make(name, path, mapping ? to_json(object({{"mappings", *mapping}})) : "");
    }
    // {"orders":{"mappings":{}}}: somebody made it for its settings alone.
    const auto answer = parse_json(there.body);
    const auto* indices = answer ? answer->as<Value::Map>() : nullptr;
    const bool is_bare = indices != nullptr && indices->size() == 1 && indices->front().value.find("mappings") &&
                         to_json(*indices->front().value.find("mappings")) == "{}";
    return is_bare && mapping ? make(name, path + "/_mapping", to_json(*mapping)) : Result<>();
  }

  Result<> prepare_stream(const std::string& name) {
    const std::string path = "/_data_stream/" + http::encode_percent(name);
    DOHLE_ASSIGN(const http::ClientResponse there, server_->send("GET", path));
    if (there.status != 404) return {};
    DOHLE_ASSIGN(const http::ClientResponse made, server_->send("PUT", path, ""));
    const bool lacks_template = made.status >= 300 && reason_of(made).contains("no matching index template");
    if (!lacks_template) return check_created(name, made);
    const Value about = object({{"index_patterns", Value::List{name}}, {"data_stream", object({})}, {"priority", 200}});
    DOHLE_TRY(make("the template of " + name,
                   "/_index_template/" + http::encode_percent(name + "-connector-data-stream-template"),
                   to_json(about)));
    return make(name, path, "");
  }

  Result<> make(const std::string& what, const std::string& path, std::string about) {
    DOHLE_ASSIGN(const http::ClientResponse made, server_->send("PUT", path, std::move(about)));
    return check_created(what, made);
  }

  static Result<> check_created(const std::string& what, const http::ClientResponse& made) {
    const std::string why = made.status < 300 ? "" : reason_of(made);
    if (why.empty() || why.starts_with("resource_already_exists_exception")) return {};
    return fail(Errc::kInvalidRequest, fmt::format("{} cannot be created: {}", what, why));
  }

  // Once more from the first document that the server had no time for: later changes of it follow then in their order.
  Result<> send(std::span<RecordChange> changes) {
    const std::chrono::milliseconds first_pause(config_.number("retry.backoff.ms"));
    Result<> sent = fail(Errc::kInternal);
    for (std::int64_t tries = 0; tries <= config_.number("max.retries"); ++tries) {
      const auto pause = exponential_backoff(first_pause, std::chrono::milliseconds(60'000), tries - 1);
      if (tries > 0 && interruption_.wait(tries == 1 ? first_pause : pause)) break;
      sent = send_once(changes);
      if (sent || !is_worth_another_try(sent.error())) break;
    }
    return sent;
  }

  // Removes the changes that are settled. kClosed if the server was too busy for the rest.
  Result<> send_once(std::span<RecordChange>& changes) {
    std::string body;
    for (const RecordChange& change : changes) change.change.append_to(body);
    DOHLE_ASSIGN(const http::ClientResponse answer,
                 server_->send("POST", "/_bulk?filter_path=items.*.status,items.*.error", std::move(body),
                               "application/x-ndjson"));
    if (answer.status == 413) {
      return fail(Errc::kMalformed, "the server rejects requests of that size; bulk.size.bytes makes them smaller");
    }
    if (answer.status != 200) {
      return fail(Errc::kInvalidRequest, fmt::format("the server rejects writes: {}", reason_of(answer)));
    }
    DOHLE_ASSIGN(const std::vector<ChangeOutcome> outcomes, read_outcomes(answer.body, changes.size()));
    for (const ChangeOutcome& outcome : outcomes) {
      if (outcome.kind == ChangeOutcome::Kind::kBusy) return fail(Errc::kClosed, outcome.why);
      DOHLE_TRY(settle(changes.front(), outcome));
      changes = changes.subspan(1);
    }
    return {};
  }

  [[nodiscard]] Result<> settle(RecordChange& record, const ChangeOutcome& outcome) const {
    const bool is_conflict = outcome.kind == ChangeOutcome::Kind::kConflict;
    // A version from a header orders all changes of a document, and a data stream reports a duplicate.
    record.has_conflict = is_conflict && record.change.has_offset_version;
    if (record.has_conflict && outcome.current_version) {
      record.change.version = outcome.current_version;
      return {};
    }
    const bool is_done = outcome.kind == ChangeOutcome::Kind::kDone || (is_conflict && !record.has_conflict);
    return is_done ? Result<>() : give_up(record, outcome);
  }

  [[nodiscard]] Result<> give_up(const RecordChange& record, const ChangeOutcome& outcome) const {
    const std::string why = fmt::format("{}: {}", place_of(record), outcome.why);
    const bool is_malformed = outcome.kind == ChangeOutcome::Kind::kMalformed;
    const bool warns = config_.is("behavior.on.malformed.documents", "warn");
    const bool passes_over = warns || config_.is("behavior.on.malformed.documents", "ignore");
    if (!is_malformed || !passes_over || has_dead_letters()) {
      return fail(is_malformed ? Errc::kMalformed : Errc::kInvalidRequest, why);
    }
    if (warns) log::warn("connect", "The server rejects {}", why);
    return {};
  }

  // The worker keeps what cannot be delivered, and goes on, when it is told of it.
  [[nodiscard]] bool has_dead_letters() const {
    return config_.is("errors.tolerance", "all") && !config_.text("errors.deadletterqueue.topic.name").empty();
  }

  static std::string place_of(const RecordChange& record) {
    return fmt::format("the record at {}-{}, offset {}", record.partition.first, record.partition.second,
                       record.offset);
  }

  static constexpr std::size_t kBytesBeside = 200;  // what a document's change has beside it

  const Config& config_;
  runtime::Cancellation& interruption_;
  const runtime::Clock& clock_;
  std::unique_ptr<SearchServer> server_;
  RecordIndexer indexer_;
  std::size_t most_;
  std::size_t most_bytes_;
  std::set<std::string> indices_;  // that are there
  VersionConflicts conflicts_;
  bool awaits_ownership_check_ = false;
};

ConfigErrors check_sink(const Config& config) {
  if (ConfigErrors errors = check_search_settings(config); !errors.empty()) return errors;
  const auto server = SearchServer::make(config);
  if (!server) return {{"connection.url", server.error().message}};
  const auto answer = (*server)->send("GET", "/");
  if (!answer) return {{"connection.url", answer.error().message}};
  for (const auto& [topic, name] : external_resources(config)) {
    const Result<> found = require_resource(**server, name);
    if (!found) return {{"topic.to.external.resource.mapping", found.error().message}};
  }
  return {};
}

Plugin sink(std::string_view class_name, const ConfigKeys& (*keys)()) {
  return {.class_name = class_name,
          .keys = keys,
          .check = check_sink,
          .check_offline = check_search_settings,
          .make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
            const ConfigErrors errors = check_search_settings(context.config);
            if (!errors.empty()) return fail(Errc::kInvalidConfig, errors.front().why);
            DOHLE_ASSIGN(std::unique_ptr<SearchServer> server, SearchServer::make(context.config));
            return std::make_unique<ElasticsearchSinkTask>(context, std::move(server));
          }};
}

}  // namespace

Plugin elasticsearch_sink() {
  return sink("io.confluent.connect.elasticsearch.ElasticsearchSinkConnector", elasticsearch_keys);
}
Plugin opensearch_sink() { return sink("io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector", opensearch_keys); }
Plugin older_opensearch_sink() {
  return sink("io.aiven.kafka.connect.opensearch.OpensearchSinkConnector", opensearch_keys);
}

}  // namespace dohle::connect
