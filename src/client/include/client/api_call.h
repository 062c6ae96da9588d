// A request and its response behind an interface, so that the code that routes, sends and retries is compiled once and
// not for each API.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include <base/buffer.h>
#include <base/reader.h>
#include <base/result.h>
#include <client/cluster_metadata.h>
#include <client/kafka_error.h>
#include <runtime/task.h>
#include <transport/client_connection.h>

namespace dohle::client {

// A decoded response with the bytes that its texts and blobs are views of.
template <typename T>
struct Reply {
  Slice frame;
  T body;
  std::int16_t version = 0;
  std::int32_t node = kNoNode;  // the sender
  const T* operator->() const { return &body; }
  const T& operator*() const { return body; }
};

struct VersionRange {
  std::int16_t min = 0;
  std::int16_t max = -1;
};

struct ApiDescription {
  std::int16_t key = 0;
  std::string_view name;
  VersionRange versions;
};

template <typename Request>
inline constexpr ApiDescription kApiOf{Request::kApiKey, Request::kName, {Request::kMinVersion, Request::kMaxVersion}};

// May be sent repeatedly; it keeps the last response.
class ApiCall {
 public:
  [[nodiscard]] virtual const ApiDescription& api() const = 0;
  // Encodes the request, and returns the body of its response. Fails like ClientConnection::call().
  [[nodiscard]] virtual runtime::Task<Result<Slice>> send(transport::ClientConnection& connection, std::int16_t version,
                                                          runtime::Duration timeout) const = 0;
  [[nodiscard]] virtual Result<> decode_response(Slice frame, std::int16_t version, std::int32_t node) = 0;
  // The top-level error of the decoded response; 0 if the API has none.
  [[nodiscard]] virtual std::int16_t error_code() const = 0;

 protected:
  ~ApiCall() = default;
};

template <typename Request>
class TypedCall final : public ApiCall {
 public:
  using Response = Request::Response;

  // `request` must outlive this object.
  explicit TypedCall(const Request& request) : request_(request) {}

  [[nodiscard]] const ApiDescription& api() const override { return kApiOf<Request>; }

  [[nodiscard]] runtime::Task<Result<Slice>> send(transport::ClientConnection& connection, std::int16_t version,
                                                  runtime::Duration timeout) const override {
    return connection.call_undecoded(request_, version, timeout);
  }

  [[nodiscard]] Result<> decode_response(Slice frame, std::int16_t version, std::int32_t node) override {
    Reader reader(frame.bytes());
    DOHLE_ASSIGN(reply_.body, Response::decode(reader, version));
    reply_.frame = std::move(frame);
    reply_.version = version;
    reply_.node = node;
    return {};
  }

  [[nodiscard]] std::int16_t error_code() const override {
    if constexpr (requires { reply_.body.error_code; }) {
      return reply_.body.error_code;
    } else {
      return 0;
    }
  }

  [[nodiscard]] const Response& response() const { return reply_.body; }

  // The error of `outcome`, or else the decoded response, which is moved out.
  [[nodiscard]] Answer<Reply<Response>> take_reply(Answer<>&& outcome) {
    if (!outcome) return std::unexpected(std::move(outcome).error());
    return std::move(reply_);
  }

 private:
  const Request& request_;
  Reply<Response> reply_;
};

}  // namespace dohle::client
