#include "connectors/debezium/postgres/settings.h"

#include "api/joined_keys.h"
#include "connectors/debezium/shared_settings.h"

namespace dohle::connect::debezium {
namespace {

using enum KeyType;

ConfigKeys connection_settings() {
  return {
      {.name = "database.port", .type = kInt, .otherwise = "5432", .about = "The database port.", .min = 1},
      {.name = "database.user", .about = "The database user; needs the attribute REPLICATION."},
      {.name = "database.dbname", .about = "The database whose changes are read."},
      {.name = "database.sslmode",
       .otherwise = "",
       .about = "Whether the connection is encrypted, and the server's certificate checked. If unset, verify-full, or "
                "prefer for a server on the loopback interface or a Unix socket.",
       .allowed = {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}},
      {.name = "database.sslrootcert", .otherwise = "", .about = "A file with the certificates that are trusted."},
      {.name = "database.sslcert", .otherwise = "", .about = "A file with the client's certificate."},
      {.name = "database.sslkey", .otherwise = "", .about = "A file with its key."},
      {.name = "database.sslpassword", .type = kPassword, .otherwise = "", .about = "The password of that key."},
  };
}

ConfigKeys replication_settings() {
  return {
      {.name = "plugin.name",
       .otherwise = "pgoutput",
       .about = "pgoutput is always used, whichever plug-in is named.",
       .allowed = {"pgoutput", "decoderbufs"}},
      {.name = "slot.name",
       .otherwise = "debezium",
       .about = "The replication slot, which is created if it is missing."},
      {.name = "slot.drop.on.stop",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether the slot is removed when the connector stops. Changes from then on are lost."},
      {.name = "publication.name",
       .otherwise = "",
       .about = "The publication that names the tables. If unset, dbz_publication, or one that is named after the slot."},
      {.name = "publication.autocreate.mode",
       .otherwise = "",
       .about = "Which tables a missing publication is created for; filtered: the captured tables. If unset, those "
                "captured tables that have a replica identity.",
       .allowed = {"all_tables", "filtered", "disabled", "no_tables"}},
      {.name = "publish.via.partition.root",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether changes of a partition are published as changes of its partitioned table."},
      {.name = "snapshot.mode",
       .otherwise = "initial",
       .about = "When to take a snapshot: initially, always, never, without streaming afterwards, or when changes were "
                "lost.",
       .allowed = {"initial", "always", "no_data", "never", "initial_only", "when_needed", "exported"}},
      {.name = "replica.identity.autoset.values",
       .otherwise = "",
       .about = "The replica identities to set at startup: schema.table:FULL, DEFAULT, NOTHING or INDEX name, ..."},
      failure_mode_key("event.processing.failure.handling.mode",
                       "For a delete whose key is incomplete, or may belong to another row."),
      {.name = "status.update.interval.ms",
       .type = kInt,
       .otherwise = "10000",
       .about = "The interval between status updates to the server.",
       .min = 1},
  };
}

ConfigKeys filter_settings() {
  return {
      {.name = "schema.include.list", .otherwise = "", .about = "Regular expressions for schemas that are captured."},
      {.name = "schema.exclude.list", .otherwise = "", .about = "Regular expressions for schemas that are not."},
      {.name = "message.prefix.include.list", .otherwise = "", .about = "Prefixes of pg_logical_emit_message()."},
      {.name = "message.prefix.exclude.list", .otherwise = "", .about = "Prefixes that are left out."},
  };
}

ConfigKeys record_settings() {
  return {
      {.name = "money.fraction.digits", .type = kInt, .otherwise = "2", .about = "Of MONEY.", .min = 0},
      {.name = "time.precision.mode",
       .otherwise = "adaptive",
       .about = "What dates and times become.",
       .allowed = {"adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"}},
      {.name = "interval.handling.mode",
       .otherwise = "",
       .about = "Microseconds, or a string. If unset, a string, unless the offset is of another implementation.",
       .allowed = {"numeric", "string"}},
      {.name = "hstore.handling.mode", .otherwise = "json", .about = "A string or a map.", .allowed = {"json", "map"}},
      {.name = "include.unknown.datatypes",
       .otherwise = "",
       .about = "Columns of other types come as text, as bytes (true), or not at all (false). If unset, as text, unless "
                "the offset is of another implementation.",
       .allowed = {"text", "true", "false"}},
      {.name = "unavailable.value.placeholder",
       .otherwise = "__debezium_unavailable_value",
       .about = "The placeholder for an unchanged TOAST value."},
  };
}

}  // namespace

const ConfigKeys& settings() {
  static const ConfigKeys kKeys = joined_keys(
      {shared_settings(), connection_settings(), replication_settings(), filter_settings(), record_settings()});
  return kKeys;
}

ConnectionSettings database_of(const Config& config) {
  ConnectionSettings out{{"connect_timeout", "10"}, {"application_name", "dohle connect"}, {"client_encoding", "UTF8"}};
  for (const std::string name :
       {"host", "port", "user", "password", "dbname", "sslmode", "sslrootcert", "sslcert", "sslkey", "sslpassword"}) {
    const std::string& value = config.text(name == "host" ? "database.hostname" : "database." + name);
    if (!value.empty()) out.emplace_back(name, value);
  }
  return out;
}

}  // namespace dohle::connect::debezium
