#include <registry/registry_client.h>

#include <chrono>

#include <base/log.h>
#include <fmt/format.h>

namespace dohle::registry {

using runtime::Task;

namespace {

using Kind = SchemaQuery::Kind;

constexpr auto kMaxAgeOfLatest = std::chrono::seconds(5);
// A caller that already has a result waits less for a newer one, and seldom during an outage.
constexpr auto kRefreshTimeout = std::chrono::seconds(2);
constexpr auto kPauseAfterFailedRefresh = std::chrono::seconds(10);

SchemaQuery query_for_text(const RegistryClient::Question& question) {
  return {Kind::kIdOfText,
          fmt::format("{}\n{}\n{}\n{}\n{}", question.type, question.normalize, to_json(question.references).dump(),
                      question.metadata.dump(), question.text),
          question.subject};
}

}  // namespace

Result<RegistryClient> RegistryClient::open(runtime::Shard& shard, const std::string& urls, const std::string& login,
                                            const PropertyMap& ssl, Parser parser) {
  DOHLE_ASSIGN(RegistryConnection connection, RegistryConnection::open(shard, urls, login, ssl));
  return RegistryClient(shard.clock(), std::move(connection), parser);
}

Result<RegistryClient> RegistryClient::open(runtime::Shard& shard, const PropertyMap& settings, Parser parser) {
  DOHLE_ASSIGN(RegistryConnection connection, RegistryConnection::open(shard, settings));
  return RegistryClient(shard.clock(), std::move(connection), parser);
}

Task<QueryResult> RegistryClient::resolve(const Request& request) {
  SchemaCache::Entry* const entry = cache_.find(request.query);
  if (entry == nullptr || !entry->result) {
    QueryResult result = co_await send(connection_, request);
    if (result) cache_.store(request.query, result, clock_->now());
    co_return result;
  }
  QueryResult known = entry->result;
  if (!request.max_age) co_return known;
  const runtime::MonotonicTime now = clock_->now();
  if (now - entry->checked_at < *request.max_age || now < no_refresh_until_) co_return known;
  entry->checked_at = now;
  RegistryConnection connection = connection_.with_timeout(kRefreshTimeout);
  QueryResult result = co_await send(connection, request);
  cache_.store(request.query, result, clock_->now());
  if (result) co_return result;
  const Errc code = result.error().code;
  if (code != Errc::kClosed && code != Errc::kWouldBlock && code != Errc::kPermissionDenied) co_return result;
  if (code != Errc::kPermissionDenied) no_refresh_until_ = clock_->now() + kPauseAfterFailedRefresh;
  log::warn("registry", "Using a cached schema, because {}", result.error().message);
  co_return known;
}

Task<QueryResult> RegistryClient::send(RegistryConnection& connection, const Request& request) {
  const SchemaQuery& query = request.query;
  FoundSchema found;
  if (request.question != nullptr) {
    const Question& question = *request.question;
    auto task = request.registers ? connection.register_schema(question) : connection.look_up(question);
    DOHLE_CO_ASSIGN(found.number, co_await std::move(task));
    co_return found;
  }
  const serde::SchemaTag tag{.id = query.id};
  if (query.kind == Kind::kMembership) {
    DOHLE_CO_ASSIGN(const bool is_member, co_await connection.is_in_subject(tag, query.subject));
    if (is_member) co_return found;
  } else if (query.kind == Kind::kVersionOfId) {
    DOHLE_CO_ASSIGN(found.number, co_await connection.version_of(query.subject, tag.number()));
    if (found.number != 0) co_return found;
  } else {
    co_return co_await load_schema(connection, request);
  }
  co_return fail(Errc::kNotFound,
                 fmt::format("schema {} is not registered under the subject {}", tag.text(), query.subject));
}

Task<QueryResult> RegistryClient::load_schema(RegistryConnection& connection, const Request& request) {
  const SchemaQuery& query = request.query;
  const bool is_by_id = query.kind == Kind::kSchema;
  auto task = is_by_id ? connection.text_of({.id = query.id}, query.subject)
                       : connection.version_text_of(query.subject, query.id);
  DOHLE_CO_ASSIGN(RegisteredText text, co_await std::move(task));
  FoundSchema found{.text_bytes = text.text.size(), .number = text.id};
  for (const NamedText& reference : text.references) found.text_bytes += reference.text.size();
  const auto parse_text = [parser = parser_, &text] {
    return parser == nullptr ? Result<Parsed>() : parser(text, false);
  };
  Result<Parsed> parsed;
  if (request.parser_thread != nullptr) {
    parsed = co_await runtime::run_on(*request.parser_thread, parse_text);
  } else {
    parsed = parse_text();
  }
  if (!parsed) co_return fail(Errc::kMalformed, parsed.error().message);
  found.parsed = std::move(*parsed);
  found.text = std::make_shared<const RegisteredText>(std::move(text));
  if (!is_by_id) cache_.store({Kind::kSchema, serde::id_prefix(found.number), query.subject}, found, clock_->now());
  co_return found;
}

Task<QueryResult> RegistryClient::fetch(SchemaQuery query, runtime::IoThread& thread) {
  const Request request{.query = std::move(query), .parser_thread = &thread};
  co_return co_await send(connection_, request);
}

Task<Result<RegisteredSchema>> RegistryClient::schema(std::int32_t id, std::string subject) {
  const std::string prefix = serde::id_prefix(id);
  co_return co_await schema(serde::SchemaTag{.id = prefix}, std::move(subject));
}

Task<Result<RegisteredSchema>> RegistryClient::schema(serde::SchemaTag tag, std::string subject) {
  const Request request{{Kind::kSchema, std::string(tag.id), std::move(subject)}, std::nullopt};
  DOHLE_CO_ASSIGN(FoundSchema found, co_await resolve(request));
  co_return RegisteredSchema{found.number, std::move(found.parsed), found.text->write_rule};
}

Task<Result<RegisteredText>> RegistryClient::text_of(serde::SchemaTag tag, std::string subject) {
  const Request request{{Kind::kSchema, std::string(tag.id), std::move(subject)}, std::nullopt};
  DOHLE_CO_ASSIGN(const FoundSchema found, co_await resolve(request));
  co_return *found.text;
}

Task<Result<RegisteredSchema>> RegistryClient::latest(std::string subject) {
  const Request request{{Kind::kSchemaOfVersion, "latest", std::move(subject)}, runtime::Duration::zero()};
  DOHLE_CO_ASSIGN(FoundSchema found, co_await resolve(request));
  co_return RegisteredSchema{found.number, std::move(found.parsed), found.text->write_rule};
}

Task<Result<std::int32_t>> RegistryClient::id_of_version(std::string subject, std::string version) {
  Request request{{Kind::kSchemaOfVersion, std::move(version), std::move(subject)}};
  if (request.query.id == "latest") request.max_age = kMaxAgeOfLatest;
  DOHLE_CO_ASSIGN(const FoundSchema found, co_await resolve(request));
  co_return found.number;
}

Task<Result<std::int32_t>> RegistryClient::version_of(std::string subject, std::int32_t id) {
  const Request request{{Kind::kVersionOfId, serde::id_prefix(id), std::move(subject)}};
  const QueryResult found = co_await resolve(request);
  if (is_missing(found)) co_return 0;
  if (!found) co_return fail(found.error());
  co_return found->number;
}

Task<Result<std::int32_t>> RegistryClient::look_up(Question question) {
  const Request request{.query = query_for_text(question), .question = &question};
  DOHLE_CO_ASSIGN(const FoundSchema found, co_await resolve(request));
  co_return found.number;
}

Task<Result<std::int32_t>> RegistryClient::register_schema(Question question) {
  const Request request{.query = query_for_text(question), .question = &question, .registers = true};
  DOHLE_CO_ASSIGN(const FoundSchema found, co_await resolve(request));
  co_return found.number;
}

Result<RegistryClient::Parsed> RegistryClient::parse(const std::string& type, const std::string& text) {
  const SchemaQuery query{Kind::kParsedText, fmt::format("{}\n{}", type, text), ""};
  if (const SchemaCache::Entry* entry = cache_.find(query)) return entry->result->parsed;
  const RegisteredText given{-1, type, text, {}};
  DOHLE_ASSIGN(Parsed parsed, parser_(given, true));
  cache_.store(query, FoundSchema{parsed, text.size()}, clock_->now());
  return parsed;
}

}  // namespace dohle::registry
