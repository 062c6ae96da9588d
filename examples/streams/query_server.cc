// query_server BOOTSTRAP [application.server=localhost:7070] [key=value ...]
// The word count with interactive queries over HTTP. An instance redirects to the one that owns the word:
//   curl -L localhost:7070/counts/kafka
//   curl localhost:7070/metrics
// The server is as small as possible: loopback only, one request at a time, no percent-decoding.
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <string>

#include "application.h"
#include "word_count.h"

using dohle::streams::KafkaStreams;
using dohle::streams::State;

std::string response(const std::string& status, const std::string& body, const std::string& headers = "") {
  return "HTTP/1.0 " + status + "\r\nContent-Type: text/plain\r\n" + headers + "\r\n" + body;
}

std::string respond(const KafkaStreams& streams, const std::string& self, const std::string& path) {
  const std::string prefix = "/counts/";
  if (path == "/metrics") return response("200 OK", streams.prometheus_metrics());
  if (!path.starts_with(prefix)) return response("404 Not Found", "Try /counts/WORD or /metrics\n");
  const std::string word = path.substr(prefix.size());

  const auto owner = streams.query_metadata_for_key("counts", word);
  if (!owner) return response("503 Service Unavailable", owner.error().message + "\n");
  const std::string address = owner->active_host.host + ":" + std::to_string(owner->active_host.port);
  if (address != self) return response("307 Temporary Redirect", "", "Location: http://" + address + path + "\r\n");

  const auto count = streams.get<std::string, std::int64_t>("counts", word, {.partition = owner->partition});
  if (!count) return response("503 Service Unavailable", count.error().message + "\n");
  return response("200 OK", std::to_string(count->value_or(0)) + "\n");
}

void serve(KafkaStreams& streams, dohle::Settings& settings) {
  const std::string self = settings["application.server"];
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::stoi(self.substr(self.rfind(':') + 1))));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0 || listen(listener, 16) != 0) {
    std::perror(self.c_str());
    streams.request_close();
  }
  const auto is_readable = [](int descriptor, int timeout_ms) {
    pollfd wanted{descriptor, POLLIN, 0};
    return poll(&wanted, 1, timeout_ms) > 0;
  };
  while (streams.state() == State::kRebalancing || streams.state() == State::kRunning) {
    const int client = is_readable(listener, 200) ? accept(listener, nullptr, nullptr) : -1;
    if (client < 0) continue;
    std::array<char, 4096> buffer{};
    if (is_readable(client, 1000) && recv(client, buffer.data(), buffer.size() - 1, 0) > 0) {
      const std::string request = buffer.data();
      const std::string path =
          request.starts_with("GET ") ? request.substr(4, request.find_first_of(" \r\n", 4) - 4) : "";
      const std::string text = respond(streams, self, path);
      send(client, text.data(), text.size(), MSG_NOSIGNAL);
    }
    close(client);
  }
  close(listener);
}

int main(int argc, char** argv) {
  const dohle::Settings settings = {{"application.id", "streams-wordcount"}, {"application.server", "localhost:7070"}};
  return run_application(word_count_topology(), settings, argc, argv, serve);
}
