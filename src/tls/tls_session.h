// TlsSession: one OpenSSL connection as a state machine between plaintext and ciphertext in memory. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <openssl/ssl.h>

#include <base/bytes.h>
#include <base/result.h>
#include <tls/tls_context.h>

#include "openssl_handles.h"

namespace dohle::tls {

class TlsSession {
 public:
  // Receives what is to be sent to the peer.
  using Output = std::function<void(Bytes ciphertext)>;

  // `context` outlives the session. An empty `host` is not verified.
  TlsSession(const TlsContext& context, Output output, std::string host, std::int64_t now_ms);
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Bytes from the peer, when the last ones are consumed. They must stay valid until has_input() is false.
  void feed(Bytes ciphertext) { input_ = ciphertext; }
  [[nodiscard]] bool has_input() const { return !input_.empty(); }
  [[nodiscard]] bool has_plaintext() const { return SSL_pending(ssl_.get()) > 0; }

  // True when the handshake is complete; false when it needs input.
  [[nodiscard]] Result<bool> continue_handshake();
  // At most one record; 0 when it needs input. kClosed after the peer's close_notify.
  [[nodiscard]] Result<std::size_t> decrypt(MutableBytes into);
  [[nodiscard]] Result<> encrypt(Bytes plaintext);
  // Writes close_notify, unless the session has failed or was never established.
  void shut_down();
  [[nodiscard]] std::optional<std::string> peer_subject() const;
  [[nodiscard]] Result<std::optional<std::string>> peer_name() const;

  // Before the handshake: makes it fail with an alert if the peer is already known to be revoked. The caller still has
  // to check peer_chain() afterwards.
  void reject_revoked_peers() { revocation_ = context_->revocation().get(); }
  // After reject_revoked_peers() and the handshake. Null if the peer presented no certificate, or CRLs are not in use.
  [[nodiscard]] const PeerChain* peer_chain() const { return peer_chain_.get(); }
  // OpenSSL's callback, for a context that uses CRLs.
  static int verify_chain(X509_STORE_CTX* verification, void* unused);

 private:
  static const BIO_METHOD* memory_method();
  static int on_verify(int ok, X509_STORE_CTX* verification);
  [[nodiscard]] Error take_error();
  [[nodiscard]] Error certificate_error() const;

  const TlsContext* context_;
  Output output_;
  std::string host_;
  Bytes input_;
  bool has_output_ = false;
  bool failed_ = false;
  OwnedCertificate rejected_;  // of the peer's chain
  RevocationChecker* revocation_ = nullptr;
  std::shared_ptr<const PeerChain> peer_chain_;
  std::optional<Error> revoked_;
  Owned<SSL, SSL_free> ssl_;
};

}  // namespace dohle::tls
