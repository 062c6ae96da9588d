#include <tls/tls_connection.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include <base/log.h>
#include <runtime/turn.h>

#include "tls_session.h"

namespace dohle::tls {
namespace {

using runtime::FileRange;
using runtime::Fragments;
using runtime::Task;

constexpr std::size_t kRecordBytes = 16U << 10U;  // of plaintext
constexpr std::size_t kRecordOverhead = 96;       // header, IV, MAC and padding of the largest suite
// Plaintext that is encrypted for one write to the socket, and ciphertext of one read.
constexpr std::size_t kBatchBytes = 7 * kRecordBytes;
// A longer write continues in a task, which can yield.
constexpr int kMaxBatchesInWriteNow = 4;
constexpr std::size_t kHandshakeReadBytes = 4U << 10U;
// The pause after a step of a handshake is half as long as the step, within these limits. A client that waits for each
// response needs a fixed share of the shard's time, and the duration of a signature depends on the key and the CPU.
constexpr runtime::Duration kMinPauseBetweenSteps = std::chrono::microseconds(400);
constexpr runtime::Duration kMaxPauseBetweenSteps = std::chrono::milliseconds(50);  // if the process was suspended
// What a peer may send during the handshake, or afterwards in one go without any application data.
constexpr std::size_t kMaxControlBytes = 64U << 10U;
// Reading can produce records, such as the alert that rejects a renegotiation. They wait for the next write.
constexpr std::size_t kMaxUnsentBuffers = 64;

constexpr std::chrono::milliseconds kMaxCrlPollPause{50};
constexpr std::chrono::seconds kRevocationCheckInterval{2};  // of an open connection

std::unexpected<Error> tls_closed() { return fail(Errc::kClosed, "connection closed"); }
std::unexpected<Error> file_too_short() { return fail(Errc::kIo, "the file ends before the range to send"); }

// The part of a write that is not encrypted yet.
class Unsent {
 public:
  explicit Unsent(Fragments& fragments) : fragments_(&fragments), bytes_(runtime::size_of(fragments)) { advance(0); }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] const runtime::Fragment& front() const { return (*fragments_)[index_]; }
  [[nodiscard]] std::uint64_t front_bytes() const { return runtime::size_of(front()) - done_; }
  // Empty if the front is a file range.
  [[nodiscard]] Bytes front_memory() const {
    const auto* slice = std::get_if<Slice>(&front());
    return slice != nullptr ? slice->bytes().subspan(done_) : Bytes();
  }
  [[nodiscard]] FileRange front_range() const {
    const auto& range = std::get<FileRange>(front());
    return {range.file, range.offset + done_, range.length - done_};
  }
  // Within the front fragment.
  void advance(std::uint64_t count) {
    bytes_ -= count;
    done_ += count;
    for (; index_ < fragments_->size() && front_bytes() == 0; ++index_) done_ = 0;
  }
  // Copies until `into` is full or a file would block. Returns the number of bytes.
  [[nodiscard]] Result<std::size_t> gather(MutableBytes into) {
    std::size_t filled = 0;
    while (filled < into.size()) {
      const MutableBytes part = into.subspan(filled, std::min<std::uint64_t>(into.size() - filled, front_bytes()));
      if (const Bytes memory = front_memory(); !memory.empty()) {
        std::memcpy(part.data(), memory.data(), part.size());
      } else {
        const FileRange range = front_range();
        const auto got = range.file->read_at_nowait(range.offset, part);
        if (!got && got.error().code == Errc::kWouldBlock) break;
        if (!got) return fail(got.error());
        if (*got < part.size()) return file_too_short();
      }
      filled += part.size();
      advance(part.size());
    }
    return filled;
  }
  // Removes what was consumed from the fragments. The last call.
  void erase_consumed() {
    if (done_ > 0) {
      runtime::Fragment& first = (*fragments_)[index_];
      const auto* slice = std::get_if<Slice>(&first);
      first = slice != nullptr ? runtime::Fragment(slice->sub(front_memory())) : runtime::Fragment(front_range());
    }
    fragments_->erase(fragments_->begin(), fragments_->begin() + static_cast<std::ptrdiff_t>(index_));
  }

