// Runs a drawn topology as two applications on the same input. One has a single instance and is left alone; the
// instances of the other are disturbed. C24 compares their results.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <client/consumer.h>
#include <client/producer.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/create_topics_request.h>

#include "client_program.h"
#include "core/topology_plan.h"
#include "streams_instance.h"
#include "streams_workload.h"

namespace dohle::scenarios {
namespace {

using EndOffsets = std::map<TopicPartition, std::int64_t>;

runtime::Duration from_seconds(double seconds) { return runtime::Duration(static_cast<std::int64_t>(seconds * 1e9)); }

std::string printable_json(const std::optional<Bytes>& bytes) {
  if (!bytes) return "null";
  std::string text;
  for (const std::uint8_t byte : *bytes) {
    text += byte >= ' ' && byte < 127 ? std::string(1, static_cast<char>(byte)) : fmt::format("%{:02x}", byte);
  }
  return sim::json_text(text);
}

class StreamsComparison final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  struct Application {
    std::string id;  // also the prefix of its output topics; of equal length, since buffers count topic names
    std::vector<std::string> sources;
    std::vector<std::string> inputs;  // with the repartition topics
    std::vector<std::string> outputs;
    std::vector<std::unique_ptr<StreamsInstance>> instances;
  };

  runtime::Task<void> body(client::Cluster& cluster) override {
    admin_.emplace(cluster);
    workload_ = draw_streams_workload(arguments().choose(random(), "kind", "exact"), random(), wall_ms());
    note("streams_case", sim::Json().field("text", workload_->description).field("compare", workload_->comparison));
    applications_.push_back(make_application("reference", 1));
    applications_.push_back(make_application("disturbed", arguments().draw_int(random(), "instances", "2..3")));
    co_await create_topics(applications_[0].sources);
    for (const Application& application : applications_) co_await create_topics(application.outputs);
    client::Producer producer(cluster, {});
    co_await send(producer, workload_->backlog());
    runtime::Gate disturbing;
    for (const Application& application : applications_) {
      for (const auto& instance : application.instances) instance->start();
    }
    for (const auto& instance : applications_[1].instances) runtime::spawn(disturb(*instance, disturbing.enter()));
    co_await feed(producer);
    co_await disturbing.wait_empty();
    co_await await_processing();
    co_await runtime::sleep_for(from_seconds(workload_->settle_seconds));
    co_await await_processing();
    for (const Application& application : applications_) co_await note_results(cluster, application);
    sim::Json counts;
    for (const auto& [key, count] : workload_->counts) counts.field(key, count);
    note("streams_expected", sim::Json().raw("counts", counts.object()));
    for (const Application& application : applications_) {
      for (const auto& instance : application.instances) co_await instance->stop();
    }
  }

  [[nodiscard]] std::int64_t wall_ms() { return machine().clock().wall_ms(); }

  Application make_application(const std::string& id, std::int64_t instances) {
    v1::Settings settings = workload_->settings;
    const runtime::Endpoint broker = client_config().bootstrap_servers.front();
    settings.insert({{"application.id", id},
                     {"bootstrap.servers", fmt::format("{}:{}", broker.host, broker.port)},
                     {"state.dir", "/state"},
                     {"state.checkpoint.interval.ms", "2000"},
                     {"repartition.purge.interval.ms", "5000"},
                     {"poll.ms", "500"},
                     {"fetch.max.wait.ms", "500"},
                     {"max.poll.interval.ms", "7000"},
                     {"transaction.timeout.ms", "3000"},
                     {"request.timeout.ms", "4000"},
                     {"socket.connection.setup.timeout.ms", "2000"}});
    if (arguments().text("protocol", "streams") == "classic") {
      settings.insert({{"group.protocol", "classic"},
                       {"session.timeout.ms", "3000"},
                       {"heartbeat.interval.ms", "500"},
                       {"num.standby.replicas", std::to_string(random().below(2))}});
    }
    const v1::streams::Topology topology = workload_->topology(id + "-");
    const auto plan = *v1::streams::detail::plan_topology(topology, settings);
    Application application{.id = id, .sources = {}, .inputs = {}, .outputs = {}, .instances = {}};
    for (const auto& part : plan->subtopologies) {
      application.sources.insert(application.sources.end(), part.source_topics.begin(), part.source_topics.end());
      application.outputs.insert(application.outputs.end(), part.sink_topics.begin(), part.sink_topics.end());
      for (const auto& topic : part.repartition_source_topics) application.inputs.push_back(topic.name);
    }
    application.inputs.insert(application.inputs.end(), application.sources.begin(), application.sources.end());
    for (std::int64_t i = 1; i <= instances; ++i) {
      const std::string address = fmt::format("10.2.{}.{}", applications_.size(), i);
      application.instances.push_back(
          std::make_unique<StreamsInstance>(machine().world(), address, topology, settings));
    }
    return application;
  }

  runtime::Task<void> create_topics(const std::vector<std::string>& names) {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 3000;
    for (const std::string& name : names) {
      request.topics.push_back({.name = name, .num_partitions = workload_->partitions, .replication_factor = -1});
    }
    DOHLE_CHECK((co_await admin_->call(std::move(request))).has_value());
  }

  runtime::Task<void> feed(client::Producer& producer) {
    constexpr std::int64_t kMinRecords = 200;
    while (!finishing() || answers() < kMinRecords) {
      std::vector<StreamsInput> records = workload_->next_input(wall_ms());
      // Once it is finishing, pause() lets no time pass, and the next burst would never be due.
      if (records.empty() && finishing()) co_await runtime::sleep_for(std::chrono::milliseconds(300));
      co_await send(producer, std::move(records));
      if (workload_->is_lock_step) {
        co_await await_processing();
      } else {
        (void)co_await pause(random().below(25) == 0 ? arguments().draw(random(), "gap", "2..8") : 0.3);
      }
    }
    co_await send(producer, workload_->last_input(wall_ms()));
    co_await producer.close();
  }

