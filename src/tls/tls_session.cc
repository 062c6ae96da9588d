#include "tls_session.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <base/check.h>
#include <base/expiry.h>

#include "certificate.h"
#include "crl.h"

namespace dohle::tls {
namespace {

// A fatal unexpected_message. OpenSSL sends no alert to a peer that does not speak TLS; Java does, and clients
// recognize the wrong protocol by it.
constexpr std::array<std::uint8_t, 7> kNotTlsAlert{0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x0A};

const SSL* connection_of(X509_STORE_CTX* verification) {
  return static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
}

// False if a server is verifying a client certificate whose key usage lacks digitalSignature. OpenSSL also accepts
// keyAgreement. As in Java, a certificate that is itself in the trust store is exempt.
bool may_sign_as_client(X509_STORE_CTX* verification) {
  const SSL* ssl = connection_of(verification);
  if (ssl == nullptr || SSL_is_server(ssl) == 0 || X509_STORE_CTX_get_num_untrusted(verification) == 0) return true;
  return (X509_get_key_usage(X509_STORE_CTX_get0_cert(verification)) & KU_DIGITAL_SIGNATURE) != 0;
}

}  // namespace

const BIO_METHOD* TlsSession::memory_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "TlsSession");
    BIO_meth_set_read_ex(made, [](BIO* bio, char* into, std::size_t size, std::size_t* got) {
      Bytes& input = static_cast<TlsSession*>(BIO_get_data(bio))->input_;
      BIO_clear_retry_flags(bio);
      *got = std::min(size, input.size());
      if (*got == 0) {
        BIO_set_retry_read(bio);
        return 0;
      }
      std::memcpy(into, input.data(), *got);
      input = input.subspan(*got);
      return 1;
    });
    BIO_meth_set_write_ex(made, [](BIO* bio, const char* from, std::size_t size, std::size_t* taken) {
      auto* session = static_cast<TlsSession*>(BIO_get_data(bio));
      session->has_output_ = true;
      session->output_(as_bytes({from, size}));
      *taken = size;
      return 1;
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

int TlsSession::on_verify(int ok, X509_STORE_CTX* verification) {
  X509* certificate = X509_STORE_CTX_get_current_cert(verification);
  if (ok != 0 && X509_STORE_CTX_get_error_depth(verification) == 0 && !may_sign_as_client(verification)) {
    X509_STORE_CTX_set_error(verification, X509_V_ERR_KEYUSAGE_NO_DIGITAL_SIGNATURE);
    ok = 0;
  }
  if (ok == 0 && certificate != nullptr) {
    static_cast<TlsSession*>(SSL_get_app_data(connection_of(verification)))->rejected_ = share(*certificate);
  }
  return ok;
}

int TlsSession::verify_chain(X509_STORE_CTX* verification, void* /*unused*/) {
  if (X509_verify_cert(verification) != 1) return 0;
  auto& session = *static_cast<TlsSession*>(SSL_get_app_data(connection_of(verification)));
  if (session.revocation_ == nullptr) return 1;
  session.peer_chain_ = std::make_shared<const PeerChain>(describe_chain(*X509_STORE_CTX_get0_chain(verification)));
  RevocationStatus status = session.revocation_->check(*session.peer_chain_);
  if (status.state != RevocationStatus::State::kRevoked) return 1;
  session.revoked_ = std::move(status.error);
  X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
  return 0;
}

TlsSession::TlsSession(const TlsContext& context, Output output, std::string host, std::int64_t now_ms)
    : context_(&context), output_(std::move(output)), host_(std::move(host)), ssl_(SSL_new(context.native())) {
  BIO* bio = BIO_new(memory_method());
  DOHLE_CHECK(ssl_ != nullptr && bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  SSL_set_verify(ssl_.get(), SSL_get_verify_mode(ssl_.get()), on_verify);
  X509_VERIFY_PARAM* checks = SSL_get0_param(ssl_.get());
  X509_VERIFY_PARAM_set_time(checks, now_ms / 1000);
  if (context.role() == TlsRole::kServer) {
    SSL_set_accept_state(ssl_.get());
    return;
  }
  SSL_set_connect_state(ssl_.get());
  if (host_.empty()) return;
  const bool is_address = Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(host_.c_str())) != nullptr;
  if (!is_address && host_.size() > 1 && host_.back() == '.') host_.pop_back();
  if (!is_address) SSL_set_tlsext_host_name(ssl_.get(), host_.c_str());
  if (context.verifies_host_name()) {
    // OpenSSL would take a name that starts with a dot for any host of that domain.
    failed_ =
        host_.front() == '.' || (is_address ? X509_VERIFY_PARAM_set1_ip_asc(checks, host_.c_str())
                                            : X509_VERIFY_PARAM_set1_host(checks, host_.data(), host_.size())) != 1;
  }
  ERR_clear_error();
}

Result<bool> TlsSession::continue_handshake() {
  if (failed_) return fail(Errc::kHostNameMismatch, fmt::format("{} is not a host name that can be verified", host_));
  ERR_clear_error();
  const int status = SSL_do_handshake(ssl_.get());
  if (status == 1) return true;
  if (SSL_get_error(ssl_.get(), status) == SSL_ERROR_WANT_READ) return false;
  Error error = take_error();
  if (error.code == Errc::kWrongProtocol && !has_output_) output_(kNotTlsAlert);
  return fail(std::move(error));
}

Result<std::size_t> TlsSession::decrypt(MutableBytes into) {
  // SSL_get_error would take an error that another user of OpenSSL has left on this thread for ours.
  if (ERR_peek_error() != 0) ERR_clear_error();
  std::size_t got = 0;
  if (SSL_read_ex(ssl_.get(), into.data(), into.size(), &got) == 1) return got;
  const int why = SSL_get_error(ssl_.get(), 0);
  if (why == SSL_ERROR_WANT_READ) return 0;
  if (why == SSL_ERROR_ZERO_RETURN) return fail(Errc::kClosed, "connection closed");
  Error error = take_error();
  // A bad record on an established connection is a network failure, which a new connection may not have.
  if (error.code != Errc::kCertificateRejected) error.code = Errc::kIo;
  return fail(std::move(error));
}

Result<> TlsSession::encrypt(Bytes plaintext) {
  std::size_t taken = 0;
  if (plaintext.empty() || SSL_write_ex(ssl_.get(), plaintext.data(), plaintext.size(), &taken) == 1) return {};
  return fail(Errc::kIo, take_error().message);
}

void TlsSession::shut_down() {
  if (!failed_ && SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::optional<std::string> TlsSession::peer_subject() const {
  const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
  if (certificate == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return std::nullopt;
  return distinguished_name(*X509_get_subject_name(certificate));
}

Result<std::optional<std::string>> TlsSession::peer_name() const {
  auto name = peer_subject();
  if (!name || context_->principal_pattern().empty()) return name;
  const CertificateInfo info = describe_certificate(*SSL_get0_peer_certificate(ssl_.get()));
  DOHLE_ASSIGN(name, select_alternative_name(info, context_->principal_pattern()));
  return name;
}

Error TlsSession::certificate_error() const {
  const CertificateInfo info = describe_certificate(*rejected_);
  const std::string whose = fmt::format("the certificate of {}", info.subject);
  switch (const long result = SSL_get_verify_result(ssl_.get())) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return {Errc::kCertificateExpired, fmt::format("{} expired on {}", whose, utc_date(info.not_after_ms))};
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return {Errc::kCertificateExpired, fmt::format("{} is not valid yet", whose)};
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return {Errc::kHostNameMismatch, fmt::format("{} is not valid for the host {}; its alternative names are [{}] "
                                                   "(see ssl.endpoint.identification.algorithm)",
                                                   whose, host_, fmt::join(info.alternative_names, ", "))};
    default:
      return {Errc::kCertificateUntrusted,
              fmt::format("{}, issued by {}, is not trusted by {}: {}", whose,
                          distinguished_name(*X509_get_issuer_name(rejected_.get())), context_->trust_source(),
                          X509_verify_cert_error_string(result))};
  }
}

Error TlsSession::take_error() {
  failed_ = true;
  const unsigned long code = ERR_peek_error();
  const std::string reason = take_openssl_error();
  if (revoked_) return *revoked_;
  if (rejected_) return certificate_error();
  switch (ERR_GET_LIB(code) == ERR_LIB_SSL ? ERR_GET_REASON(code) : 0) {
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_UNKNOWN_PROTOCOL:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return {Errc::kWrongProtocol, "the peer does not speak TLS; check security.protocol and the port"};
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return {Errc::kCertificateUntrusted,
              fmt::format("ssl.client.auth is required, but the client has no certificate from an authority in {}",
                          context_->trust_source())};
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
      if (context_->own_certificates().empty()) {
        return {Errc::kCertificateRejected, "the server requires a client certificate; set ssl.keystore.location"};
      }
      return {Errc::kCertificateRejected,
              fmt::format("the peer rejected the certificate in {}: {}", context_->key_source(), reason)};
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return {Errc::kTlsHandshake, "there is no common TLS version; see ssl.enabled.protocols"};
    case SSL_R_NO_SHARED_CIPHER:
      return {Errc::kTlsHandshake, "there is no common cipher suite; see ssl.cipher.suites"};
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return {Errc::kTlsHandshake,
              "the peer ended the handshake: there is no common cipher suite, or it requires a client certificate"};
    default:
      return {Errc::kTlsHandshake, "TLS error: " + reason};
  }
}

Result<> check_handshake(const TlsContext& client, const TlsContext& server, std::int64_t now_ms) {
  constexpr int kMaxRoundTrips = 4;
  std::vector<std::uint8_t> wire;
  const auto transmit = [&wire](Bytes bytes) { wire.insert(wire.end(), bytes.begin(), bytes.end()); };
  TlsSession connecting(client, transmit, "", now_ms);
  TlsSession accepting(server, transmit, "", now_ms);
  for (int round = 0; round < kMaxRoundTrips; ++round) {
    bool done = true;
    for (TlsSession* side : {&connecting, &accepting}) {
      const std::vector<std::uint8_t> received = std::exchange(wire, {});
      side->feed(received);
      DOHLE_ASSIGN(const bool complete, side->continue_handshake());
      side->feed({});
      done = done && complete;
    }
    if (!done) continue;
    DOHLE_TRY(accepting.peer_name());
    return {};
  }
  return fail(Errc::kTlsHandshake, "the handshake does not complete");
}

}  // namespace dohle::tls
