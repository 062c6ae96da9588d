#include "service.h"

#include <algorithm>
#include <array>
#include <map>
#include <functional>
#include <memory>
#include <set>

#include <gtest/gtest.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <runtime/memory/memory_shards.h>

#include "registration.h"
#include "scripted_cluster.h"

namespace dohle::registry {
namespace {

using protocol::ErrorCode;
using runtime::Task;

// Registries that share a topic, whose leader moves and whose answers get lost.
class ServiceTest : public testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::int32_t kBrokers = 2;

  ServiceTest() : shards_(1, GetParam()), scope_(shards_.enter(0)), cluster_(shards_.at(0), kBrokers, 1) {
    for (std::int32_t id = 1; id <= kBrokers; ++id) script(cluster_.broker(id));
    config_.client = cluster_.client_config();
    config_.topic = client::ScriptedCluster::kTopic;
    config_.timeout_ms = 120'000;
  }
  ~ServiceTest() override {
    shards_.run(0, [&]() -> Task<void> { co_await cluster_.stop(); });
  }

  // What a coordinator of transactions says, and a controller.
  void script(client::ScriptedBroker& broker) {
    broker.on<protocol::FindCoordinatorRequest>([this](const protocol::FindCoordinatorRequest& request) {
      protocol::FindCoordinatorResponse response;
      for (const auto& key : request.coordinator_keys) {
        auto& found = response.coordinators.emplace_back();
        found.key = key.str();
        found.error_code = number(find_coordinator_());
        found.node_id = 1;
        found.host = "host";
        found.port = client::ScriptedCluster::kPort + 1;
      }
      return std::optional(std::move(response));
    });
    broker.on<protocol::InitProducerIdRequest>([this](const protocol::InitProducerIdRequest& request) {
      protocol::InitProducerIdResponse response;
      response.error_code = number(init_producer_id_());
      if (response.error_code != 0) return std::optional(std::move(response));
      if (!request.transactional_id) {
        response.producer_id = ++idempotent_id_;
        return std::optional(std::move(response));
      }
      EXPECT_EQ(request.transactional_id->get(), "schema-registry-t");
      if (request.producer_id >= 0 && (request.producer_id != producer_id_ || request.producer_epoch != epoch_)) {
        response.error_code = number(protocol::ErrorCode::kProducerFenced);
        return std::optional(std::move(response));
      }
      if (++epoch_ == epochs_) {  // used up: a new id comes
        ++producer_id_;
        epoch_ = 0;
      }
      response.producer_id = producer_id_;
      response.producer_epoch = epoch_;
      return std::optional(std::move(response));
    });
    broker.on<protocol::DescribeProducersRequest>([this](const protocol::DescribeProducersRequest&) {
      protocol::DescribeProducersResponse response;
      auto& topic = response.topics.emplace_back();
      topic.name = client::ScriptedCluster::kTopic;
      auto& partition = topic.partitions.emplace_back();
      std::map<std::int64_t, std::int16_t> last;
      for (const auto& batch : cluster_.partitions[0].batches) last[batch.producer] = batch.producer_epoch;
      for (const auto& [id, epoch] : last) {
        auto& producer = partition.active_producers.emplace_back();
        producer.producer_id = id;
        producer.producer_epoch = epoch;
      }
      return std::optional(std::move(response));
    });
    broker.on<protocol::DescribeConfigsRequest>([](const protocol::DescribeConfigsRequest&) {
      protocol::DescribeConfigsResponse response;
      auto& config = response.results.emplace_back().configs.emplace_back();
      config.name = "cleanup.policy";
      config.value = Text("compact");
      return std::optional(std::move(response));
    });
  }

  // Registers schemas one after the other, some of them the same as another registry's.
  Task<void> register_some(Service* service, int who, runtime::Gate::Pass pass) {
    static_cast<void>(pass);
    constexpr int kSchemas = 12;
    for (int at = 0; at < kSchemas; ++at) {
      const std::string schema = R"({"type":"fixed","name":"F","size":)" +
                                 std::to_string(shards_.random().below(2) == 0 ? at : 100 * (who + 1) + at) + "}";
      if (forgets_coordinator_) {
        service->cluster().forget_coordinator(client::CoordinatorType::kTransaction, "schema-registry-t");
      }
      const auto answer = co_await service->change([&](const Catalog& catalog) {
        return register_schema(catalog, Subject::parse("s" + std::to_string(at % 3)),
                               Json::object().add("schema", schema), {}, {"NONE"});
      });
      EXPECT_TRUE(answer) << answer.error().message;
      if (answer) acknowledged_.emplace(parse_json(*answer)->integer_of("id", -1), schema);
      co_await runtime::sleep_for(std::chrono::milliseconds(shards_.random().below(20)));
    }
  }

  Task<void> disturb(runtime::Gate::Pass pass) {
    static_cast<void>(pass);
    while (!done_) {
      co_await runtime::sleep_for(std::chrono::milliseconds(20 + shards_.random().below(300)));
      cluster_.move(0, 1 + static_cast<std::int32_t>(shards_.random().below(kBrokers)));
    }
  }