  runtime::Task<void> send(client::Producer& producer, std::vector<StreamsInput> records) {
    const auto view = [](const std::optional<std::string>& text) {
      return text ? std::optional(as_bytes(*text)) : std::nullopt;
    };
    for (const StreamsInput& record : records) {
      const auto taken = co_await producer.send(
          {record.topic, record.partition, record.timestamp_ms, view(record.key), view(record.value), {}},
          [this](const auto& stored) {
            DOHLE_CHECK(stored.has_value());
            note_answer("fed", sim::Json().field("o", stored->offset));
          });
      DOHLE_CHECK(taken.has_value());
    }
    co_await producer.flush();
  }

  // Each disturbance ends before the instance's next one, but those of several instances overlap.
  runtime::Task<void> disturb(StreamsInstance& instance, runtime::Gate::Pass /*pass*/) {
    while (co_await pause(arguments().draw(random(), "every", "2..9"))) {
      const std::string kind =
          arguments().choose(random(), "by", "restart|kill|new_disk|freeze|freeze|slow|pause|cut|late|full_disk");
      const runtime::Duration duration = from_seconds(arguments().draw(random(), "for", "0.1..9"));
      note("fault", sim::Json().field("k", "streams_" + kind).field("of", instance.thread_address()));
      co_await begin(kind, instance, duration);
      co_await runtime::sleep_for(duration);
      machine().world().fabric().set_reach(instance.thread_address(), runtime::Reach::kOpen);
      instance.set_disk_full(false);
      if (kind == "full_disk") co_await instance.stop();  // it may be stopping after the error
      instance.start();
      instance.set_paused(false);
    }
  }

  runtime::Task<void> begin(const std::string& kind, StreamsInstance& instance, runtime::Duration duration) {
    runtime::MemoryFabric& fabric = machine().world().fabric();
    const std::string broker = client_config().bootstrap_servers.front().host;
    if (kind == "restart") co_await instance.stop();
    if (kind == "kill" || kind == "new_disk") instance.kill();
    if (kind == "new_disk") instance.lose_disk();
    if (kind == "freeze") instance.freeze(duration);
    if (kind == "slow") instance.block_thread(duration);
    if (kind == "pause") instance.set_paused(true);
    if (kind == "full_disk") instance.set_disk_full(true);
    if (kind == "cut") {  // commits fail, while the heartbeats continue
      fabric.set_reach(instance.thread_address(), runtime::Reach::kRefused);
      fabric.reset_machine(instance.thread_address());
    }
    if (kind == "late") {  // what it writes arrives after its session may have expired
      fabric.cut_link(instance.thread_address(), broker, duration);
      fabric.cut_link(instance.heartbeat_address(), broker, duration);
    }
  }

  // High watermarks. Empty while a topic is missing.
  runtime::Task<EndOffsets> ends_of(const std::vector<std::string>& topics) {
    EndOffsets ends;
    for (const std::string& topic : topics) {
      for (std::int32_t index = 0; index < workload_->partitions; ++index)
        ends[{topic, index}] = client::kLatestTimestamp;
    }
    const auto listed = co_await admin_->list_offsets(ends);
    for (const auto& [partition, end] : listed) {
      if (!end) co_return EndOffsets();
      ends[partition] = end->offset;
    }
    co_return ends;
  }

  // All input is committed, and doing so has written no more.
  runtime::Task<bool> is_processed(const Application& application) {
    const EndOffsets ends = co_await ends_of(application.inputs);
    const auto committed = co_await admin_->list_group_offsets(application.id, std::nullopt);
    if (ends.empty() || !committed) co_return false;
    for (const auto& [partition, end] : ends) {
      const auto found = committed->find(partition);
      if (found == committed->end() || !found->second || found->second->offset < end) co_return false;
    }
    co_return ends == co_await ends_of(application.inputs);
  }

  runtime::Task<void> await_processing() {
    for (const Application& application : applications_) {
      while (!co_await is_processed(application)) co_await runtime::sleep_for(std::chrono::milliseconds(150));
    }
  }

  runtime::Task<void> note_results(client::Cluster& cluster, const Application& application) {
    client::ConsumerConfig config;
    config.isolation_level = client::IsolationLevel::kReadCommitted;
    config.fetch_max_wait_ms = 10;
    client::Consumer consumer(cluster, config);
    std::vector<std::string> rows;
    const EndOffsets ends = co_await ends_of(application.outputs);
    for (const auto& [partition, end] : ends) {
      consumer.assign({partition});
      consumer.seek(partition, 0);
      while (consumer.positions().at(partition).offset < end) {
        const auto records = co_await consumer.poll(50);
        DOHLE_CHECK(records.has_value());
        for (const client::ConsumerRecord& record : *records) {
          rows.push_back(fmt::format("[{},{},{},{}]", sim::json_text(record.topic.substr(application.id.size() + 1)),
                                     printable_json(record.key), printable_json(record.value), record.timestamp_ms));
        }
      }
    }
    co_await consumer.close();
    note("streams_results",
         sim::Json().field("of", application.id).raw("r", fmt::format("[{}]", fmt::join(rows, ","))));
  }

  std::optional<client::Admin> admin_;
  std::unique_ptr<StreamsWorkload> workload_;
  std::vector<Application> applications_;
};

}  // namespace

std::unique_ptr<ClientProgram> make_streams_comparison(ClientSurroundings surroundings) {
  return std::make_unique<StreamsComparison>(std::move(surroundings));
}

}  // namespace dohle::scenarios
