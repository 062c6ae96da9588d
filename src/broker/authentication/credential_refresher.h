// CredentialRefresher: reloads the key sets of a node's listeners on a timer, so that they are recent when an issuer
// fails, and registers them and the delegation tokens with base/expiry.h. On shard 0.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <base/expiry.h>
#include <metadata/publisher.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <security/sasl_server.h>

namespace dohle::broker {

class CredentialRefresher {
 public:
  // Shard 0's servers of the listeners that are in use.
  using Servers = std::vector<std::shared_ptr<security::SaslServer>>;
  explicit CredentialRefresher(std::function<Servers()> servers) : servers_(std::move(servers)) {}

  // One round. Returns the time until the next is due.
  [[nodiscard]] runtime::Task<runtime::Duration> refresh();
  // Starts the timer, unless it runs or no listener has SASL. `metadata` outlives stop().
  void start(const metadata::ShardMetadata& metadata);
  [[nodiscard]] runtime::Task<void> stop();

 private:
  [[nodiscard]] runtime::Task<void> run(runtime::Gate::Pass pass);

  std::function<Servers()> servers_;
  const metadata::ShardMetadata* metadata_ = nullptr;
  ExpiryWatch expiries_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
