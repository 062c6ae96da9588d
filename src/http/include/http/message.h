// What HTTP/1.1 carries, as handlers see it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/buffer.h>

namespace dohle::http {

struct Header {
  std::string name;
  std::string value;
};

// Texts are as they were sent, nothing decoded, if nothing else is said.
struct Request {
  std::string method;
  std::string path;   // of the target, up to '?'
  std::string query;  // after '?'
  std::vector<Header> headers;
  std::string body;
  bool keep_alive = false;
  std::map<std::string, std::string> parameters;  // what the path has where its route has {names}, decoded
  // Set by the server.
  std::string peer_host;
  std::string user;   // of basic authentication, or else the subject of the client's certificate; may be empty
  std::string route;  // the path of the route that handles it, with its {names}; empty if there is none
  std::string password_hash = {};  // that admitted `user`; empty without basic authentication

  // The first one of that name, in whatever case; null when there is none.
  [[nodiscard]] const std::string* find_header(std::string_view name) const;
  // What the query says of a name first, decoded; empty for one without a value. Nothing where it is not there, or its
  // percent signs make no sense.
  [[nodiscard]] std::optional<std::string> find_query(std::string_view name) const;
};

struct Response {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::vector<Header> headers;  // beside those that every response has
  std::vector<Slice> body;

  // On the shard that answers. A sentence with a status.
  [[nodiscard]] static Response text(int status, std::string_view sentence);
};

enum class BodyFraming : std::uint8_t { kLength, kChunked, kUntilClose };

// The status line and headers. `wall_ms`: what the Date header says.
[[nodiscard]] std::string response_head(const Response& response, bool keep_alive, std::int64_t wall_ms,
                                        BodyFraming framing = BodyFraming::kLength);

}  // namespace dohle::http
