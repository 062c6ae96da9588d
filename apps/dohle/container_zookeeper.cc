#include "dohle/container_zookeeper.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <memory>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/reader.h>
#include <fmt/format.h>
#include <runtime/live/live_shards.h>
#include <runtime/sync.h>

namespace dohle::app {
namespace {

constexpr std::int32_t kSessionTimeoutMs = 4000;
constexpr std::chrono::milliseconds kZooKeeperPoll{500};
constexpr std::chrono::seconds kZooKeeperTimeout{3};
constexpr std::chrono::seconds kZooKeeperStartup{10};

// Jute is ZooKeeper's serialization format.
std::string jute_int(std::size_t value) {
  return {static_cast<char>(value >> 24U), static_cast<char>(value >> 16U), static_cast<char>(value >> 8U),
          static_cast<char>(value)};
}
std::string jute_string(std::string_view text) { return jute_int(text.size()).append(text); }

class ZooKeeperSession {
 public:
  ZooKeeperSession(runtime::Shard& shard, const std::string& connect)
      : shard_(shard), servers_(connect.substr(0, connect.find('/'))), chroot_(connect.substr(servers_.size())) {
    if (chroot_.ends_with('/')) chroot_.pop_back();
    // The chroot may not exist, so it is a part of the name.
    for (const char c : chroot_) znode_ += c == '/' ? ':' : c;
  }

  runtime::Task<Result<>> open() {
    for (const std::string& server : list_items(servers_)) {
      const std::size_t colon = server.rfind(':');
      const auto port = dohle::parse_number<std::uint16_t>(server.substr(colon + 1)).value_or(2181);
      auto connection = co_await shard_.network().connect({server.substr(0, colon), port}, kZooKeeperTimeout);
      if (!connection) continue;
      connection_ = std::move(*connection);
      // The protocol version, last zxid, session id and password are zero.
      const auto response = co_await exchange(std::string(12, '\0') + jute_int(kSessionTimeoutMs) +
                                              std::string(8, '\0') + jute_string(std::string(16, '\0')) + '\0');
      if (!response) continue;
      Reader reader(as_bytes(*response));
      reader.read<std::int32_t>();
      timeout_ = std::chrono::milliseconds(reader.read<std::int32_t>());
      co_return Result<>();
    }
    co_return fail(Errc::kClosed, "no server responds");
  }

  // Returns another broker once it has outlived a session, which a predecessor of this one does not.
  // Calls `on_alone` after each check that finds none.
  runtime::Task<Result<std::string>> watch(std::string address, auto on_alone) {
    DOHLE_CO_TRY(co_await open());
    // The ACL has one entry, with the permission READ. The flag is EPHEMERAL.
    const std::string create =
        jute_string(address) + jute_int(1) + jute_int(1) + jute_string("world") + jute_string("anyone") + jute_int(1);
    bool is_owner = false;
    for (auto last_alone = shard_.clock().now();;) {
      if (!is_owner) {
        DOHLE_CO_ASSIGN(const std::string created, co_await call(kCreate, znode_, create));
        is_owner = !created.empty();
      }
      DOHLE_CO_ASSIGN(const std::string ids, co_await call(kGetChildren, chroot_ + "/brokers/ids"));
      if (is_owner && Reader(as_bytes(ids)).read<std::int32_t>() == 0) {
        on_alone();
        last_alone = shard_.clock().now();
      } else if (shard_.clock().now() - last_alone > 2 * timeout_) {
        if (is_owner) co_return "a running Apache Kafka broker";
        co_return "the broker " + co_await broker_address();
      }
      co_await runtime::sleep_for(kZooKeeperPoll);
    }
  }

  // Empty if there is none.
  runtime::Task<std::string> broker_address() {
    const std::string body = (co_await call(kGetData, znode_)).value_or("");
    Reader reader(as_bytes(body));
    co_return std::string(as_text(reader.read_bytes(reader.read<std::uint32_t>())));
  }

 private:
  enum OpCode : std::uint8_t { kCreate = 1, kGetData = 4, kGetChildren = 8 };