 private:
  Fragments* fragments_;
  std::uint64_t bytes_;
  std::size_t index_ = 0;
  std::uint64_t done_ = 0;  // of the front fragment
};

// Collects records in one buffer, so that a batch leaves in one system call.
class Ciphertext {
 public:
  void reserve_for(std::size_t plaintext_bytes) {
    reserve(plaintext_bytes + ((plaintext_bytes / kRecordBytes + 1) * kRecordOverhead));
  }
  void append(Bytes ciphertext) {
    if (buffer_.size() - used_ < ciphertext.size()) reserve(ciphertext.size());
    std::memcpy(buffer_.mutable_bytes().data() + used_, ciphertext.data(), ciphertext.size());
    used_ += ciphertext.size();
  }
  [[nodiscard]] std::size_t pending_buffers() const { return pending_.size(); }
  // Everything appended and not yet removed from the result.
  [[nodiscard]] Fragments& pending() {
    if (used_ > 0) pending_.emplace_back(buffer_.sub(0, std::exchange(used_, 0)));
    buffer_ = Slice();
    return pending_;
  }

 private:
  void reserve(std::size_t bytes) {
    static_cast<void>(pending());
    buffer_ = Slice::allocate(bytes).first;
  }
  Fragments pending_;
  Slice buffer_;
  std::size_t used_ = 0;
};

Result<std::vector<std::uint8_t>> read_cold_range(const FileRange& range) {
  std::vector<std::uint8_t> bytes(std::min<std::uint64_t>(range.length, kBatchBytes));
  DOHLE_ASSIGN(const std::size_t got, range.file->read_at(range.offset, bytes));
  if (got < bytes.size()) return file_too_short();
  return bytes;
}

}  // namespace

Task<void> HandshakePacer::turn(std::function<void()> step) {
  auto hold = co_await mutex_.lock();
  co_await runtime::sleep_for(std::max(paused_until_ - clock_->now(), kMinPauseBetweenSteps));
  const runtime::MonotonicTime began = clock_->now();
  if (step && shards_ != nullptr) {
    if (thread_ == nullptr) thread_ = shards_->make_io_thread("tls-handshakes");
    co_await runtime::run_on(*thread_, [&step] {
      step();
      return true;
    });
  } else if (step) {
    step();
  }
  const runtime::MonotonicTime now = clock_->now();
  paused_until_ = now + std::min((now - began) / 2, kMaxPauseBetweenSteps);
}

class TlsConnection::Stream {
 public:
  Stream(std::unique_ptr<runtime::Connection> inner, TlsContextRef context, TlsOptions options)
      : inner_(std::move(inner)), context_(std::move(context)), options_(std::move(options)) {}

  static Task<Result<>> handshake(std::shared_ptr<Stream> self);
  static Task<Result<std::size_t>> read_some(std::shared_ptr<Stream> self, MutableBytes into);
  static Task<Result<>> write(std::shared_ptr<Stream> self, Fragments fragments);
  [[nodiscard]] Result<std::size_t> read_now(MutableBytes into);
  [[nodiscard]] Result<bool> write_now(Fragments& fragments);
  void close();
  [[nodiscard]] bool detach();
  static void attach(const std::shared_ptr<Stream>& self, runtime::Network& network);

  [[nodiscard]] runtime::Connection& inner() { return *inner_; }
  [[nodiscard]] const TlsSession& session() const { return *session_; }
  [[nodiscard]] bool has_received() const { return has_received_; }
  [[nodiscard]] bool is_readable() {
    return ended_ || session_->has_input() || session_->has_plaintext() || inner_->readable().await_ready();
  }

 private:
  static void watch_revocation(const std::shared_ptr<Stream>& self);
  static void check_revocation(const std::shared_ptr<Stream>& self);
  [[nodiscard]] Task<Result<>> await_revocation_status();
  [[nodiscard]] Task<Result<>> receive_handshake(std::size_t& total);
  [[nodiscard]] Task<Result<bool>> continue_handshake();
  [[nodiscard]] Result<std::size_t> receive(std::size_t capacity);
  [[nodiscard]] Result<std::size_t> decrypt_available(MutableBytes into, std::size_t& filled);
  [[nodiscard]] Result<bool> encrypt_batch(Unsent& unsent);
  [[nodiscard]] Task<Result<>> encrypt_cold(Unsent& unsent);
  [[nodiscard]] Task<Result<>> flush();
  [[nodiscard]] Result<bool> flush_now();
  [[nodiscard]] Task<Result<>> write_all(Unsent& unsent);
  TlsSession& start_session() {
    const auto append = [this](Bytes ciphertext) {
      if (step_output_ == nullptr) return output_.append(ciphertext);
      step_output_->append(as_text(ciphertext));
    };
    if (!session_) session_.emplace(*context_, append, options_.host, options_.now_ms).reject_revoked_peers();
    return *session_;
  }

