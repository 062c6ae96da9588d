#include "dohle/server_process.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <client/audit_topic.h>
#include <runtime/expiry_warnings.h>
#include <runtime/live/allocator.h>
#include <runtime/live/descriptor_reserve.h>
#include <runtime/live/host_addresses.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/private_files.h>
#include <runtime/live/readable.h>
#include <runtime/live/standard_input.h>
#include <runtime/live/system.h>
#include <runtime/start_all.h>
#include <runtime/turn.h>
#include <security/jaas.h>
#include <storage/log_manager.h>

#include "cli/config_providers.h"
#include "dohle/environment.h"

namespace dohle::app {
namespace {

security::RecordValidatorFactory record_validator_factory = nullptr;

std::size_t shard_count(const broker::config::ServerConfig& config) {
  const auto wanted = static_cast<std::size_t>(config.values().get_int("shards"));
  // Under full load, a request for many partitions costs more with every shard.
  constexpr std::size_t kMaxDefaultShards = 8;
  return wanted > 0 ? wanted : std::clamp<std::size_t>(runtime::processors() / 2, 1, kMaxDefaultShards);
}

// Of the files that this process may have open nearly half are for logs, a few more for the threads that load them at a
// start, and the rest for connections.
std::size_t open_segments(std::size_t shards) {
  constexpr std::size_t kFewest = 64;
  constexpr std::size_t kMost = 16384;  // an open file takes memory, also the system's
  return std::clamp(runtime::process_usage().max_files * 9 / 20 / shards, kFewest, kMost);
}

// A log directory that is not formatted is left alone, because its path may be a mistake.
void make_directories_private(const broker::config::ServerConfig& config) {
  const auto files = runtime::make_system_files();
  std::vector<std::string> directories = config.log_dirs();
  directories.push_back(config.metadata_log_dir());
  for (const std::string& directory : directories) {
    if (files->exists(runtime::join_path(directory, "meta.properties"))) runtime::deny_other_users(directory);
  }
  // Tiered storage in a directory, in either notation.
  constexpr std::string_view kFileScheme = "file://";
  const PropertyMap& settings = config.originals();
  const std::string_view url = setting_text(settings, "remote.log.storage.url");
  const std::string_view root =
      url.starts_with(kFileScheme) ? url.substr(kFileScheme.size()) : setting_text(settings, "rsm.config.storage.root");
  if (!root.empty()) runtime::deny_other_users(std::string(root));
}

// What ends the process: a signal, or a failure that it cannot outlive. On shard 0.
class Ending {
 public:
  // A signal. A start is given up first, which takes no longer than this.
  static constexpr auto kLongestGivingUp = std::chrono::seconds(5);
  void ask(runtime::Executor& executor) {
    if (recovering) leave_at_once();
    if (!serving) executor.start_timer(kLongestGivingUp, leave_at_once);
    asked.stop();
    with(0);
  }
  void with(int code) {
    exit_code = exit_code.value_or(code);
    ended.set();
  }
  static void tell_given_up() { log::info("broker", "The node was stopped during startup."); }
  // Of a start that has nothing to stop cleanly: the logs are read again by the next one.
  [[noreturn]] static void leave_at_once() {
    tell_given_up();
    std::_Exit(0);
  }

