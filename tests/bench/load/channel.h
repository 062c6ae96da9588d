// A connected socket, in plaintext or with TLS.
#pragma once

#include <cstddef>
#include <memory>

#include <base/bytes.h>
#include <openssl/types.h>
#include <sys/types.h>

namespace dohle::load {

class Channel {
 public:
  // Takes ownership of a connected, blocking socket. With `tls`, performs a TLS 1.3 handshake for AES-256-GCM, or exits
  // the program. The broker's certificate is not verified.
  Channel(int fd, bool tls);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  ~Channel();

  [[nodiscard]] int fd() const { return fd_; }
  // As send(2) and recv(2). After EAGAIN, send() must be called again with the same bytes.
  [[nodiscard]] ssize_t send(Bytes bytes);
  [[nodiscard]] ssize_t receive(MutableBytes into);
  // Whether TLS holds input that it has already read from the socket, and that epoll therefore does not report.
  [[nodiscard]] bool has_buffered_input() const;

 private:
  [[nodiscard]] ssize_t as_system_call(int result) const;

  int fd_;
  std::unique_ptr<SSL, void (*)(SSL*)> tls_;
};

}  // namespace dohle::load
