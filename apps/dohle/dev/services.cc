// The registry, Connect, the REST proxy and the console of `dohle dev`, and how they are connected.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <connect/worker.h>
#include <console/config.h>
#include <fmt/format.h>
#include <runtime/start_all.h>

#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/dev/launcher.h"
#include "dohle/dev/node_settings.h"
#include "dohle/dev/sample_shop.h"
#include "dohle/service_process.h"

namespace dohle::app {
namespace {

PropertyMap dev_registry_settings(const DevPlatform& platform) {
  return {{"kafkastore.bootstrap.servers", platform.bootstrap_servers},
          {"kafkastore.topic.replication.factor", std::to_string(dev_replicas(platform.plan.cluster.nodes))}};
}

PropertyMap dev_rest_settings(const DevPlatform& platform) {
  return {{"bootstrap.servers", platform.bootstrap_servers}, {"schema.registry.url", platform.plan.registry.url}};
}

PropertyMap dev_console_settings(const DevPlatform& platform) {
  const DevPlan& plan = platform.plan;
  PropertyMap out{{"bootstrap.servers", platform.bootstrap_servers}};
  if (plan.options.connect) out["connect.url"] = plan.connect.url;
  if (plan.options.registry) out["schema.registry.url"] = plan.registry.url;
  for (const auto& [id, url] : platform.metrics_urls) out[fmt::format("metrics.url.{}", id)] = url;
  return out;
}

PropertyMap dev_worker_settings(const DevPlatform& platform, bool is_distributed) {
  const DevPlan& plan = platform.plan;
  PropertyMap out{{"bootstrap.servers", platform.bootstrap_servers},
                  {"key.converter", "org.apache.kafka.connect.json.JsonConverter"},
                  {"value.converter", "org.apache.kafka.connect.json.JsonConverter"}};
  if (plan.options.registry) out["default.schema.registry.url"] = plan.registry.url;
  if (!is_distributed) {
    out["offset.storage.file.filename"] = runtime::join_path(plan.directory, "connect.offsets");
    return out;
  }
  // These names differ from those of config/connect-distributed.properties, whose worker may run beside this one.
  out.insert({{"group.id", "dev-connect"}, {"offset.storage.partitions", "1"}, {"status.storage.partitions", "1"}});
  for (const std::string store : {"config", "offset", "status"}) {
    out[store + ".storage.topic"] = "_dev-connect-" + store;
    out[store + ".storage.replication.factor"] = std::to_string(dev_replicas(plan.cluster.nodes));
    out[store + ".storage.segment.bytes"] = "1048576";
  }
  return out;
}

// Connectors need the registry, so it is ready before their tasks start, and stops last.
class ServiceGroup {
 public:
  ServiceGroup(const DevPlatform& platform, runtime::StopSource& stopped)
      : platform_(platform), plan_(platform.plan), stopped_(stopped) {}

  runtime::Task<int> run() {
    const DevOptions& options = plan_.options;
    std::vector<runtime::Task<int>> registry;
    std::vector<runtime::Task<int>> others;
    if (options.registry) registry.push_back(stop_all_after(run_registry()));
    if (options.connect) others.push_back(stop_all_after(run_connect()));
    if (options.rest) others.push_back(stop_all_after(run_rest_proxy()));
    if (options.console) others.push_back(stop_all_after(run_console()));
    starting_ = registry.size() + others.size();
    auto registry_end = runtime::start_all(std::move(registry));
    auto others_end = runtime::start_all(std::move(others));

    co_await stopped_.wait();
    may_start_tasks_.set();
    int exit_code = 0;
    for (const auto results = co_await others_end; const int code : results) exit_code = std::max(exit_code, code);
    registry_stopped_.stop();
    for (const auto results = co_await registry_end; const int code : results) exit_code = std::max(exit_code, code);
    co_return exit_code;
  }

 private:
  runtime::Task<int> stop_all_after(runtime::Task<int> service) {
    const int exit_code = co_await std::move(service);
    stopped_.stop();
    co_return exit_code;
  }

  void set_ready(std::string_view name, const std::string& url) {
    if (stopped_.stopped()) return;
    platform_.print(fmt::format("{}: {}", name, url));
    if (--starting_ == 0) platform_.print_ready();
  }

  static PropertyMap with_overrides(PropertyMap settings, const DevService& service) {
    for (const auto& [key, value] : service.overrides) settings[key] = value;
    return settings;
  }

  runtime::Task<int> run_registry() {
    ServiceOptions options{with_overrides(dev_registry_settings(platform_), plan_.registry)};
    options.on_ready = [this](std::uint16_t) {
      set_ready("Schema Registry", plan_.registry.url);
      may_start_tasks_.set();
    };
    return serve_schema_registry(platform_.shards, std::move(options), registry_stopped_);
  }

  runtime::Task<int> run_rest_proxy() {
    ServiceOptions options{with_overrides(dev_rest_settings(platform_), plan_.rest)};
    options.on_ready = [this](std::uint16_t) { set_ready("REST proxy", plan_.rest.url); };
    return serve_rest_proxy(platform_.shards, std::move(options), stopped_);
  }

  runtime::Task<int> run_console() {
    ServiceOptions options{with_overrides(dev_console_settings(platform_), plan_.console)};
    options.on_ready = [this](std::uint16_t) { set_ready("Console", plan_.console.url); };
    if (const auto known = console::check_setting_names(options.settings); !known)
      co_return report_failure(known.error());
    co_return co_await serve_console(platform_.shards, std::move(options), stopped_);
  }

  runtime::Task<int> run_connect() {
    const bool is_distributed = !plan_.is_temporary;  // a standalone worker does not store its connectors
    auto worker = read_worker(dev_worker_settings(platform_, is_distributed), is_distributed);
    if (!worker) co_return report_failure(worker.error());
    worker->settings["listeners"] = plan_.connect.overrides.at("listeners");
    worker->before_tasks = [this](runtime::Shard&) { return prepare_tasks(); };
    worker->on_ready = [this](const std::vector<std::uint16_t>&) { set_ready("Connect", plan_.connect.url); };
    if (plan_.options.sample) {
      worker->connectors = sample_connectors(plan_);
      worker->beside_tasks = [this](runtime::Shard&, runtime::StopSource& stop) { return run_sample(platform_, stop); };
    } else {
      for (const auto& [name, settings] : sample_connectors(plan_)) worker->removed_connectors.push_back(name);
    }
    co_return co_await connect::serve_worker(platform_.shards, std::move(*worker), stopped_);
  }

  runtime::Task<Result<>> prepare_tasks() {
    if (plan_.options.registry) co_await may_start_tasks_.wait();
    if (!plan_.options.sample) co_return Result<>{};
    DOHLE_CO_TRY(co_await create_sample_topics(platform_));
    platform_.print("Sample: orders flow through the topic sample-orders into " + sample_file(plan_));
    co_return Result<>{};
  }

  const DevPlatform& platform_;
  const DevPlan& plan_;
  runtime::StopSource& stopped_;
  runtime::StopSource registry_stopped_;
  runtime::Event may_start_tasks_;
  std::size_t starting_ = 0;
};

runtime::Task<int> run_dev_services(const DevPlatform& platform, runtime::StopSource& stopped) {
  ServiceGroup group(platform, stopped);
  co_return co_await group.run();
}

}  // namespace

int run_dev(const Arguments& arguments) { return launch_dev(arguments, run_dev_services); }

}  // namespace dohle::app
