// An instance of a Streams application with exactly_once_v2. It names each copy by a count that it keeps in a store.
// In a partition without gaps the count is the record's offset, so state that is ahead of or behind the committed
// offsets shows as a missing or repeated copy.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "client_program.h"
#include "runtime/stream_thread.h"

namespace dohle::scenarios {
namespace {

namespace streams = v1::streams;

class NumberingProcessor final : public streams::Processor<std::string, std::string, std::string, std::string> {
  using Counts = streams::KeyValueStore<std::string, std::int64_t>;

  void init() override { counts_ = context().get_state_store<Counts>("counts"); }
  void process(const streams::Record<std::string, std::string>& /*record*/) override {
    const std::int64_t count = counts_.get("records").value_or(0);
    counts_.put("records", count + 1);
    forward(std::nullopt, fmt::format("copy.{}.{}:", context().task_id().partition, count));
  }

  Counts counts_;
};

// Stands in for RocksDB: one store, whose checkpoints are a file of the simulated machine.
class CheckpointedState final : public streams::detail::LocalState {
 public:
  CheckpointedState(streams::detail::MemoryBudget& budget, runtime::FileSystem& files, const std::string& path)
      : rows_(streams::detail::make_memory_store(budget)), files_(files), file_(path + "/checkpoint") {
    DOHLE_CHECK(files_.create_directories(path));
    const auto stored = runtime::read_file(files_, file_);
    if (!stored) return;
    offset_ = std::stoll(*stored);
    committed_ = stored->substr(stored->find(' ') + 1);
    if (!committed_.empty()) rows_->put("records", committed_);
  }

  v1::Result<streams::detail::ByteStore*> open(const streams::detail::StoreDefinition& /*store*/) override {
    return rows_.get();
  }
  [[nodiscard]] std::optional<std::int64_t> committed_offset(const std::string& /*store*/) const override {
    return offset_;
  }
  v1::Result<> commit(const std::map<std::string, std::int64_t>& next_offsets) override {
    offset_ = next_offsets.at("counts");
    (void)rows_->get("records", committed_);
    return {};
  }
  v1::Result<> checkpoint() override {
    if (offset_) DOHLE_CHECK(runtime::write_file_atomically(files_, file_, fmt::format("{} {}", *offset_, committed_)));
    return {};
  }
  [[nodiscard]] bool wants_commit() const override { return false; }
  [[nodiscard]] bool is_corrupt() const override { return false; }

 private:
  std::unique_ptr<streams::detail::ByteStore> rows_;
  runtime::FileSystem& files_;
  std::string file_;
  std::optional<std::int64_t> offset_;
  std::string committed_;
};

class StreamsClient final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  // Instance after instance on the same state directory.
  runtime::Task<void> body(client::Cluster& cluster) override {
    const std::string from = arguments().text("from", "");
    const std::string to = arguments().text("to", "");
    const v1::Settings settings = make_settings();
    note("copies", sim::Json().field("g", settings.at("application.id")).field("from", from).field("to", to));
    streams::Topology topology;
    const auto source = topology.add_source<std::string, std::string>("source", {from});
    const auto copies =
        topology.add_processor("number", [] { return std::make_unique<NumberingProcessor>(); }, {source});
    topology.add_state_store(
        streams::StoreBuilder::key_value<std::string, std::int64_t>("counts", {.caching = random().below(2) == 0}),
        {"number"});
    topology.add_sink("sink", to, copies);
    while (!finishing()) co_await run_instance(cluster.shard(), topology, settings);
  }

  runtime::Task<void> run_instance(runtime::Shard& shard, const streams::Topology& topology,
                                   const v1::Settings& settings) {
    const auto make_opener = [&shard](streams::detail::MemoryBudget& budget) -> streams::detail::StateOpener {
      return [&](const std::string& path, const std::string& /*fingerprint*/) {
        return std::make_unique<CheckpointedState>(budget, shard.files(), path);
      };
    };
    streams::detail::Instance instance(*streams::detail::plan_topology(topology, settings),
                                       *streams::detail::StreamsConfig::parse(settings), {}, shard.files(),
                                       make_opener);
    instance.close_timeout_ms = 5000;
    DOHLE_CHECK(instance.directory.lock(random()) && instance.start());
    streams::detail::StreamThread thread(shard, shard, instance, 0);
    runtime::Gate running;
    runtime::spawn(run_thread(thread, running.enter()));
    double commits = 0;
    for (auto ticks = 20 + random().below(100); ticks > 0 && co_await pause(0.25); --ticks) {
      const double now = instance.metrics()["commit-total"];
      if (std::exchange(commits, now) != now) note_answer("streamed", {});
    }
    instance.is_closing = true;
    co_await running.wait_empty();
  }

  static runtime::Task<void> run_thread(streams::detail::StreamThread& thread, runtime::Gate::Pass pass) {
    const runtime::Gate::Pass held = std::move(pass);
    co_await thread.run();
  }

  v1::Settings make_settings() {
    std::string servers;
    for (const auto& server : client_config().bootstrap_servers)
      servers += fmt::format("{}:{},", server.host, server.port);
    return {{"application.id", arguments().text("group", "streams")},
            {"bootstrap.servers", servers},
            {"client.id", name()},
            {"state.dir", "/state"},
            {"processing.guarantee", "exactly_once_v2"},
            {"commit.interval.ms", "200"},
            {"state.checkpoint.interval.ms", "2000"},
            {"request.timeout.ms", "4000"},
            {"default.api.timeout.ms", "10000"},
            {"socket.connection.setup.timeout.ms", "2000"},
            {"max.block.ms", "8000"}};
  }
};

}  // namespace

std::unique_ptr<ClientProgram> make_streams_client(ClientSurroundings surroundings) {
  return std::make_unique<StreamsClient>(std::move(surroundings));
}

}  // namespace dohle::scenarios
