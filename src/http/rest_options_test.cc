// A server with the options of the REST APIs: web pages, large bodies and idle connections.
#include <http/rest_options.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

#include "raw_client.h"

namespace dohle::http {
namespace {

using testing::HasSubstr;

runtime::Task<Response> body_size(const Request& request) {
  co_return Response::text(200, std::to_string(request.body.size()));
}

class RestServerTest : public testing::Test {
 protected:
  void start(const std::string& host, const PropertyMap& settings = {}) {
    const auto scope = shards_.enter(0);
    Routes routes;
    for (const char* method : {"GET", "POST", "DELETE"}) routes.add(method, "/", body_size);
    ServerOptions options = rest_options(settings, "worker.example.org").value();
    options.max_connections = 20;
    server_ = std::make_unique<Server>(shards_.at(0), std::move(routes), std::move(options));
    port_ = server_->listen({host, 0}).value();
  }
  void TearDown() override {
    shards_.run(0, [this] { return server_->stop(); });
    const auto scope = shards_.enter(0);
    server_.reset();
  }
  std::unique_ptr<RawClient> connect() {
    auto client = std::make_unique<RawClient>(shards_);
    EXPECT_TRUE(client->connect(port_));
    return client;
  }
  std::string ask(const std::string& method, const std::string& headers, const std::string& body = "") {
    return connect()->ask(method + " / HTTP/1.1\r\n" + headers + "\r\n\r\n" + body);
  }
  int status(const std::string& method, const std::string& headers) {
    return std::stoi(ask(method, headers).substr(9, 3));
  }

  runtime::MemoryShards shards_{1, 42};
  std::unique_ptr<Server> server_;
  std::uint16_t port_ = 0;
};

TEST_F(RestServerTest, RejectsPublicHostNamesOnLoopback) {
  start("127.0.0.1", {{"rest.allowed.hosts", "proxy.example.org"}});
  for (const std::string host :
       {"localhost:8083", "LOCALHOST.", "127.0.0.1:1", "[::1]:8083", "10.0.0.7", "schema_registry:8081",
        "host.docker.internal", "a.svc.cluster.local", "worker.example.org:80", "proxy.example.org"}) {
    EXPECT_EQ(status("GET", "Host: " + host), 200) << host;
  }
  for (const std::string host :
       {"page.example", "localhost.page.example:8083", "127.0.0.1.page.example", "page.example."}) {
    EXPECT_EQ(status("GET", "Host: " + host), 403) << host;
  }
}

TEST_F(RestServerTest, RejectsRequestsOfWebPages) {
  start("");
  EXPECT_EQ(status("POST", "Host: connect.example.org"), 200);
  EXPECT_EQ(status("POST", "Host: localhost:8000\r\nOrigin: http://localhost:8000"), 200);
  EXPECT_EQ(status("POST", "Host: localhost:8083\r\nOrigin: http://localhost:3000"), 403);
  EXPECT_EQ(status("POST", "Host: localhost:8083\r\nOrigin: https://page.example"), 403);
  EXPECT_EQ(status("POST", "Host: localhost:8083\r\nOrigin: null"), 403);
  EXPECT_EQ(status("POST", "Host: page.example:8083\r\nOrigin: http://page.example:8083"), 403);
}

TEST_F(RestServerTest, AllowsItsOwnPagesBehindAProxyThatReplacesTheHost) {
  start("127.0.0.1", {{"rest.allowed.hosts", "public.example:8080"}});
  const std::string proxied = "Host: 127.0.0.1:8083\r\nOrigin: ";
  EXPECT_EQ(status("POST", proxied + "https://any.example\r\nSec-Fetch-Site: same-origin"), 200);
  EXPECT_EQ(status("POST", proxied + "https://any.example\r\nSec-Fetch-Site: same-site"), 403);
  EXPECT_EQ(status("POST", proxied + "http://public.example:8080"), 200);
  EXPECT_EQ(status("POST", proxied + "http://public.example:3000"), 403);
  EXPECT_EQ(status("POST", "Host: page.example\r\nOrigin: https://page.example\r\nSec-Fetch-Site: same-origin"), 403);
}

TEST_F(RestServerTest, AllowsConfiguredOrigins) {
  start("", {{"access.control.allow.origin", "https://a.example, https://ui.example"}});
  const std::string page = "Host: h\r\nOrigin: https://ui.example";
  EXPECT_THAT(ask("POST", page), HasSubstr("\r\nAccess-Control-Allow-Origin: https://ui.example\r\n"));
  EXPECT_THAT(
      ask("OPTIONS", page + "\r\nAccess-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: content-type"),
      HasSubstr("\r\nAccess-Control-Allow-Headers: content-type\r\n"));
  EXPECT_EQ(status("DELETE", page), 403);
  EXPECT_EQ(status("POST", "Host: h\r\nOrigin: https://other.example"), 403);
}

TEST_F(RestServerTest, AdmitsBodiesOfSeveralMebibytesInSmallChunks) {
  start("");
  std::string chunks;
  for (int i = 0; i < 3 * 1024; ++i) chunks += "400\r\n" + std::string(1024, 'x') + "\r\n";
  EXPECT_THAT(ask("POST", "Host: h\r\nTransfer-Encoding: chunked", chunks + "0\r\n\r\n"),
              testing::EndsWith("3145728\n"));
}

TEST_F(RestServerTest, BoundsEachBodyAndTheirSum) {
  EXPECT_FALSE(rest_options({{"rest.max.body.bytes", "1MB"}}, ""));
  start("", {{"rest.max.body.bytes", "200000"}});
  EXPECT_EQ(status("POST", "Host: h\r\nContent-Length: 200001"), 413);
  std::vector<std::unique_ptr<RawClient>> clients;
  for (int i = 0; i < 11; ++i) {
    clients.push_back(connect());
    clients.back()->send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 200000\r\n\r\n" + std::string(199'999, 'x'));
    shards_.advance(std::chrono::milliseconds(100));
  }
  EXPECT_THAT(clients.back()->response(), testing::StartsWith("HTTP/1.1 503"));
  EXPECT_EQ(status("GET", "Host: h"), 200);
  EXPECT_THAT(clients.front()->ask("x"), testing::EndsWith("200000\n"));
}

TEST_F(RestServerTest, EvictsTheLongestIdleConnection) {
  start("");
  std::vector<std::unique_ptr<RawClient>> idle;
  for (int i = 0; i < 20; ++i) {
    idle.push_back(connect());
    shards_.advance(std::chrono::milliseconds(10));
  }
  EXPECT_EQ(status("GET", "Host: h"), 200);
  EXPECT_TRUE(idle.front()->is_at_end());
  EXPECT_FALSE(idle.back()->is_at_end());
}

}  // namespace
}  // namespace dohle::http
