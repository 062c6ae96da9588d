// Stream: a handler's access to its connection, for bodies of any length and for requests that wait a long time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/result.h>
#include <http/server.h>

namespace dohle::http {

// Created by the server, and valid until the handler ends. One call at a time.
class Stream {
 public:
  Stream(runtime::Shard& shard, const ServerOptions& options, runtime::Connection& connection, RequestParser& parser,
         const Request& request, MutableBytes scratch)
      : shard_(shard),
        options_(options),
        connection_(connection),
        parser_(parser),
        request_(request),
        scratch_(scratch) {}

  // The next part of a body that ServerOptions::streams has selected: what has arrived, up to about 256 KiB. Empty at
  // the end, and for any other request. Fails with kMalformed, or with kClosed, also after ServerOptions::idle_timeout.
  [[nodiscard]] runtime::Task<Result<std::string>> read();
  // Sends a part of the response's body; the first call sends its head, with status 200. False if the connection has
  // ended, also after ServerOptions::answer_timeout.
  [[nodiscard]] runtime::Task<bool> write(std::string_view content_type, std::string part);
  // Whether the client has closed its side of the connection, or the server has closed it. Does not wait.
  [[nodiscard]] bool is_closed();
  // Counts `bytes` against `budget` until the response has been sent, or until the next call.
  void charge_response(MemoryBudget& budget, std::size_t bytes) { response_memory_.emplace(budget).resize(bytes); }

  // For the server.
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  // Ends the response. False if the connection must be closed.
  [[nodiscard]] runtime::Task<bool> finish();

 private:
  [[nodiscard]] runtime::Task<bool> send_text(std::string text);
  [[nodiscard]] runtime::TimerId close_after(runtime::Duration limit);

  runtime::Shard& shard_;
  const ServerOptions& options_;
  runtime::Connection& connection_;
  RequestParser& parser_;
  const Request& request_;
  MutableBytes scratch_;
  bool has_begun_ = false;
  std::optional<MemoryReservation> response_memory_;
};

}  // namespace dohle::http
