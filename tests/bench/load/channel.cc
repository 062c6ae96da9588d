#include "channel.h"

#include <cerrno>
#include <csignal>
#include <string>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "options.h"

namespace dohle::load {
namespace {

[[noreturn]] void fail_tls(const std::string& step) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  give_up("TLS " + step + ": " + (reason != nullptr ? reason : "the connection was closed"));
}

SSL_CTX* make_tls_context() {
  // OpenSSL writes without MSG_NOSIGNAL.
  std::signal(SIGPIPE, SIG_IGN);
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context, "TLS_AES_256_GCM_SHA384") != 1) {
    fail_tls("setup");
  }
  // One system call for a record, instead of one for its header and one for the rest.
  SSL_CTX_set_read_ahead(context, 1);
  return context;
}

}  // namespace

Channel::Channel(int fd, bool tls) : fd_(fd), tls_(nullptr, SSL_free) {
  if (!tls) return;
  static SSL_CTX* const context = make_tls_context();
  tls_.reset(SSL_new(context));
  if (!tls_ || SSL_set_fd(tls_.get(), fd_) != 1 || SSL_connect(tls_.get()) != 1) fail_tls("handshake");
}

Channel::~Channel() { close(fd_); }

ssize_t Channel::send(Bytes bytes) {
  if (!tls_) return ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  return as_system_call(SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size())));
}

ssize_t Channel::receive(MutableBytes into) {
  if (!tls_) return recv(fd_, into.data(), into.size(), 0);
  return as_system_call(SSL_read(tls_.get(), into.data(), static_cast<int>(into.size())));
}

bool Channel::has_buffered_input() const { return tls_ && SSL_has_pending(tls_.get()) == 1; }

ssize_t Channel::as_system_call(int result) const {
  if (result > 0) return result;
  const int error = SSL_get_error(tls_.get(), result);
  if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) fail_tls("transfer");
  errno = EAGAIN;
  return -1;
}

}  // namespace dohle::load