  std::unique_ptr<runtime::Connection> inner_;
  TlsContextRef context_;
  TlsOptions options_;
  Ciphertext output_;
  Slice input_;                        // what the session was fed with
  std::optional<TlsSession> session_;  // a server makes it when the client has sent something
  std::optional<Error> ended_;         // what reads return from now on
  runtime::TimerId revocation_timer_ = runtime::kNoTimer;
  // Set during a step of the handshake, when the session may be in use on the pacer's thread.
  std::string* step_output_ = nullptr;
  bool has_received_ = false;
  bool writing_ = false;
  std::atomic<bool> closed_ = false;  // also read by a step
};

// Feeds the session what has arrived, without waiting.
Result<std::size_t> TlsConnection::Stream::receive(std::size_t capacity) {
  input_ = Slice();
  if (!inner_->readable().await_ready()) return 0;
  auto [buffer, into] = Slice::allocate(capacity);
  DOHLE_ASSIGN(const std::size_t got, inner_->read_now(into));
  if (got == 0) return 0;
  has_received_ = true;
  input_ = std::move(buffer);
  start_session().feed(into.first(got));
  return got;
}

Task<Result<>> TlsConnection::Stream::receive_handshake(std::size_t& total) {
  for (std::size_t got = 0; got == 0; total += got) {
    input_ = Slice();
    co_await inner_->readable();
    DOHLE_CO_ASSIGN(got, receive(kHandshakeReadBytes));
  }
  if (total > kMaxControlBytes) co_return fail(Errc::kTlsHandshake, "the peer's handshake is larger than 64 KiB");
  co_return Result<>{};
}

Task<Result<bool>> TlsConnection::Stream::continue_handshake() {
  TlsSession& session = start_session();
  std::string output;
  Result<bool> complete;
  const auto step = [&] {
    if (!closed_) complete = session.continue_handshake();
  };
  step_output_ = &output;
  if (options_.pacer != nullptr) {
    co_await options_.pacer->turn(step);
  } else {
    step();
  }
  step_output_ = nullptr;
  if (!output.empty()) output_.append(as_bytes(output));
  co_return complete;
}

Task<Result<>> TlsConnection::Stream::handshake(std::shared_ptr<Stream> self) {
  std::size_t received = 0;
  if (self->context_->role() == TlsRole::kServer) DOHLE_CO_TRY(co_await self->receive_handshake(received));
  for (;;) {
    Result<bool> complete = co_await self->continue_handshake();
    if (self->closed_) co_return tls_closed();
    if (!complete) {
      static_cast<void>(self->flush_now());  // the alert
      co_return fail(std::move(complete).error());
    }
    DOHLE_CO_TRY(co_await self->flush());
    if (*complete) break;
    DOHLE_CO_TRY(co_await self->receive_handshake(received));
  }
  if (!self->session_->has_input()) self->input_ = Slice();
  if (self->session_->peer_chain() == nullptr) co_return Result<>{};
  if (auto valid = co_await self->await_revocation_status(); !valid) {
    self->ended_ = valid.error();
    co_return valid;
  }
  watch_revocation(self);
  co_return Result<>{};
}

// Polls, so that the checker's threads need no reference to a shard, which may end before they do.
Task<Result<>> TlsConnection::Stream::await_revocation_status() {
  RevocationChecker& checker = *context_->revocation();
  const runtime::MonotonicTime deadline = checker.wait_deadline();
  for (std::chrono::milliseconds pause{1}; !closed_; pause = std::min(2 * pause, kMaxCrlPollPause)) {
    RevocationStatus status = checker.check(*session_->peer_chain());
    if (status.state == RevocationStatus::State::kGood) co_return Result<>{};
    if (status.state != RevocationStatus::State::kPending || checker.has_passed(deadline)) {
      co_return fail(std::move(status.error));
    }
    co_await runtime::sleep_for(pause);
  }
  co_return tls_closed();
}

// A status that becomes unknown leaves the connection open: an outage of the CRL server must not stop a cluster.
void TlsConnection::Stream::watch_revocation(const std::shared_ptr<Stream>& self) {
  runtime::Executor& executor = *runtime::Executor::current();
  self->revocation_timer_ = executor.start_timer(kRevocationCheckInterval, [weak = std::weak_ptr(self)] {
    if (const auto stream = weak.lock()) check_revocation(stream);
  });
}

