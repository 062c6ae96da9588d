// Where the active controller has no balancer, as in Apache Kafka, the same balancer runs in this process.
#include "reassignment/balance.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <rebalance/balancer_client.h>
#include <rebalance/cluster_reader.h>
#include <rebalance/local_balancer.h>

#include "cli/tool.h"
#include "reassignment/balance_text.h"

namespace dohle::app {
namespace {

using rebalance::Command;

constexpr std::chrono::seconds kBalancePollInterval{1};
// For this long, --wait outlasts a cluster that does not respond.
constexpr std::chrono::minutes kBalancePatience{5};

constexpr std::string_view kExcludedTopicsSetting = "balancer.excluded.topics";

struct SettingOption {
  std::string_view option;
  std::string_view setting;
  std::int64_t min = 0;  // both 0 for a text
  std::int64_t max = 0;
};
constexpr auto kSettingOptions = std::to_array<SettingOption>({
    {"mode", placement::kModeSetting},
    {"exclude-topics", kExcludedTopicsSetting},
    {"throttle", placement::kThrottleSetting, 1024, INT64_MAX},
    {"disk-limit", "balancer.disk.limit.percent", 10, 100},
    {"tolerance", "balancer.tolerance.percent", 1, 100},
});

struct BalanceTask {
  std::optional<Command> command;
  placement::ConfigValues settings;
  placement::BrokerIds drain;
  placement::BrokerIds undrain;
  bool waits = false;
  bool prints_json = false;
};

OptionParser balance_parser() {
  return {
      "This tool shows how evenly a cluster is loaded and the plan that would balance it, and controls the balancer. "
      "The "
      "options from --mode on change the cluster's balancer.* settings; against Apache Kafka they apply to this run "
      "only.",
      {{"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED: The brokers to connect to."},
       {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."},
       {"apply", Takes::kNothing, "",
        "Carry out the plan once; this also resumes. Against Apache Kafka the tool does that itself, and Ctrl-C "
        "cancels."},
       {"wait", Takes::kNothing, "",
        "Show the progress until the balancer has finished. Exits with 1 if it has not reached its goals."},
       {"pause", Takes::kNothing, "", "Start no more moves. Running ones continue."},
       {"resume", Takes::kNothing, "", "End a pause."},
       {"cancel", Takes::kNothing, "", "Cancel the balancer's running moves, and pause."},
       {"json", Takes::kNothing, "", "Print the status as JSON."},
       {"mode", Takes::kText, "off, advise or auto", "With auto, the controller carries out its plans by itself."},
       {"drain", Takes::kText, "id,id", "Plan to move all replicas off these brokers, and give them no new ones."},
       {"undrain", Takes::kText, "id,id", "Let these brokers get replicas again."},
       {"exclude-topics", Takes::kText, "topic,prefix*", "Topics that are moved only off a drained broker."},
       {"throttle", Takes::kLong, "bytes per second", "The highest rate for each broker. (default: 33554432)"},
       {"disk-limit", Takes::kInt, "percent", "Replicas are moved off a fuller disk. (default: 80)"},
       {"tolerance", Takes::kInt, "percent", "How far a broker may be from the mean. (default: 10)"}}};
}

Checked<placement::BrokerIds> broker_ids_of(const ParsedOptions& options, std::string_view name) {
  placement::BrokerIds ids;
  for (const std::string& text : split(options.text(name, ""), ',')) {
    const auto id = parse_number(text);
    if (!id || *id < 0 || *id > INT32_MAX) return complain(fmt::format("--{}: '{}' is not a broker id.", name, text));
    ids.push_back(static_cast<std::int32_t>(*id));
  }
  if (options.has(name) && ids.empty()) return complain(fmt::format("--{} needs the id of a broker.", name));
  return ids;
}

Checked<BalanceTask> balance_task_of(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  if (options.count({"apply", "pause", "resume", "cancel"}) > 1) {
    return complain("Give only one of --apply, --pause, --resume and --cancel.");
  }
  BalanceTask task{.waits = options.has("wait"), .prints_json = options.has("json")};
  if (options.has("apply")) task.command = Command::kApply;
  if (options.has("pause")) task.command = Command::kPause;
  if (options.has("resume")) task.command = Command::kResume;
  if (options.has("cancel")) task.command = Command::kCancel;
  DOHLE_ASSIGN(task.drain, broker_ids_of(options, "drain"));
  DOHLE_ASSIGN(task.undrain, broker_ids_of(options, "undrain"));
  if (std::ranges::find_first_of(task.drain, task.undrain) != task.drain.end()) {
    return complain("--drain and --undrain name the same broker.");
  }
  for (const auto& [option, setting, min, max] : kSettingOptions) {
    if (!options.has(option)) continue;
    if (max > 0 && (options.number(option, 0) < min || options.number(option, 0) > max)) {
      return complain(max == INT64_MAX ? fmt::format("--{} must be at least {}.", option, min)
                                       : fmt::format("--{} must be from {} to {}.", option, min, max));
    }
    task.settings.emplace(setting, options.text(option, ""));
  }
  return task;
}

// Runs one invocation of the tool.
class BalanceSession {
 public:
  // `is_interrupted` is set by a signal.
  BalanceSession(Session session, BalanceTask task, const bool& is_interrupted)
      : session_(session), admin_(session.cluster), task_(std::move(task)), is_interrupted_(is_interrupted) {}

  Task<Checked<int>> run() {
    auto status = co_await rebalance::read_status(admin_);
    if (!status) co_return complain("Failed to read the balancer's status: " + status.error().message);
    if (*status) co_return co_await control(std::move(**status));
    co_return co_await run_here();
  }

 private:
  [[nodiscard]] static const Json* broker_in(const Json& status, std::int32_t id) {
    const auto id_of = [](const Json& broker) { return broker.integer_of("id", -1); };
    return find_by(status.member("brokers").items(), id_of, id);
  }

  [[nodiscard]] Checked<> check_drained_brokers_exist(const Json& status) const {
    for (const std::int32_t id : task_.drain) {
      if (broker_in(status, id) != nullptr) continue;
      return complain(fmt::format("Broker {} is not known. {}", id, status.text_of("summary")));
    }
    return {};
  }

  void print_report(const Json& status) const {
    fmt::print("{}", task_.prints_json ? status.dump() + '\n' : balance_report(status));
    std::fflush(stdout);
  }

  void print_progress(const Json& status) {
    const std::string text = balance_progress(status);
    if (std::exchange(progress_, text) != text) fmt::print(task_.prints_json ? stderr : stdout, "{}", text);
    std::fflush(stdout);
  }

  // Of a run that has waited for the end.
  [[nodiscard]] int exit_code(const Json& status) const {
    if (task_.command == Command::kCancel) return 0;
    const auto is_empty = [&](std::int32_t id) {
      const Json* broker = broker_in(status, id);
      return broker != nullptr && broker->member("now").integer_of("replicas", -1) == 0;
    };
    const std::string state = status.text_of("state");
    if (!task_.drain.empty() && state != "unknown") return std::ranges::all_of(task_.drain, is_empty) ? 0 : 1;
    return state == "balanced" || state == "limited" ? 0 : 1;
  }

  // Reports an error, and returns whether to try again.
  bool tolerates(const client::KafkaError& error) {
    const runtime::MonotonicTime now = session_.cluster.now();
    if (!failing_since_) failing_since_ = now;
    fmt::print(stderr, "The state is unknown: {}\n", error.message);
    return error.is_retriable() && !is_interrupted_ && now - *failing_since_ < kBalancePatience;
  }

  Task<client::Answer<>> change_settings() {
    std::vector<placement::ConfigEdit> edits;
    if (task_.command) edits = rebalance::edits_for(*task_.command);
    for (const auto& [name, value] : task_.settings) edits.push_back({"", name, value});
    if (!task_.drain.empty()) DOHLE_CO_TRY(co_await rebalance::mark_drained(admin_, task_.drain, true));
    if (!task_.undrain.empty()) DOHLE_CO_TRY(co_await rebalance::mark_drained(admin_, task_.undrain, false));
    co_return co_await rebalance::alter_configs(admin_, std::move(edits));
  }

  [[nodiscard]] static bool has_finished(const Json& status) {
    const std::string state = status.text_of("state");
    const bool is_waiting = status.text_of("mode") == "auto" && (state == "unknown" || state == "paused") &&
                            status.find("paused") != nullptr && !status.find("paused")->as_bool();
    return status.text_of("request") == "none" && status.integer_of("runningMoves", 0) == 0 && state != "moving" &&
           !is_waiting;
  }

  Task<Checked<int>> control(Json status) {
    DOHLE_CO_TRY(check_drained_brokers_exist(status));
    DOHLE_CO_TRY(with_context(co_await change_settings(), "Failed to change the balancer's settings"));
    for (bool is_first = true; !is_interrupted_; is_first = false) {
      if (!is_first) co_await runtime::sleep_for(kBalancePollInterval);
      auto latest = co_await rebalance::read_status(admin_);
      if (!latest && task_.waits && tolerates(latest.error())) continue;
      if (!latest) co_return complain("Failed to read the balancer's status: " + latest.error().message);
      if (!*latest && task_.waits && is_applying_or_cancelling()) co_return co_await finish_here(std::move(status));
      if (!*latest)
        co_return complain("The active controller has changed to one without a balancer. Run the command again.");
      failing_since_.reset();
      status = std::move(**latest);
      if (task_.waits && !has_finished(status)) {
        if (is_first && !task_.prints_json) print_report(status);
        if (is_first && !task_.prints_json) progress_ = balance_progress(status);
        print_progress(status);
        continue;
      }
      print_report(status);
      print_hint(status);
      co_return task_.waits ? exit_code(status) : 0;
    }
    co_return complain("Interrupted. The balancer continues; --cancel stops it.");
  }

  void print_hint(const Json& status) const {
    if (task_.prints_json) return;
    const bool is_paused = status.member("paused").as_bool();
    fmt::print(
        "Mode: {}{}.{}\n", status.text_of("mode"), is_paused ? ", paused until --resume or --apply" : "",
        status.text_of("state") == "unbalanced" ? " Nothing moves until you add --apply, or set --mode auto." : "");
  }

  [[nodiscard]] bool is_applying_or_cancelling() const {
    return task_.command == Command::kApply || task_.command == Command::kCancel;
  }

  // A request that a Dohle controller has not finished would otherwise wait for the next one.
  static placement::ConfigEdit withdrawal_of_request() {
    return {"", std::string(placement::kRequestSetting), std::nullopt};
  }

  // The options override the settings that were stored under a Dohle controller. Kafka's brokers hide their values.
  Task<Checked<placement::Settings>> local_settings(bool starts_moves) {
    const auto configs = co_await rebalance::read_configs(admin_, {});
    if (!configs && starts_moves) co_return complain("Failed to read the cluster: " + configs.error().message);
    const placement::ConfigValues stored = configs ? configs->cluster : placement::ConfigValues{};
    for (const auto& [setting, value] : stored) {
      const bool needs_drain = setting == placement::kDrainedSetting && task_.drain.empty();
      const bool needs_topics = setting == kExcludedTopicsSetting && !task_.settings.contains(setting);
      if (!starts_moves || value != "true" || !(needs_drain || needs_topics)) continue;
      co_return complain(fmt::format("The broker hides the value of {}. Repeat it with --{}, or delete the setting.",
                                     setting, needs_drain ? "drain" : "exclude-topics"));
    }
    placement::Settings settings = placement::Settings::from(stored, task_.settings);
    settings.mode = placement::Mode::kAdvise;
    settings.drained_brokers.insert(task_.drain.begin(), task_.drain.end());
    co_return settings;
  }

  // Starts no move, because the previous controller's static settings are unknown.
  Task<Checked<int>> finish_here(Json last_status) {
    fmt::print(stderr,
               "The active controller has changed to one without a balancer. This process removes the throttles when "
               "the running moves have ended. Then run the command again.\n");
    std::vector<placement::ConfigEdit> edits{withdrawal_of_request()};
    const auto withdrawn = co_await rebalance::alter_configs(admin_, std::move(edits));
    if (!withdrawn) fmt::print(stderr, "Warning: balancer.request is still set: {}\n", withdrawn.error().message);
    DOHLE_CO_ASSIGN(placement::Settings settings, co_await local_settings(false));
    settings.throttle = last_status.integer_of("throttle", settings.throttle);
    if (task_.command == Command::kCancel) settings.request = placement::Request::kCancel;
    const auto thread = session_.shards.make_io_thread("planner");
    co_return co_await drive(*thread, std::move(settings));
  }

  Task<Checked<int>> run_here() {
    if (task_.settings.contains(placement::kModeSetting) || !task_.undrain.empty()) {
      co_return complain(
          "--mode and --undrain need a balancer in the active controller, and this one has none. Use --apply.");
    }
    DOHLE_CO_ASSIGN(placement::Settings settings, co_await local_settings(task_.command == Command::kApply));
    const auto thread = session_.shards.make_io_thread("planner");
    auto preview = co_await rebalance::LocalBalancer(admin_, *thread).decide(settings, false);
    if (!preview) co_return complain("Failed to read the cluster: " + preview.error().message);
    const Json status = preview->status.to_json();
    DOHLE_CO_TRY(check_drained_brokers_exist(status));
    if (task_.command) {
      // Only the pause is stored: a request would wait for the first Dohle controller.
      std::vector<placement::ConfigEdit> edits{rebalance::edits_for(*task_.command).front()};
      if (is_applying_or_cancelling()) edits.push_back(withdrawal_of_request());
      const auto changed = co_await rebalance::alter_configs(admin_, std::move(edits));
      if (!changed) co_return complain("Failed to change balancer.paused: " + changed.error().message);
    }
    if (task_.command == Command::kPause || task_.command == Command::kResume) {
      fmt::print("{}\n",
                 task_.command == Command::kPause ? "Paused: a running --apply starts no more moves." : "Resumed.");
      co_return 0;
    }
    if ((!task_.command && !task_.waits) || !task_.prints_json) print_report(status);
    if (!task_.command && !task_.prints_json)
      fmt::print("The controller has no balancer; --apply runs one in this process.\n");
    if (!task_.command && !task_.waits) co_return 0;
    if (!task_.command) co_return co_await watch(*thread, std::move(settings));
    settings.request = task_.command == Command::kApply ? placement::Request::kApply : placement::Request::kCancel;
    if (task_.command == Command::kApply) co_await warn_of_old_brokers();
    co_return co_await drive(*thread, std::move(settings));
  }

  // DescribeQuorum 2 came with the same release.
  Task<void> warn_of_old_brokers() {
    const auto quorum = co_await admin_.describe_quorum();
    if (quorum && quorum->version >= 2) co_return;
    fmt::print(stderr,
               "Warning: brokers before Apache Kafka 3.9 ignore the throttle, which is set for all brokers at once. "
               "Set leader.replication.throttled.rate and follower.replication.throttled.rate on each.\n");
  }

  // Waits for the moves of another run, and changes nothing. That run starts more within a few seconds, or has ended.
  Task<Checked<int>> watch(runtime::IoThread& thread, placement::Settings settings) {
    constexpr int kQuietRounds = 3;
    rebalance::LocalBalancer balancer(admin_, thread);
    for (int quiet_rounds = 0; !is_interrupted_; co_await runtime::sleep_for(kBalancePollInterval)) {
      const auto decision = co_await balancer.decide(settings, false);
      if (!decision && tolerates(decision.error())) continue;
      if (!decision) co_return complain("Failed to read the cluster: " + decision.error().message);
      failing_since_.reset();
      const Json status = decision->status.to_json();
      quiet_rounds = decision->status.totals.running_moves > 0 ? 0 : quiet_rounds + 1;
      if (quiet_rounds < kQuietRounds) {
        print_progress(status);
        continue;
      }
      print_report(status);
      co_return exit_code(status);
    }
    co_return complain("Interrupted. Running moves continue.");
  }

  Task<Checked<int>> drive(runtime::IoThread& thread, placement::Settings settings) {
    rebalance::LocalBalancer balancer(admin_, thread);
    for (;; co_await runtime::sleep_for(is_interrupted_ ? runtime::Duration(0) : kBalancePollInterval)) {
      if (is_interrupted_ && settings.request == placement::Request::kApply)
        settings.request = placement::Request::kCancel;
      const auto decision = co_await balancer.decide(settings, true);
      const Answer<> done = decision ? co_await balancer.carry_out(*decision) : std::unexpected(decision.error());
      if (!done && tolerates(done.error())) continue;
      if (!done)
        co_return complain("Stopped. If moves or throttles are left, --apply continues and --cancel removes them.");
      failing_since_.reset();
      const Json status = decision->status.to_json();
      if (std::ranges::count(decision->setting_edits, placement::kRequestSetting, &placement::ConfigEdit::name) > 0) {
        settings.request = placement::Request::kNone;
      } else if (decision->is_busy && !(is_interrupted_ && settings.request == placement::Request::kNone)) {
        print_progress(status);
      } else {
        print_report(status);
        co_return exit_code(status);
      }
    }
  }

  Session session_;
  Admin admin_;
  BalanceTask task_;
  const bool& is_interrupted_;
  std::string progress_;  // as last printed
  std::optional<runtime::MonotonicTime> failing_since_;
};

Task<int> run_balance_session(Session session, BalanceTask task, const bool& is_interrupted) {
  BalanceSession balance(session, std::move(task), is_interrupted);
  const Checked<int> code = co_await balance.run();
  co_return code ? *code : exit_with(code.error().message);
}

}  // namespace

int run_balance(const Arguments& arguments) {
  return run_dohle_tool(balance_parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_ASSIGN(const BalanceTask task, balance_task_of(options));
    DOHLE_ASSIGN(const auto properties, admin_properties(options));
    bool is_interrupted = false;
    StopSignal signal{.handler = [&is_interrupted] { is_interrupted = true; }};
    return with_cluster(
        properties, [&](Session session) { return run_balance_session(session, task, is_interrupted); }, &signal);
  });
}

}  // namespace dohle::app