  void expect_unique_ids();

  // The error message, or "ok".
  std::string register_one() {
    return shards_.run(0, [&]() -> Task<std::string> {
      client::Cluster client(shards_.at(0), config_.client);
      Service service(client, config_);
      EXPECT_TRUE(co_await service.open(true));
      const auto response = co_await service.change([](const Catalog& catalog) {
        return register_schema(catalog, Subject::parse("s"), Json::object().add("schema", R"("int")"), {}, {"NONE"});
      });
      co_await service.close();
      co_await client.close();
      co_return response ? "ok" : response.error().message;
    });
  }

  runtime::MemoryShards shards_;
  runtime::MemoryShards::Scope scope_;
  client::ScriptedCluster cluster_;
  RegistryConfig config_;
  std::function<ErrorCode()> find_coordinator_ = [] { return ErrorCode::kNone; };
  std::function<ErrorCode()> init_producer_id_ = [] { return ErrorCode::kNone; };
  bool forgets_coordinator_ = false;
  std::int64_t idempotent_id_ = 1'000'000;
  std::int64_t producer_id_ = 1;
  std::int16_t epoch_ = -1;
  std::int16_t epochs_ = 5;
  std::set<std::pair<std::int64_t, std::string>> acknowledged_;
  bool done_ = false;
};

void ServiceTest::expect_unique_ids() {
  cluster_.lose_answer = [this] { return shards_.random().below(10) == 0; };
  shards_.run(0, [&]() -> Task<void> {
    std::array<std::unique_ptr<client::Cluster>, 3> clients;
    std::array<std::unique_ptr<Service>, 3> services;
    for (std::size_t at = 0; at < services.size(); ++at) {
      clients[at] = std::make_unique<client::Cluster>(shards_.at(0), config_.client);
      services[at] = std::make_unique<Service>(*clients[at], config_);
      const auto opened = co_await services[at]->open(true);
      EXPECT_TRUE(opened) << opened.error().message;
    }
    runtime::Gate working;
    runtime::Gate disturbing;
    runtime::spawn(disturb(disturbing.enter()));
    for (std::size_t at = 0; at < services.size(); ++at) {
      runtime::spawn(register_some(services[at].get(), static_cast<int>(at), working.enter()));
    }
    co_await working.wait_empty();
    done_ = true;
    co_await disturbing.wait_empty();

    // One schema an id, one id a schema; and every registry knows them all.
    std::set<std::int64_t> ids;
    std::set<std::string> schemas;
    for (const auto& [id, schema] : acknowledged_) {
      EXPECT_TRUE(ids.insert(id).second) << "id " << id << " twice";
      EXPECT_TRUE(schemas.insert(schema).second) << schema << " has two ids";
    }
    for (std::size_t at = 0; at < services.size(); ++at) {
      for (const auto& [id, schema] : acknowledged_) {
        const auto found = co_await services[at]->ask(
            [&, wanted = id](const Catalog& catalog) -> Checked<std::string> {
              const auto versions = catalog.with_id(Subject(), static_cast<std::int32_t>(wanted));
              if (versions.empty()) return refuse(kSchemaNotFound, "missing");
              return versions.front()->content.text;
            },
            true);
        EXPECT_EQ(found ? *found : found.error().message, schema);
      }
      co_await services[at]->close();
      co_await clients[at]->close();
    }
  });
}

TEST_P(ServiceTest, GivesNoIdToTwoSchemas) { expect_unique_ids(); }

TEST_P(ServiceTest, GivesNoIdToTwoSchemasWithoutACoordinator) {
  find_coordinator_ = [] { return ErrorCode::kCoordinatorNotAvailable; };
  expect_unique_ids();
}

TEST_P(ServiceTest, GivesNoIdToTwoSchemasWhileTheCoordinatorComesAndGoes) {
  find_coordinator_ = [this] {
    return shards_.random().below(3) == 0 ? ErrorCode::kNone : ErrorCode::kCoordinatorNotAvailable;
  };
  forgets_coordinator_ = true;
  expect_unique_ids();
}

TEST_P(ServiceTest, NamesADeniedTransactionalId) {
  for (auto* request : {&init_producer_id_, &find_coordinator_}) {
    *request = [] { return ErrorCode::kTransactionalIdAuthorizationFailed; };
    EXPECT_TRUE(register_one().ends_with("needs the Write ACL on the transactional id schema-registry-t"));
  }
}

TEST_P(ServiceTest, AShortTimeoutDoesNotIncludeTheWaitForAProducerId) {
  config_.timeout_ms = 500;
  const auto loaded = shards_.at(0).clock().now() + std::chrono::seconds(3);
  init_producer_id_ = [&] {
    return shards_.at(0).clock().now() < loaded ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
  };
  EXPECT_EQ(register_one(), "ok");
}

INSTANTIATE_TEST_SUITE_P(Seeds, ServiceTest, testing::Range<std::uint64_t>(1, 13));

}  // namespace
}  // namespace dohle::registry