void TlsConnection::Stream::check_revocation(const std::shared_ptr<Stream>& self) {
  if (self->closed_) return;
  const RevocationStatus status = self->context_->revocation()->check(*self->session_->peer_chain());
  if (status.state != RevocationStatus::State::kRevoked) return watch_revocation(self);
  log::warn("security", "Closing the connection with {}: {}", self->inner_->peer().to_string(), status.error.message);
  self->close();
}

bool TlsConnection::Stream::detach() {
  const bool holds_buffers = !input_.empty() || !output_.pending().empty();
  if (ended_ || holds_buffers || !inner_->detach()) return false;
  runtime::Executor::current()->cancel_timer(std::exchange(revocation_timer_, runtime::kNoTimer));
  return true;
}

// Checks for revocation at once: a new interval after each move could postpone the check for ever.
void TlsConnection::Stream::attach(const std::shared_ptr<Stream>& self, runtime::Network& network) {
  self->inner_->attach(network);
  if (self->session_->peer_chain() != nullptr) check_revocation(self);
}

// Adds to `filled` also when it fails.
Result<std::size_t> TlsConnection::Stream::decrypt_available(MutableBytes into, std::size_t& filled) {
  std::size_t without_data = 0;
  while (filled < into.size()) {
    if (session_->has_input() || session_->has_plaintext()) {
      DOHLE_ASSIGN(const std::size_t got, session_->decrypt(into.subspan(filled)));
      filled += got;
      if (got > 0) without_data = 0;
      if (output_.pending_buffers() > kMaxUnsentBuffers) return fail(Errc::kMalformed, "too many TLS renegotiations");
      continue;
    }
    if (without_data > kMaxControlBytes) return fail(Errc::kMalformed, "too many TLS records without data");
    const std::size_t wanted = std::clamp(into.size() - filled, kRecordBytes, kBatchBytes);
    DOHLE_ASSIGN(const std::size_t got, receive(wanted + kRecordOverhead));
    if (got == 0) break;
    without_data += got;
  }
  return filled;
}

Result<std::size_t> TlsConnection::Stream::read_now(MutableBytes into) {
  if (ended_) return fail(*ended_);
  std::size_t filled = 0;
  auto read = decrypt_available(into, filled);
  if (!session_->has_input()) input_ = Slice();
  if (read) return read;
  // The data before the end or the error is delivered first.
  ended_ = read.error();
  if (filled > 0) return filled;
  return read;
}

Task<Result<std::size_t>> TlsConnection::Stream::read_some(std::shared_ptr<Stream> self, MutableBytes into) {
  for (;;) {
    auto got = self->read_now(into);
    if (!got && got.error().code == Errc::kClosed && !self->closed_) co_return std::size_t{0};
    if (!got || *got > 0) co_return got;
    co_await self->inner_->readable();
  }
}

// Large slices are encrypted where they are; small ones and file ranges are gathered into full records first.
// False if it stopped at a file range that is not in the page cache.
Result<bool> TlsConnection::Stream::encrypt_batch(Unsent& unsent) {
  std::size_t left = std::min<std::uint64_t>(unsent.bytes(), kBatchBytes);
  output_.reserve_for(left);
  while (left > 0) {
    const std::size_t front = std::min<std::uint64_t>(unsent.front_bytes(), left);
    const std::size_t whole_records = front == left ? left : front - (front % kRecordBytes);
    if (const Bytes memory = unsent.front_memory(); !memory.empty() && whole_records > 0) {
      DOHLE_TRY(session_->encrypt(memory.first(whole_records)));
      unsent.advance(whole_records);
      left -= whole_records;
      continue;
    }
    const auto [buffer, plaintext] = Slice::allocate(whole_records > 0 ? whole_records : std::min(left, kRecordBytes));
    DOHLE_ASSIGN(const std::size_t got, unsent.gather(plaintext));
    DOHLE_TRY(session_->encrypt(plaintext.first(got)));
    if (got < plaintext.size()) return false;
    left -= got;
  }
  return true;
}

Task<Result<>> TlsConnection::Stream::encrypt_cold(Unsent& unsent) {
  const auto read = [range = unsent.front_range()] { return read_cold_range(range); };
  Result<std::vector<std::uint8_t>> plaintext;
  if (options_.file_reader != nullptr) {
    plaintext = co_await runtime::run_on(*options_.file_reader, read);
  } else {
    plaintext = read();
  }
  if (!plaintext) co_return fail(std::move(plaintext).error());
  if (closed_) co_return tls_closed();
  unsent.advance(plaintext->size());
  output_.reserve_for(plaintext->size());
  co_return session_->encrypt(*plaintext);
}

