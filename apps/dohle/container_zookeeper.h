// Detects several brokers with the same zookeeper.connect, each of which would otherwise be a cluster of its own.
// A broker holds one ephemeral znode with its address. Nothing else in ZooKeeper is written.
#pragma once

#include <string>

#include <base/result.h>

namespace dohle::app {

// Holds the znode, and prints one line on standard output when the broker may start: once it has the znode, or after a
// warning that ZooKeeper is unreachable. Blocks until it finds another broker, and returns a description of it.
[[nodiscard]] std::string guard_single_broker(const std::string& zookeeper_connect, const std::string& address);

// Waits up to a minute for the address in the znode.
[[nodiscard]] Result<std::string> find_single_broker(const std::string& zookeeper_connect);

}  // namespace dohle::app
