// The client side of SASL. After SaslHandshake v1, every mechanism is driven by the same loop:
//
//   std::string challenge;
//   while (true) {
//     DOHLE_CO_ASSIGN(auto message, co_await exchange->evaluate(challenge));
//     if (!message) break;  // authenticated
//     DOHLE_CO_ASSIGN(challenge, co_await send_sasl_authenticate(*message));
//   }
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <runtime/task.h>
#include <security/jaas.h>
#include <security/sasl.h>

namespace dohle::security {

class ClientMechanism;

// One authentication of one connection.
class SaslClientExchange {
 public:
  virtual ~SaslClientExchange() = default;
  // Returns the next message, which may be empty, or nothing when authentication is complete. The first challenge is
  // empty. One call at a time; the exchange must outlive the task. Messages of errors hold no secret:
  //   kClosed, kTimedOut   the KDC or the token endpoint is unavailable; retriable
  //   kCancelled           after SaslClient::cancel()
  //   any other            the credentials or the server's messages are invalid; not retriable
  [[nodiscard]] virtual runtime::Task<Result<std::optional<std::string>>> evaluate(std::string challenge) = 0;
};

// Immutable; may be shared between shards.
struct SaslClientConfig;

// For a client: `sasl.mechanism`, and `sasl.jaas.config` or the section KafkaClient. librdkafka's `sasl.username` and
// `sasl.password` may replace JAAS for PLAIN and SCRAM. No I/O. Fails with kInvalidConfig, naming the setting.
[[nodiscard]] Result<std::shared_ptr<const SaslClientConfig>> read_sasl_client_config(const SettingLookup& settings,
                                                                                      const JavaEnvironment& java);
// For a node that connects to `listener` of another node: the listener's own JAAS configuration holds the login.
// `mechanism` is the value of `sasl.mechanism.inter.broker.protocol` or `sasl.mechanism.controller.protocol`.
[[nodiscard]] Result<std::shared_ptr<const SaslClientConfig>> read_sasl_node_config(const SettingLookup& settings,
                                                                                    const JavaEnvironment& java,
                                                                                    std::string_view listener,
                                                                                    std::string_view mechanism);

// One for each client and shard. Its connections share the OAuth token, the Kerberos tickets and the salted password,
// which are renewed when an exchange needs them. It must outlive its exchanges. It starts no background task or timer.
class SaslClient {
 public:
  SaslClient(std::shared_ptr<const SaslClientConfig> config, SaslRuntime runtime);
  ~SaslClient();
  SaslClient(const SaslClient&) = delete;
  SaslClient& operator=(const SaslClient&) = delete;

  [[nodiscard]] SaslMechanism mechanism() const;
  // `host` is the server's name as it was configured or advertised; GSSAPI derives the service principal from it.
  [[nodiscard]] std::unique_ptr<SaslClientExchange> begin(std::string_view host);
  // Makes pending and later HTTP requests fail at once. For shutdown.
  void cancel();

 private:
  std::shared_ptr<const SaslClientConfig> config_;
  SaslRuntime runtime_;
  std::unique_ptr<ClientMechanism> mechanism_;
};

}  // namespace dohle::security
