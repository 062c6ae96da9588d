// TlsContext: the keys, trusted certificates and protocol options of one side of TLS, from Kafka's `ssl.*` settings.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <tls/revocation.h>

struct ssl_ctx_st;

namespace dohle::tls {

enum class TlsRole : std::uint8_t { kClient, kServer };

struct CertificateInfo {
  std::string subject;                      // RFC 2253, as Java prints it
  std::set<std::string> alternative_names;  // "DNS:broker1", "IP:10.0.0.1"
  std::int64_t not_after_ms = 0;            // since 1970
  std::int64_t not_before_ms = 0;
};

struct PemStores {
  std::string trusted;
  std::string chain;
  std::string key;  // not encrypted
};

// Settings that have this key keep the paths of their stores out of messages.
inline constexpr std::string_view kHideStoreLocations = "ssl.hide.store.locations";

// Immutable; any thread may use it.
class TlsContext {
 public:
  // `settings` have no listener prefix; keys other than ssl.* are ignored. Reads the stores, so it blocks.
  // kInvalidConfig names the setting and the file. Distribution points of CRLs need `download`.
  [[nodiscard]] static Result<std::shared_ptr<const TlsContext>> load(const PropertyMap& settings, TlsRole role,
                                                                      runtime::FileSystem& files,
                                                                      CrlDownloader download = nullptr);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  [[nodiscard]] TlsRole role() const { return role_; }
  [[nodiscard]] bool verifies_host_name() const { return verifies_host_name_; }
  // One for each private key of the key store.
  [[nodiscard]] const std::vector<CertificateInfo>& own_certificates() const { return own_; }
  // The rest of their chains.
  [[nodiscard]] const std::vector<CertificateInfo>& own_issuers() const { return own_issuers_; }
  // Empty without a trust store; a client then trusts the system's authorities.
  [[nodiscard]] const std::vector<CertificateInfo>& trusted_certificates() const { return trusted_; }
  // For messages: the setting and file that the key, and the trusted certificates, came from.
  [[nodiscard]] const std::string& key_source() const { return key_source_; }
  [[nodiscard]] const std::string& trust_source() const { return trust_source_; }
  // Null unless the certificates of peers are checked for revocation.
  [[nodiscard]] const std::shared_ptr<RevocationChecker>& revocation() const { return revocation_; }
  // Selects the alternative name that identifies a client; empty if its subject does.
  [[nodiscard]] const std::string& principal_pattern() const { return principal_pattern_; }
  // For an HTTP client, which reads neither JKS nor Java's PKCS12 trust stores.
  [[nodiscard]] PemStores to_pem() const;
  [[nodiscard]] ssl_ctx_st* native() const { return native_; }

 private:
  explicit TlsContext(TlsRole role);
  [[nodiscard]] Result<> load_keys(const PropertyMap& settings, runtime::FileSystem& files);
  [[nodiscard]] Result<> load_trust(const PropertyMap& settings, runtime::FileSystem& files);

  TlsRole role_;
  ssl_ctx_st* native_;
  bool verifies_host_name_ = false;
  std::vector<CertificateInfo> own_;
  std::vector<CertificateInfo> own_issuers_;
  std::vector<CertificateInfo> trusted_;
  std::string key_source_;
  std::string trust_source_;
  std::shared_ptr<RevocationChecker> revocation_;
  std::string principal_pattern_;
};

using TlsContextRef = std::shared_ptr<const TlsContext>;

// A digest of the store files that `settings` name: it changes when their content does. Blocks.
[[nodiscard]] std::string store_files_digest(const PropertyMap& settings, runtime::FileSystem& files);

// Kafka's conditions for replacing the stores of a running listener: the subjects stay and no alternative name is lost,
// unless ssl.allow.dn.changes or ssl.allow.san.changes in `settings` allow it. kInvalidConfig otherwise.
[[nodiscard]] Result<> check_replacement(const TlsContext& before, const TlsContext& after,
                                         const PropertyMap& settings);

// Runs a handshake in memory, without host names and CRLs. Fails as TlsConnection::handshake would.
[[nodiscard]] Result<> check_handshake(const TlsContext& client, const TlsContext& server, std::int64_t now_ms);

}  // namespace dohle::tls
