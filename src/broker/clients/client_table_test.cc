#include "clients/client_table.h"

#include <algorithm>
#include <array>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

#include "allocations.h"
#include "used_heap.h"

namespace dohle::broker {
namespace {

struct CountedConnection : transport::ConnectionContext {
  void reconnect(const std::string& user) {
    cached_client = {};
    principal = user;
  }
};

protocol::ResourceUsage first_usage(ClientTable& table, std::int64_t now_ms) {
  return table.report(now_ms).clients.at(0).resources.at(0);
}

TEST(ClientTable, AttributesBytesAcrossReconnectsAndEncodesThem) {
  using Totals = std::map<std::array<std::string, 3>, std::int64_t>;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    runtime::SeededRandom random(seed);
    const auto any_name = [&] { return std::to_string(random.below(3)); };
    ClientTable table(ClientTable::kBrokerBytes, 0);
    std::array<CountedConnection, 4> connections;
    Totals expected;
    for (int i = 0; i < 1000; ++i) {
      CountedConnection& connection = connections.at(random.below(connections.size()));
      if (random.below(10) == 0) connection.reconnect(any_name());
      const std::string id = any_name();
      const std::string topic = any_name();
      const auto error = static_cast<std::int16_t>(random.below(2));
      table.record(connection, id, {.error = error, .acks = -1, .name = topic, .bytes = i}, i);
      expected[{connection.principal, id, topic}] += i;
    }
    const protocol::ClientReport report = table.report(1000);
    Totals actual;
    for (const auto& [identity, throttle_ms, resources] : report.clients) {
      for (const auto& usage : resources) actual[{identity.principal, identity.client_id, usage.name}] = usage.bytes;
    }
    EXPECT_EQ(actual, expected) << seed;
    const Blob encoded = protocol::encode_client_report(report);
    const auto decoded = protocol::decode_client_report(encoded.get());
    EXPECT_TRUE(decoded && *decoded == report) << seed;
    EXPECT_FALSE(protocol::decode_client_report(encoded.get().first(random.below(encoded.size())))) << seed;
  }
}

TEST(ClientTable, EachShardCountsItsPartOfAMovingConnection) {
  ClientTable first(ClientTable::kBrokerBytes, 0);
  ClientTable second(ClientTable::kBrokerBytes, 0);
  const CountedConnection connection{};
  for (ClientTable* table : {&first, &second, &first}) table->record(connection, "a", {.name = "t"}, 0);
  EXPECT_EQ(first_usage(first, 0).requests, 2);
  EXPECT_EQ(first_usage(second, 0).requests, 1);
}

#ifndef DOHLE_SANITIZED  // sanitizers replace mimalloc
TEST(ClientTable, MillionClientIdsStayWithin16MiB) {
  constexpr int kIds = 1'000'000;
  runtime::SeededRandom random(1);
  std::vector<CountedConnection> connections(10'000);
  for (CountedConnection& connection : connections) connection.reconnect("User:a");
  const UsedHeap used;
  ClientTable table(ClientTable::kBrokerBytes, 0);
  for (int i = 0; i < kIds; ++i) {
    const std::string id = std::to_string(i) + std::string(random.below(i < kIds / 2 ? 20 : 1000), 'x');
    table.record(connections[random.below(connections.size())], id, {.name = "flooded"}, i);
    if (i % 5000 != 0) continue;
    table.record(connections[0], "steady", {.name = "orders"}, i);
    ASSERT_LE(used.bytes(), 16U << 20U);
  }
  EXPECT_GT(used.bytes(), 8U << 20U);
  const auto report = table.report(kIds);
  EXPECT_GT(report.overflow, kIds * 9 / 10);
  EXPECT_EQ(report.overflow + std::ssize(report.clients), kIds + 1);
  EXPECT_EQ(table.report(kIds, "orders").clients.at(0).resources.at(0).requests, kIds / 5000);
  EXPECT_EQ(table.report(kIds + ClientTable::kRetentionMs).overflow, 0);
}
#endif

TEST(ClientTable, RateEndsWithTheTrafficAndTheClientStaysForADay) {
  ClientTable table(ClientTable::kBrokerBytes, 0);
  const CountedConnection connection{};
  for (int ms = 0; ms <= 65'000; ms += 100) table.record(connection, "a", {.name = "t", .bytes = 100}, ms);
  EXPECT_EQ(first_usage(table, 65'100).bytes_per_second, 1000);
  EXPECT_EQ(first_usage(table, 85'000).bytes_per_second, 0);
  EXPECT_EQ(first_usage(table, 65'000 + ClientTable::kRetentionMs).idle_ms, ClientTable::kRetentionMs);
  const auto report = table.report(65'001 + ClientTable::kRetentionMs);
  EXPECT_TRUE(report.clients.empty());
  EXPECT_EQ(report.overflow, 0);
  EXPECT_EQ(report.watching_ms, ClientTable::kRetentionMs);
}

TEST(ClientTable, RejectionsOutlastSuccessesAndAFloodOfLogins) {
  ClientTable table(ClientTable::kBrokerBytes, 0);
  const CountedConnection connection{};
  for (const std::int16_t error : {87, 0, 87, 6, 0}) table.record(connection, "a", {.error = error, .name = "t"}, 0);
  for (int i = 0; i < 1000; ++i) table.record_failed_login(connection, std::to_string(i), "wrong password", 0);
  const auto failures = table.recent_failures(protocol::kFailureWindowMs);
  ASSERT_EQ(failures.size(), 1 + RecentFailures::kMaxSeries);
  EXPECT_EQ(failures.front().code, 87);
  EXPECT_EQ(failures.front().count, 2);
  EXPECT_EQ(protocol::decode_client_failures(protocol::encode_client_failures(failures).get()).value(), failures);

  EXPECT_TRUE(table.recent_failures(protocol::kFailureWindowMs + 1).empty());
  table.record(connection, "a", {.error = 87, .name = "t"}, protocol::kFailureWindowMs + 1);
  EXPECT_EQ(table.recent_failures(0).at(0).count, 1);
}

TEST(ClientTable, OnlySuccessOfTheSameApiEndsASeriesOfFailures) {
  ClientTable table(ClientTable::kBrokerBytes, 0);
  const CountedConnection connection{};
  const auto respond = [&](std::int16_t api_key, std::int16_t error, std::int64_t now_ms) {
    table.record(connection, "a", {.mode = ClientEvent::Mode::kErrorsOnly, .api_key = api_key, .error = error}, now_ms);
  };
  respond(3, 0, 0);
  EXPECT_TRUE(table.report(0).clients.empty());
  respond(3, 29, 100);
  respond(10, 0, 200);
  respond(3, 29, 300);
  protocol::UsageError expected{.code = 29, .api_key = 3, .count = 2, .consecutive = 2, .duration_ms = 200};
  EXPECT_EQ(first_usage(table, 300).error, expected);
  respond(3, 0, 300);
  expected.consecutive = 0;
  EXPECT_EQ(first_usage(table, 300).error, expected);
}

}  // namespace
}  // namespace dohle::broker
