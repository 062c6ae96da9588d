#include "connectors/debezium/postgres/publication.h"

#include <chrono>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/collections.h>
#include <connect/connector.h>

#include "connectors/debezium/postgres/settings.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kPublicationMode = "publication.autocreate.mode";
constexpr std::string_view kSharedPublication = "dbz_publication";
// The comment on a publication that a connector has created for its tables. By default, no other is altered.
constexpr std::string_view kOwnPublicationComment = "Dohle Connect adds the tables that it captures";

bool publishes_captured_tables(const Config& config) {
  return config.text(kPublicationMode).empty() || config.is(kPublicationMode, "filtered");
}

bool may_publish(const Config& config, const TableId& table) {
  return config.is(kPublicationMode, "filtered") || (table.names_rows && table.is_owned);
}

// Without ONLY, the tables that inherit from one would be published too.
std::string publication_members(const std::vector<TableId>& tables) {
  const auto member = [](const TableId& table) { return "ONLY " + qualified_name(table.name); };
  return fmt::format("{}", fmt::join(to_vector(tables, member), ", "));
}

Result<> change_publication(Postgres& database, const std::string& sql, const std::string& script) {
  const auto done = database.run(script);
  if (done) return {};
  if (is_worth_another_try(done.error())) return fail(done.error());
  return fail(Errc::kInvalidConfig,
              fmt::format("the publication cannot be created or changed: {}. The user needs CREATE "
                          "on the database and must own the tables, or another user can run {}",
                          done.error().message, sql));
}

}  // namespace

Result<Config> with_publication_name(Postgres& database, const Config& config) {
  if (!config.text("publication.name").empty()) return config;
  PropertyMap values = config.all();
  std::string& name = values["publication.name"];
  name = kSharedPublication;
  if (publishes_captured_tables(config) && !config.is("slot.name", "debezium")) {
    constexpr std::size_t kMaxNameBytes = 63;
    const std::string own = ("dbz_" + config.text("slot.name") + "_publication").substr(0, kMaxNameBytes);
    DOHLE_ASSIGN(const SqlRows found,
                 database.run("SELECT pubname FROM pg_publication WHERE pubname = $1 OR (pubname = $2 AND "
                              "obj_description(oid, 'pg_publication') IS DISTINCT FROM $3) ORDER BY pubname = $1 DESC",
                              {own, kSharedPublication, kOwnPublicationComment}));
    name = found.size() > 0 ? found.text(0, 0) : own;
  }
  return Config(settings(), std::move(values));
}

Result<> create_publication(Postgres& database, const Config& config, const std::vector<TableId>& tables) {
  const std::string& name = config.text("publication.name");
  DOHLE_ASSIGN(const SqlRows found, database.run("SELECT 1 FROM pg_publication WHERE pubname = $1", {name}));
  if (found.size() > 0) return {};
  std::string sql = "CREATE PUBLICATION " + quoted_name(name);
  if (config.is(kPublicationMode, "disabled")) {
    return fail(Errc::kInvalidConfig, fmt::format("there is no publication {}: {} FOR TABLE ...", name, sql));
  }
  std::vector<TableId> members = tables;
  std::erase_if(members, [&config](const TableId& table) { return !may_publish(config, table); });
  if (publishes_captured_tables(config) && !members.empty()) sql += " FOR TABLE " + publication_members(members);
  if (config.is(kPublicationMode, "all_tables")) sql += " FOR ALL TABLES";
  if (config.flag("publish.via.partition.root")) sql += " WITH (publish_via_partition_root = true)";
  if (!publishes_captured_tables(config)) return change_publication(database, sql, sql);
  const std::string both =
      fmt::format("BEGIN {}; COMMENT ON PUBLICATION {} IS '{}'; END", sql, quoted_name(name), kOwnPublicationComment);
  return change_publication(database, sql, "DO " + quoted_text(both));
}

Result<UnpublishedTables> unpublished_tables(Postgres& database, const Config& config,
                                             const std::vector<TableId>& tables) {
  const std::string& name = config.text("publication.name");
  DOHLE_ASSIGN(
      const auto members,
      query_tables(database, "SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1", {name}));
  DOHLE_ASSIGN(const SqlRows state,
               database.run("SELECT obj_description(oid, 'pg_publication') = $2 FROM pg_publication WHERE pubname = $1 "
                            "AND NOT puballtables AND NOT pg_is_in_recovery() AND pg_has_role(pubowner, 'USAGE')",
                            {name, kOwnPublicationComment}));
  const bool is_extended = state.size() > 0 && (config.is(kPublicationMode, "filtered") ||
                                                (config.text(kPublicationMode).empty() && state.text(0, 0) == "t"));
  const std::set<TableName> published(members.begin(), members.end());
  UnpublishedTables out;
  for (const TableId& table : tables) {
    if (published.contains(table.name)) continue;
    (is_extended && table.is_owned && may_publish(config, table) ? out.addable : out.others).push_back(table);
  }
  return out;
}

Result<> publish_tables(Postgres& database, const Config& config, const std::vector<TableId>& tables,
                        runtime::Cancellation& interruption) {
  DOHLE_ASSIGN(const UnpublishedTables unpublished, unpublished_tables(database, config, tables));
  if (unpublished.addable.empty()) return {};
  const std::string sql = fmt::format("ALTER PUBLICATION {} ADD TABLE {}", quoted_name(config.text("publication.name")),
                                      publication_members(unpublished.addable));
  DOHLE_TRY(change_publication(database, sql, sql));
  const std::string relations = fmt::format("{{{}}}", fmt::join(to_vector(unpublished.addable, &TableId::oid), ","));
  for (Value writers;;) {  // null: any
    DOHLE_ASSIGN(const SqlRows open,
                 database.run("SELECT array_agg(virtualtransaction) FROM pg_locks WHERE relation = ANY ($1::oid[]) AND "
                              "mode = 'RowExclusiveLock' AND coalesce(virtualtransaction = ANY ($2::text[]), true)",
                              {relations, writers}));
    if (open.text(0, 0).empty()) return {};
    writers = open.text(0, 0);
    if (interruption.wait(std::chrono::milliseconds(100))) return fail(Errc::kCancelled, "the task is stopping");
  }
}

}  // namespace dohle::connect::debezium
