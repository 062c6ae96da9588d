// The REST API over a herder with fake connectors.
#include "rest/rest_face.h"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/live/guest_shard.h>

#include "runtime/fake_worker_test.h"

namespace dohle::connect {
namespace {

using testing::HasSubstr;

struct DiscardingSink final : SinkTask {
  Result<> put(const std::vector<SinkRecord>& /*records*/) override { return {}; }
};

struct Exchange {
  http::Request request;
  int status = 0;
  std::string body = {};
};

runtime::Task<void> run_exchange(const http::Routes* routes, std::shared_ptr<Exchange> exchange) {
  const http::Response response = co_await routes->answer(exchange->request);
  for (const Slice& part : response.body) exchange->body += as_text(part.bytes());
  exchange->status = response.status;
}

// The validation of a connector whose setting "file" is "silent" blocks.
class RestApiTest : public FakeWorkerTest {
 protected:
  RestApiTest() {
    check_ = [this](const Config& config) {
      if (config.is("file", "silent")) block();
      return config.is("file", "wrong") ? ConfigErrors{{"file", "file is wrong"}} : ConfigErrors();
    };
    make_sink_ = [](const TaskContext&) { return std::make_unique<DiscardingSink>(); };
    start_worker();
    rest_ = std::make_unique<RestFace>(*herder_);
    routes_ = rest_->routes();
    guest_.run([this] { rest_->set_started(true); });
  }

  std::shared_ptr<Exchange> begin(const std::string& method, const std::string& path, const std::string& body = "",
                                  const std::string& type = "application/json") {
    auto out = std::make_shared<Exchange>(
        Exchange{{.method = method, .path = path, .headers = {{"Content-Type", type}}, .body = body}});
    guest_.run([&] { runtime::spawn(run_exchange(&routes_, out)); });
    return out;
  }
  const Exchange& finish(const std::shared_ptr<Exchange>& exchange) {
    EXPECT_TRUE(guest_.work_until([&] { return exchange->status != 0; }, std::chrono::minutes(1)));
    return *exchange;
  }
  Exchange call(const std::string& method, const std::string& path, const std::string& body = "") {
    return finish(begin(method, path, body));
  }
  [[nodiscard]] bool blocks(int checks) {
    return eventually([&] {
      guest_.work_off();
      return blocked_ == checks;
    });
  }
  static std::string settings(const std::string& file) {
    return R"({"connector.class":"sink","topics":"in","file":")" + file + "\"}";
  }
  static std::string creation(const std::string& file) { return R"({"name":"a","config":)" + settings(file) + "}"; }

  runtime::GuestShard guest_{runtime::GuestShard::Drive::kByCaller};
  std::unique_ptr<RestFace> rest_;
  http::Routes routes_;
};

TEST_F(RestApiTest, CreatesChangesAndDeletesAConnector) {
  EXPECT_THAT(call("POST", "/connectors", creation("wrong")).body, HasSubstr("file is wrong"));
  EXPECT_EQ(call("POST", "/connectors", creation("one")).status, 201);
  EXPECT_EQ(call("POST", "/connectors", creation("two")).status, 409);
  EXPECT_EQ(call("PATCH", "/connectors/a/config", R"({"file":"three"})").status, 200);
  EXPECT_THAT(call("GET", "/connectors/a/config").body, HasSubstr(R"("file":"three")"));
  EXPECT_EQ(call("DELETE", "/connectors/a").status, 204);
  EXPECT_EQ(call("GET", "/connectors").body, "[]");
}

TEST_F(RestApiTest, RejectsControlCharactersInNames) {
  for (const std::string name : {"a%0Ab", "a%1B", "a%09b", "a%C2%85b", "%20"}) {
    EXPECT_EQ(call("PUT", "/connectors/" + name + "/config", settings("")).status, 400) << name;
  }
  EXPECT_EQ(call("PUT", "/connectors/%C3%A4%20b/config", settings("")).status, 201);
}

TEST(SinkOffsetRequest, RejectsAPartitionBeyond32Bits) {
  const auto read = [](const std::string& partition) {
    const std::string body = R"({"offsets":[{"partition":{"kafka_topic":"in","kafka_partition":)" + partition + "}}]}";
    return read_sink_offsets(read_offsets(body).value());
  };
  EXPECT_EQ(read("2147483647").value().deleted.at(0).partition, 2147483647);
  EXPECT_FALSE(read("4294967296")) << "it would be truncated to partition 0";
}

TEST_F(RestApiTest, RejectsTheContentTypesOfForms) {
  for (const char* type : {"text/plain", "application/x-www-form-urlencoded", "multipart/form-data"}) {
    EXPECT_EQ(finish(begin("POST", "/connectors", creation(""), type)).status, 415) << type;
  }
}

TEST_F(RestApiTest, ServesOtherRequestsWhileValidationsBlock) {
  ASSERT_EQ(call("PUT", "/connectors/a/config", settings("")).status, 201);
  const auto first = begin("PUT", "/connectors/a/config", settings("silent"));
  const auto second = begin("PUT", "/connectors/b/config", settings("silent"));
  EXPECT_TRUE(blocks(2));
  EXPECT_EQ(call("PUT", "/connectors/a/pause").status, 202);
  EXPECT_EQ(call("PUT", "/connectors/c/config", settings("")).status, 201);
  EXPECT_EQ(call("GET", "/health").status, 200);
  rest_->stop_validations();
  EXPECT_EQ(finish(first).status, 503);
  EXPECT_EQ(finish(second).status, 503);
}

TEST_F(RestApiTest, DetectsChangesThatOvertakeAValidation) {
  const auto slow_creation = begin("POST", "/connectors", creation("silent"));
  EXPECT_TRUE(blocks(1));
  EXPECT_EQ(call("POST", "/connectors", creation("fast")).status, 201);
  const auto slow_patch = begin("PATCH", "/connectors/a/config", R"({"file":"silent"})");
  EXPECT_TRUE(blocks(2));
  EXPECT_EQ(call("PATCH", "/connectors/a/config", R"({"tasks.max":"7"})").status, 200);
  release_.cancel();
  EXPECT_EQ(finish(slow_creation).status, 409);
  EXPECT_THAT(finish(slow_patch).body,
              testing::AllOf(HasSubstr(R"("file":"silent")"), HasSubstr(R"("tasks.max":"7")")));
}

TEST_F(RestApiTest, AValidationTimesOut) {
  Validator validator(herder_->options().make_thread, *clock_, std::chrono::milliseconds(20));
  const auto errors = validator.run([this] {
    block();
    return ConfigErrors();
  });
  EXPECT_EQ(errors.error().code, Errc::kTimedOut);
}

}  // namespace
}  // namespace dohle::connect
