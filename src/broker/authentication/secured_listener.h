// SecuredListener: TLS and SASL for one listener name: for the connections that this node accepts on it, for those
// that it opens to that listener of other nodes, or for both.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/expiry.h>
#include <base/result.h>
#include <runtime/shard.h>
#include <security/principal_mapper.h>
#include <security/sasl_client.h>
#include <security/sasl_server.h>
#include <tls/tls_context.h>
#include <transport/connection_security.h>

#include "authentication/image_credentials.h"
#include "authentication/listener_settings.h"

namespace dohle::broker {

// What all listeners of a node share.
struct SecurityEnvironment {
  runtime::Shards& shards;
  security::JavaEnvironment java;
  std::vector<std::unique_ptr<ImageCredentials>> credentials;  // by shard
  std::string salt_key;
};

struct ListenerUse {
  bool accepts = false;
  std::string_view mechanism_key;  // not empty: the node connects, with the mechanism that this setting names
  bool is_inter_broker = false;
};

enum class StoreCheck : std::uint8_t {
  kStandalone,   // the stores work by themselves
  kReplacement,  // they may also replace those in use; only after the first apply()
};

// Errors are kInvalidConfig, and name the listener.
class SecuredListener {
 public:
  // Settings that were read and checked, and are not in use yet.
  struct Prepared {
    tls::TlsContextRef server_tls;
    tls::TlsContextRef client_tls;
    std::optional<security::PrincipalMapper> mapper;
    std::shared_ptr<const security::SaslServerConfig> server_sasl;
    std::shared_ptr<const security::SaslClientConfig> client_sasl;
    PropertyMap sasl_settings;
    config::SecurityProtocol protocol = config::SecurityProtocol::kPlaintext;
  };

  // `environment` outlives it.
  SecuredListener(const SecurityEnvironment& environment, std::string name, ListenerUse use)
      : environment_(environment), name_(std::move(name)), use_(use) {}

  // Reads the stores, so it blocks; any thread.
  [[nodiscard]] Result<Prepared> prepare(const ListenerSettings& settings, StoreCheck check, std::int64_t now_ms) const;
  // New connections use `prepared` from now on. On shard 0.
  void apply(Prepared prepared);
  // Rejects new connections and re-authentications until the next apply(). Outgoing connections keep their settings,
  // so that the node can still receive a correction. On shard 0, as is is_closed().
  void close();
  [[nodiscard]] bool is_closed() const { return is_closed_ && use_.accepts; }
  // Whether apply() has been called. On shard 0.
  [[nodiscard]] bool is_loaded() const { return protocol_.has_value(); }
  // Ends pending requests to identity providers. On shard 0.
  [[nodiscard]] runtime::Task<void> cancel();

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const ListenerUse& use() const { return use_; }
  // After apply(); null for a direction that is not used.
  [[nodiscard]] transport::ListenerSecurityRef server() const { return server_; }
  [[nodiscard]] transport::ClientSecurityRef client() const { return client_; }
  // What server() had before close(). Only if server() is not null; any thread.
  [[nodiscard]] std::shared_ptr<const transport::ListenerSecurity> loaded() const { return loaded_->get(); }

 private:
  [[nodiscard]] Result<Prepared> read(const ListenerSettings& settings) const;
  [[nodiscard]] Result<> check_stores(const Prepared& next, const PropertyMap& settings, StoreCheck check,
                                      std::int64_t now_ms) const;

  const SecurityEnvironment& environment_;
  std::string name_;
  ListenerUse use_;
  std::optional<config::SecurityProtocol> protocol_;  // set by the first apply()
  PropertyMap sasl_settings_;                         // in use
  std::shared_ptr<transport::Reloadable<transport::ListenerSecurity>> server_;
  std::shared_ptr<transport::Reloadable<transport::ListenerSecurity>> loaded_;
  bool is_closed_ = false;
  std::vector<ExpiryWatch> expiries_;  // of the stores in use
  std::shared_ptr<transport::Reloadable<transport::ClientSecurity>> client_;
};

}  // namespace dohle::broker
