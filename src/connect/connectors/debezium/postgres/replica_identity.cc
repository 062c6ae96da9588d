#include "connectors/debezium/postgres/replica_identity.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <base/ascii.h>
#include <fmt/format.h>

#include <base/log.h>

#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

// "INDEX by code" as USING INDEX "by code"
std::optional<std::string> clause(const std::string& text) {
  const std::string word = ascii_upper(text);
  if (word == "FULL" || word == "DEFAULT" || word == "NOTHING") return word;
  constexpr std::string_view kIndex = "INDEX ";
  if (!word.starts_with(kIndex) || word.size() == kIndex.size()) return std::nullopt;
  return "USING INDEX " + quoted_name(text.substr(kIndex.size()));
}

}  // namespace

Result<ReplicaIdentities> replica_identities(const Config& config) {
  constexpr std::string_view kKey = "replica.identity.autoset.values";
  ReplicaIdentities out;
  for (const std::string& entry : split_escaped(config.text(kKey), ',')) {
    const auto colon = entry.rfind(':');
    auto tables = NamePatterns::parse(entry.substr(0, colon));
    auto identity = colon == std::string::npos ? std::nullopt : clause(entry.substr(colon + 1));
    if (!tables || !identity) {
      return fail(Errc::kInvalidConfig, fmt::format("{} has '{}'; its entries are like public.items:FULL, with FULL, "
                                                    "DEFAULT, NOTHING or INDEX and its name",
                                                    kKey, entry));
    }
    out.emplace_back(std::move(*tables), std::move(*identity));
  }
  return out;
}

Result<> prepare_replica_identities(Postgres& database, const Config& config, const std::vector<TableId>& tables) {
  DOHLE_ASSIGN(const ReplicaIdentities asked, replica_identities(config));
  const bool is_published_anyway = !config.text("publication.autocreate.mode").empty();
  std::string without;
  for (const TableId& table : tables) {
    const std::string name = table.name.text();
    const auto at = std::ranges::find_if(asked, [&](const auto& one) { return one.first.find(name).has_value(); });
    if (at == asked.end()) {
      if (!table.names_rows && is_published_anyway) without += (without.empty() ? "" : ", ") + name;
      continue;
    }
    // Only where it differs: this waits for all who are at work in the table.
    const bool is_so = ascii_upper(table.replica_identity) == at->second.substr(0, 1);
    if (is_so) continue;
    auto set = database.run(fmt::format("ALTER TABLE {} REPLICA IDENTITY {}", qualified_name(table.name), at->second));
    if (!set) return fail(set.error().code, "replica.identity.autoset.values: " + set.error().message);
  }
  if (without.empty()) return {};
  log::warn("connect",
            "PostgreSQL rejects updates and deletes of {} while they are captured: they have neither a primary key nor "
            "a replica identity. ALTER TABLE ... REPLICA IDENTITY FULL, or replica.identity.autoset.values",
            without);
  return {};
}

}  // namespace dohle::connect::debezium
