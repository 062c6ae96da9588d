// SchemaCache: the results of queries within a limit of memory, and the lookups that fetch them. One shard.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <runtime/shard.h>
#include <runtime/sync.h>
#include <security/record_validator.h>

#include "schema_query.h"

namespace dohle::validation {

// Who needs a result.
struct Requester {
  std::string_view topic;
  // It rejects nothing, so it can use a recent miss, and must not be slowed down by the pause after one.
  bool counts_only = false;
};

class SchemaCache {
 public:
  // The limit on a wait for a lookup, which delays all later responses of the producer's connection.
  static constexpr auto kMaxWait = std::chrono::seconds(2);
  static constexpr auto kPauseAfterFailure = std::chrono::milliseconds(100);
  static constexpr auto kMissLifetime = std::chrono::seconds(1);
  static constexpr auto kRefreshInterval = std::chrono::minutes(5);
  static constexpr std::size_t kMaxLookupsPerTopic = 16;  // one in flight, and those that wait
  static constexpr std::size_t kMaxInFlight = 8;

  // Fails with kClosed if the registry is unreachable.
  using Fetch = std::function<runtime::Task<QueryResult>(SchemaQuery)>;
  SchemaCache(runtime::Shard& shard, Fetch fetch, std::size_t capacity_bytes);

  // Null if a lookup is needed. An old result is returned, and refreshed in the background.
  [[nodiscard]] const QueryResult* find(const SchemaQuery& query, Requester requester);
  // A miss comes from a lookup that starts after this call, so it cannot hide a schema that is already registered.
  // After an error other than a miss, the lookup may continue in the background.
  [[nodiscard]] runtime::Task<QueryResult> look_up(SchemaQuery query, Requester requester);

  [[nodiscard]] const security::RegistryLookups& lookups() const { return counts_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Starts no more lookups, and waits for those in flight.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Entry {
    QueryResult result;
    runtime::MonotonicTime expires;
    std::size_t bytes = 0;
    std::list<const SchemaQuery*>::iterator use;
  };
  struct Lookup {
    bool has_started = false;
    runtime::Event settled;  // by the result, or after kMaxWait
    std::optional<QueryResult> result;
  };
  struct TopicQueue {
    runtime::Mutex turn;
    std::size_t lookups = 0;
    bool has_failed = false;  // the last lookup
  };

  // The pending lookup of `query`, or a new one. Null if the topic has too many.
  std::shared_ptr<Lookup> join_or_start(const SchemaQuery& query, std::string_view topic);
  runtime::Task<void> run(SchemaQuery query, std::string topic, std::shared_ptr<Lookup> lookup,
                          runtime::Gate::Pass pass);
  runtime::Task<QueryResult> fetch_in_turn(SchemaQuery query, Lookup& lookup);
  void store(const SchemaQuery& query, const QueryResult& result);
  void evict(const SchemaQuery& query);

  runtime::Shard& shard_;
  Fetch fetch_;
  std::size_t capacity_bytes_;
  std::size_t bytes_ = 0;
  std::map<SchemaQuery, Entry> entries_;
  std::list<const SchemaQuery*> by_use_;  // the keys of entries_, least recently used first
  std::map<SchemaQuery, std::shared_ptr<Lookup>> pending_;
  std::map<std::string, TopicQueue, std::less<>> queues_;
  std::array<runtime::Mutex, kMaxInFlight> connections_;
  std::size_t next_connection_ = 0;
  // Until then, nobody waits for a lookup: the last one has found the registry unreachable.
  runtime::MonotonicTime unreachable_until_;
  Error unreachable_;
  security::RegistryLookups counts_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::validation