  runtime::StopSource asked;
  std::optional<int> exit_code;
  runtime::Event ended;  // set together with `exit_code`
  bool serving = false;
  bool recovering = false;
};

// A bar on the terminal while logs are loaded, gone when they are. The cursor waits at its beginning, so that a line of
// the log replaces it.
std::function<void(const storage::LoadProgress&)> progress_on_terminal() {
  if (!runtime::error_terminal_columns()) return {};
  return [](const storage::LoadProgress& progress) {
    const std::size_t columns = runtime::error_terminal_columns().value_or(0);
    const std::string bar = progress.finished || columns == 0 ? "" : storage::progress_bar(progress, columns - 1);
    std::fprintf(stderr, "\033[K%s\r", bar.c_str());
    std::fflush(stderr);
  };
}

// Logs that are read again after an unclean stop may keep this shard from its signals for long.
void note_recovery(Ending& ending, const storage::LoadProgress& progress) {
  ending.recovering = progress.bytes_to_recover > 0 && !progress.finished;
  if (ending.recovering && runtime::is_asked_to_end()) Ending::leave_at_once();
}

// By default the memory of a large request would return to the system before the next one needs it.
constexpr std::chrono::seconds kRetainFreeMemory{1};

// Freed memory counts against the limit like any other until the system has it back. `log_file` may be null.
void look_after(runtime::Executor& executor, std::uint64_t limit_bytes, runtime::OutputFile* log_file) {
  constexpr auto kPeriod = std::chrono::milliseconds(500);
  executor.start_timer(kPeriod, [&executor, limit_bytes, log_file] {
    const bool is_near_limit = runtime::process_memory().resident_bytes > limit_bytes / 8 * 5;
    // The delay applies to all shards, whereas return_free_memory() reaches only this one and the shared cache.
    runtime::retain_free_memory(is_near_limit ? std::chrono::seconds(0) : kRetainFreeMemory);
    if (is_near_limit) runtime::return_free_memory();
    if (log_file != nullptr) log_file->look_after();
    look_after(executor, limit_bytes, log_file);
  });
}

runtime::Task<void> run_beside(runtime::Task<int> program, Ending* ending, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  if (const int exit_code = co_await std::move(program); exit_code != 0) ending->with(exit_code);
}

// A start gets `grace` to finish, because an abandoned one may exit without removing its temporary directory.
void stop_at_end_of_input(runtime::Executor& executor, Ending* ending, std::chrono::milliseconds grace) {
  static constexpr std::chrono::milliseconds kPeriod{100};
  executor.start_timer(kPeriod, [&executor, ending, grace] {
    constexpr int kStandardInput = 0;
    std::array<std::uint8_t, 16384> discarded{};
    const bool may_stop = ending->serving || grace.count() <= 0;
    if (may_stop && runtime::wait_until_readable(kStandardInput, {}) &&
        runtime::read_standard_input(discarded).value_or(0) == 0) {
      ending->ask(executor);
    } else {
      stop_at_end_of_input(executor, ending, grace - kPeriod);
    }
  });
}

broker::NodeOptions node_options(runtime::LiveShards& shards, const ServerProcess& process, std::uint64_t memory_bytes,
                                 Ending* ending) {
  broker::NodeOptions options;
  options.advertise_peer_address = process.advertise_peer_address;
  options.memory_bytes = memory_bytes / process.nodes.size();
  options.jvm_options = security::process_jvm_options();
  options.resolve_variables = [](PropertyMap settings) { return resolve_variables(std::move(settings)); };
  options.open_audit_topic = client::open_audit_topic;
  options.make_record_validator = record_validator_factory;
  options.process_usage = runtime::process_usage;
  options.kernel_counters = [&shards] { return shards.kernel_counters(); };
  options.shard_threads = [&shards] { return shards.threads_in_use(); };
  options.shard_traffic = [&shards] {
    const runtime::LiveCounters counters = shards.counters();
    return runtime::ShardTraffic{.messages = counters.crossings, .wakeups = counters.wakes};
  };
  options.version = DOHLE_VERSION;
  options.open_segments_per_shard = open_segments(shards.size() * process.nodes.size());
  options.is_short_of_descriptors = runtime::is_short_of_descriptors;
  options.on_bound = report_bound;
  options.working_directory = runtime::real_path(".").value_or("");
  options.look_up_host = runtime::addresses_of_host;
  options.unwanted = &ending->asked;
  options.on_load_progress = [ending, show = progress_on_terminal()](const storage::LoadProgress& progress) {
    note_recovery(*ending, progress);
    if (show) show(progress);
    return static_cast<bool>(show);
  };
  options.fatal = [ending](const std::string& why) {
    std::fprintf(stderr, "dohle: %s\n", why.c_str());
    // A start may wait for what will not come any more, and has nothing to stop cleanly.
    if (!ending->serving) std::_Exit(kExitDirectoryFailed);
    ending->with(kExitDirectoryFailed);
  };
  return options;
}

// Null if the node does not start. The others may be waiting for it, so their starts are then given up too.
runtime::Task<std::unique_ptr<broker::Node>> start_node(runtime::Shards& shards, broker::config::ServerConfig config,
                                                        broker::NodeOptions options, Ending* ending) {
  auto node = co_await broker::Node::start(shards, std::move(config), std::move(options));
  if (node) co_return std::move(*node);
  if (ending->asked.stopped()) {
    Ending::tell_given_up();
  } else {
    ending->with(report_failure(node.error()));
    ending->asked.stop();
  }
  co_return nullptr;
}

runtime::Task<int> serve(runtime::LiveShards& shards, ServerProcess process, Ending* ending) {
  const auto limit = process.nodes.front().values().get_long("memory.limit");
  const std::uint64_t memory_bytes = limit > 0 ? static_cast<std::uint64_t>(limit) : runtime::memory_bytes();
  runtime::retain_free_memory(kRetainFreeMemory);
  look_after(shards.at(0).executor(), memory_bytes, process.log_file.get());
  runtime::start_expiry_warnings(shards.at(0));
  runtime::reserve_descriptors();
  const broker::NodeOptions options = node_options(shards, process, memory_bytes, ending);
  const auto start = [&](auto& config) { return start_node(shards, std::move(config), options, ending); };
  if (process.stops_at_end_of_input) stop_at_end_of_input(shards.at(0).executor(), ending, std::chrono::seconds(10));
  const auto nodes = co_await runtime::start_all(to_vector(process.nodes, start));
  if (std::ranges::all_of(nodes, [](const auto& node) { return node != nullptr; })) {
    ending->serving = true;
    for (std::size_t id = 0; id < shards.size(); ++id) {
      shards.at(id).executor().post([id] { runtime::log_long_turns(id); });
    }
    if (process.on_ready) process.on_ready();
    report_ready();
    runtime::StopSource end_beside;
    runtime::Gate beside;
    if (process.beside) runtime::spawn(run_beside(process.beside(shards, nodes, end_beside), ending, beside.enter()));
    co_await ending->ended.wait();
    end_beside.stop();
    co_await beside.wait_empty();
  }
  // The controller would warn about each partition that loses its last leader.
  if (nodes.size() > 1) log::set_level("metadata", log::Level::kError);
  for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
    if (*node) co_await (*node)->stop();
  }
  co_return ending->exit_code.value_or(0);
}

}  // namespace

void enable_schema_validation(security::RecordValidatorFactory factory) { record_validator_factory = factory; }

int run_server_process(ServerProcess process) {
  std::ranges::for_each(process.nodes, make_directories_private);
  Ending ending;
  runtime::LiveOptions options;
  options.shards = shard_count(process.nodes.front());
  const auto& settings = process.nodes.front().values();
  options.threads = static_cast<std::size_t>(settings.get_int("shard.threads"));
  options.shuffles = settings.get_bool("internal.shard.shuffle");
  runtime::Executor* home = nullptr;
  options.on_signal = [&ending, &home](int) { ending.ask(*home); };
  runtime::LiveShards shards(std::move(options));
  home = &shards.at(0).executor();
  return shards.run([&] { return serve(shards, std::move(process), &ending); });
}

}  // namespace dohle::app