Result<bool> TlsConnection::Stream::flush_now() {
  Fragments& pending = output_.pending();
  if (pending.empty()) return true;
  DOHLE_ASSIGN(const bool all, inner_->write_now(pending));
  if (all) pending.clear();
  return all;
}

Task<Result<>> TlsConnection::Stream::flush() {
  DOHLE_CO_ASSIGN(const bool all, flush_now());
  if (all) co_return Result<>{};
  co_return co_await inner_->write(std::exchange(output_.pending(), {}));
}

Result<bool> TlsConnection::Stream::write_now(Fragments& fragments) {
  if (closed_) return tls_closed();
  Unsent unsent(fragments);
  bool goes_on = true;
  for (int batch = 0; goes_on && batch < kMaxBatchesInWriteNow && unsent.bytes() > 0; ++batch) {
    DOHLE_ASSIGN(const bool warm, encrypt_batch(unsent));
    DOHLE_ASSIGN(const bool flushed, flush_now());
    goes_on = warm && flushed;
  }
  const bool all = goes_on && unsent.bytes() == 0;
  unsent.erase_consumed();
  return all;
}

Task<Result<>> TlsConnection::Stream::write_all(Unsent& unsent) {
  DOHLE_CO_TRY(co_await flush());
  while (unsent.bytes() > 0) {
    co_await runtime::maybe_yield();
    if (closed_) co_return tls_closed();
    DOHLE_CO_ASSIGN(const bool warm, encrypt_batch(unsent));
    DOHLE_CO_TRY(co_await flush());
    if (warm) continue;
    DOHLE_CO_TRY(co_await encrypt_cold(unsent));
    DOHLE_CO_TRY(co_await flush());
  }
  co_return Result<>{};
}

Task<Result<>> TlsConnection::Stream::write(std::shared_ptr<Stream> self, Fragments fragments) {
  if (self->closed_) co_return tls_closed();
  Unsent unsent(fragments);
  self->writing_ = true;
  auto written = co_await self->write_all(unsent);
  self->writing_ = false;
  co_return written;
}

void TlsConnection::Stream::close() {
  if (closed_.exchange(true)) return;
  ended_ = tls_closed().error();
  // Best effort, and not in the middle of a record. Outside a shard no buffer can be allocated.
  if (session_ && !writing_ && step_output_ == nullptr && BufferHome::current() != nullptr) {
    session_->shut_down();
    static_cast<void>(flush_now());
  }
  inner_->close();
}

TlsConnection::TlsConnection(std::unique_ptr<runtime::Connection> inner, TlsContextRef context, TlsOptions options)
    : stream_(std::make_shared<Stream>(std::move(inner), std::move(context), std::move(options))) {}

TlsConnection::~TlsConnection() { stream_->close(); }

Task<Result<>> TlsConnection::handshake() { return Stream::handshake(stream_); }
bool TlsConnection::has_received() const { return stream_->has_received(); }
std::optional<std::string> TlsConnection::peer_subject() const { return stream_->session().peer_subject(); }
Result<std::optional<std::string>> TlsConnection::peer_name() const { return stream_->session().peer_name(); }
Task<Result<std::size_t>> TlsConnection::read_some(MutableBytes into) { return Stream::read_some(stream_, into); }
Result<std::size_t> TlsConnection::read_now(MutableBytes into) { return stream_->read_now(into); }
Task<Result<>> TlsConnection::write(Fragments fragments) { return Stream::write(stream_, std::move(fragments)); }
Result<bool> TlsConnection::write_now(Fragments& fragments) { return stream_->write_now(fragments); }
void TlsConnection::close() { stream_->close(); }
const runtime::Endpoint& TlsConnection::peer() const { return stream_->inner().peer(); }
const runtime::Endpoint& TlsConnection::local() const { return stream_->inner().local(); }
bool TlsConnection::detach() { return stream_->detach(); }
void TlsConnection::attach(runtime::Network& network) { Stream::attach(stream_, network); }
bool TlsConnection::is_readable() { return stream_->is_readable(); }
void TlsConnection::resume_when_readable(std::coroutine_handle<> reader) {
  stream_->inner().readable().await_suspend(reader);
}

}  // namespace dohle::tls