  // The response's body, which is empty for NONODE and NODEEXISTS. A read has one argument, `watch`.
  runtime::Task<Result<std::string>> call(OpCode code, std::string path, std::string arguments = std::string(1, '\0')) {
    constexpr int kNoNode = -101;
    constexpr int kNodeExists = -110;
    DOHLE_CO_ASSIGN(const std::string response,
                    co_await exchange(jute_int(1) + jute_int(code) + jute_string(path) + arguments));
    Reader reader(as_bytes(response));
    reader.read_bytes(12);  // xid and zxid
    const auto error = reader.read<std::int32_t>();
    if (reader.ok() && (error == 0 || error == kNoNode || error == kNodeExists))
      co_return std::string(as_text(reader.rest()));
    co_return fail(Errc::kMalformed, fmt::format("error {} for {}", error, path));
  }

  runtime::Task<Result<std::string>> exchange(std::string request) {
    const auto timer = shard_.executor().start_timer(kZooKeeperTimeout, [this] { connection_->close(); });
    runtime::Fragments fragments;
    fragments.emplace_back(Slice::copy_of(as_bytes(jute_string(request))));
    Result<std::string> response = fail(Errc::kClosed, "no valid response");
    const MutableBytes buffer = buffer_;
    bool is_open = (co_await connection_->write(std::move(fragments))).has_value();
    for (std::size_t size = 0; is_open && !response && size < buffer.size();) {
      const std::size_t count = (co_await connection_->read_some(buffer.subspan(size))).value_or(0);
      is_open = count > 0;
      size += count;
      Reader reader(buffer.first(size));
      if (const Bytes body = reader.read_bytes(reader.read<std::uint32_t>()); reader.ok())
        response = std::string(as_text(body));
    }
    shard_.executor().cancel_timer(timer);
    co_return response;
  }

  runtime::Shard& shard_;
  std::string servers_;
  std::string chroot_;
  std::string znode_ = "/dohle-broker";
  std::unique_ptr<runtime::Connection> connection_;
  std::chrono::milliseconds timeout_{};
  std::array<std::uint8_t, 16384> buffer_{};
};

runtime::Task<int> await_other_broker(runtime::Shard* shard, std::string connect, std::string address,
                                      std::string* other) {
  bool is_released = false;
  const auto release = [&is_released] {
    if (std::exchange(is_released, true)) return;
    std::puts("start");
    std::fflush(stdout);
  };
  // Testcontainers names a ZooKeeper in this container, which will never respond.
  const bool is_local = connect.starts_with("localhost:");
  const auto deadline = shard->clock().now() + kZooKeeperStartup;
  for (ZooKeeperSession session(*shard, connect);;) {
    const auto found = co_await session.watch(address, release);
    *other = found.value_or("");
    if (found) co_return 0;
    if (!is_released && (is_local || shard->clock().now() > deadline)) {
      fmt::print(stderr,
                 "Warning: cannot check ZooKeeper at {} for other brokers ({}). If there are any, each is a separate "
                 "cluster: set KAFKA_PROCESS_ROLES and KAFKA_CONTROLLER_QUORUM_VOTERS on all of them.\n",
                 connect, found.error().message);
      release();
    }
    co_await runtime::sleep_for(kZooKeeperPoll);
  }
}

runtime::Task<int> await_broker_address(runtime::Shard* shard, std::string connect, std::string* address) {
  const auto deadline = shard->clock().now() + std::chrono::minutes(1);
  for (ZooKeeperSession session(*shard, connect); shard->clock().now() < deadline;) {
    if (co_await session.open()) *address = co_await session.broker_address();
    if (!address->empty()) break;
    co_await runtime::sleep_for(kZooKeeperPoll);
  }
  co_return 0;
}

}  // namespace

std::string guard_single_broker(const std::string& zookeeper_connect, const std::string& address) {
  runtime::LiveShards shards;
  std::string other;
  shards.run([&] { return await_other_broker(&shards.at(0), zookeeper_connect, address, &other); });
  return other;
}

Result<std::string> find_single_broker(const std::string& zookeeper_connect) {
  runtime::LiveShards shards;
  std::string address;
  shards.run([&] { return await_broker_address(&shards.at(0), zookeeper_connect, &address); });
  if (!address.empty()) return address;
  return fail(Errc::kNotFound, fmt::format("found no broker through ZooKeeper at {}: name one with --bootstrap-server, "
                                           "or for a Schema Registry with SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS",
                                           zookeeper_connect));
}

}  // namespace dohle::app
