#include <transport/request.h>

#include <base/check.h>

#include "server_connection.h"

namespace dohle::transport {

Request::Request(ServerConnectionRef connection, Admitted admitted, Slice frame, protocol::RequestHeader header,
                 Bytes body)
    : pass_(connection->server().gate().enter()),
      connection_(std::move(connection)),
      admitted_(admitted),
      frame_(std::move(frame)),
      header_(std::move(header)),
      body_(body) {}

Request::~Request() {
  if (!answered_) close_connection("a request was abandoned");
  connection_->release({static_cast<Pool>(admitted_.pool), admitted_.bytes});
  if (has_reserved_response()) {
    runtime::spawn(connection_->server().release_response(header_.api_key, reserved_response_bytes_));
  }
}

ConnectionContext& Request::connection() const { return *connection_; }

runtime::Task<bool> Request::reserve_response(std::uint64_t bytes) {
  // Such a response takes about a time slice, so few of them are under construction at once.
  constexpr std::uint64_t kMaxUnreservedBytes = 256U << 10U;
  if (bytes <= kMaxUnreservedBytes) co_return true;
  DOHLE_CHECK(std::exchange(reserved_response_bytes_, bytes) == 0);
  co_await connection_->server().reserve_response(header_.api_key, bytes, connection_->closed());
  attribute_turn_to(header_);
  co_return !connection_->closed().stopped();
}

void Request::enqueued() {
  if (!std::exchange(enqueued_, true)) connection_->enqueued(admitted_.number);
}

void Request::respond(runtime::Fragments frame, runtime::Duration throttle) {
  DOHLE_CHECK(!std::exchange(answered_, true));
  attribute_turn_to(header_);  // the handler may have been resumed by another task
  enqueued();
  connection_->complete(admitted_.number, std::move(frame), throttle);
}

void Request::no_response(runtime::Duration throttle) { respond({}, throttle); }

void Request::close_connection(std::string_view why) {
  connection_->close(why);
  respond({});
}

}  // namespace dohle::transport
