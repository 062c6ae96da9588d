// RegistryClient: schemas by id and ids by schema from any Schema Registry, kept once they are known.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/parsed_schema.h>
#include <formats/schema_parser.h>
#include <registry/registry_connection.h>
#include <registry/schema_cache.h>
#include <runtime/io_thread.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::registry {

// A schema under its id.
struct RegisteredSchema {
  std::int32_t id = -1;
  std::shared_ptr<const ParsedSchema> parsed;
  std::string write_rule = {};  // see check_no_write_rule()
};

// The client of every component. A cached result is used until the registry contradicts it, so it outlasts an outage or
// a denial; a miss is never reused. Calls fail as those of RegistryConnection do, or with kMalformed for a schema that
// cannot be parsed. One shard; it must not be moved or destroyed during a call.
class RegistryClient {
 public:
  using Question = RegistryConnection::Question;
  using Parsed = std::shared_ptr<const ParsedSchema>;
  using Parser = Result<Parsed> (*)(const RegisteredText& text, bool is_new);

  // Inline, so that a program with another parser does not link Protobuf.
  [[nodiscard]] static Result<Parsed> parse_any_format(const RegisteredText& text, bool is_new) {
    return parse_schema(text.type, text.text, text.references, is_new);
  }

  // See RegistryConnection::open(). Without a parser, only texts and ids are available.
  [[nodiscard]] static Result<RegistryClient> open(runtime::Shard& shard, const std::string& urls,
                                                   const std::string& login = "", const PropertyMap& ssl = {},
                                                   Parser parser = parse_any_format);
  [[nodiscard]] static Result<RegistryClient> open(runtime::Shard& shard, const PropertyMap& settings,
                                                   Parser parser = parse_any_format);

  // `subject`, if known, selects the context in which the id is looked up. These results are not refreshed.
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> schema(std::int32_t id, std::string subject = "");
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> schema(serde::SchemaTag tag, std::string subject);
  [[nodiscard]] runtime::Task<Result<RegisteredText>> text_of(serde::SchemaTag tag, std::string subject = "");
  // Uses the cache only while the registry is unavailable.
  [[nodiscard]] runtime::Task<Result<RegisteredSchema>> latest(std::string subject);
  // `version` is a number, or "latest", which may be five seconds old.
  [[nodiscard]] runtime::Task<Result<std::int32_t>> id_of_version(std::string subject, std::string version);
  // Which version of the subject has this id; 0: none.
  [[nodiscard]] runtime::Task<Result<std::int32_t>> version_of(std::string subject, std::int32_t id);
  [[nodiscard]] runtime::Task<Result<std::int32_t>> look_up(Question question);
  // The id of a schema, which is registered unless the subject has it.
  [[nodiscard]] runtime::Task<Result<std::int32_t>> register_schema(Question question);
  // Not cached.
  [[nodiscard]] runtime::Task<Result<std::vector<NamedText>>> referenced_texts(std::vector<SchemaReference> list) {
    return connection_.referenced_texts(std::move(list));
  }
  // Parses a new schema without references, once for each text. Needs a parser; sends no request.
  [[nodiscard]] Result<Parsed> parse(const std::string& type, const std::string& text);

  // For a caller that schedules its own lookups, and stores their results in cache(). `query` is not about a text.
  // Schemas are parsed on `thread`.
  [[nodiscard]] runtime::Task<QueryResult> fetch(SchemaQuery query, runtime::IoThread& thread);
  [[nodiscard]] SchemaCache& cache() { return cache_; }
  // Fails the requests in flight and all later ones.
  void cancel() { connection_.cancel(); }

 private:
  struct Request {
    SchemaQuery query;
    std::optional<runtime::Duration> max_age = SchemaCache::kRefreshInterval;  // none: never refreshed
    const Question* question = nullptr;                                        // for kIdOfText
    bool registers = false;
    runtime::IoThread* parser_thread = nullptr;
  };
  RegistryClient(runtime::Clock& clock, RegistryConnection connection, Parser parser)
      : clock_(&clock), connection_(std::move(connection)), parser_(parser) {}

  [[nodiscard]] runtime::Task<QueryResult> resolve(const Request& request);
  [[nodiscard]] runtime::Task<QueryResult> send(RegistryConnection& connection, const Request& request);
  [[nodiscard]] runtime::Task<QueryResult> load_schema(RegistryConnection& connection, const Request& request);

  runtime::Clock* clock_;
  RegistryConnection connection_;
  Parser parser_;
  SchemaCache cache_{SchemaCache::kDefaultCapacityBytes};
  runtime::MonotonicTime no_refresh_until_;
};

}  // namespace dohle::registry
