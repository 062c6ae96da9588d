// RevocationChecker: checks verified certificate chains against the CRLs of files and distribution points (RFC 5280).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <base/expiry.h>
#include <base/properties.h>
#include <base/result.h>
#include <runtime/clock.h>

struct ssl_st;

namespace dohle::tls {

struct CrlRequest {
  std::string url;
  std::string proxy;            // host:port; may be empty
  std::string non_proxy_hosts;  // in the syntax of Java's http.nonProxyHosts
  runtime::Duration timeout{};
  std::size_t max_bytes = 0;
  const std::atomic<bool>* is_cancelled = nullptr;
};
// Blocks for at most the timeout. Called on the checker's own threads.
using CrlDownloader = Result<std::string> (*)(const CrlRequest& request);

struct PeerChain;
// The verified chain of a completed handshake. Null if there is none, as in a resumed session.
[[nodiscard]] std::shared_ptr<const PeerChain> verified_chain_of(const ssl_st& connection);
[[nodiscard]] bool is_same_chain(const PeerChain& one, const PeerChain& other);

struct RevocationStatus {
  // kPending: a CRL is being loaded; check again soon.
  enum class State : std::uint8_t { kGood, kPending, kUnknown, kRevoked };
  State state = State::kGood;
  Error error;  // why the peer is rejected, unless kGood. kIo if a download may succeed later
};

// Thread-safe. It has no timers: its callers start the reloads that are due, on threads that the checker owns. It uses
// the system's clock and files, so it does not run in simulation.
class RevocationChecker {
 public:
  // From the ssl.crl.* settings; null if they do not turn checking on. Equal settings share a checker and its CRLs.
  // Reads the files, so it blocks. kInvalidConfig names the setting.
  [[nodiscard]] static Result<std::shared_ptr<RevocationChecker>> open(const PropertyMap& settings,
                                                                       CrlDownloader download);
  virtual ~RevocationChecker() = default;

  // Never blocks.
  [[nodiscard]] virtual RevocationStatus check(const PeerChain& chain) = 0;
  // Reloads the lists that are due although no peer has needed them, and returns when each stops counting. Never
  // blocks.
  [[nodiscard]] virtual std::vector<Expiry> refresh() = 0;
  // The time until which a caller that starts to wait now accepts kPending.
  [[nodiscard]] virtual runtime::MonotonicTime wait_deadline() const = 0;
  [[nodiscard]] virtual bool has_passed(runtime::MonotonicTime deadline) const = 0;
};

}  // namespace dohle::tls
