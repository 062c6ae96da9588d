#include "runtime/java_task_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/property_lists.h>
#include <fmt/format.h>

#include "api/source_identity.h"
#include "config/worker_settings.h"
#include "java/java_host.h"
#include "java/record_codec.h"
#include "runtime/java_connectors.h"
#include "runtime/sink_positions.h"

namespace dohle::connect {

Result<> JavaTaskRun::run() {
  run_.resolved_ = ResolvedConfig(run_.config_, run_.services_.look_up);
  run_.settings_ = Config(task_keys(), run_.resolved_.values());
  stall_timeout_ = std::chrono::milliseconds(run_.settings_.number("task.stall.timeout.ms"));
  run_.report([&](Progress& progress) { progress.health.set_stall_timeout(stall_timeout_); });
  DOHLE_ASSIGN(PropertyMap config, java_settings(run_.config_, run_.resolved_));
  DOHLE_ASSIGN(const JavaClass* found, java_host().find(config["connector.class"], "connector", &run_.interruption_));
  is_source_ = found->type == "source";
  run_.report([&](Progress& progress) { progress.has_opaque_offsets = is_source_; });
  PropertyMap task_config = settings_under(config, kJavaTaskPrefix);
  task_config.erase(std::string(kTasksTokenKey));
  while (task_config.empty()) {
    run_.report_health({.trouble = "The connector has not generated this task's configuration yet"});
    set_paused(run_.is_pause_requested_);
    if (run_.interruption_.wait(std::chrono::milliseconds(250))) return {};
  }
  std::erase_if(config, [](const auto& setting) { return setting.first.starts_with(kJavaTaskPrefix); });
  if (!is_source_ && !setting_text(task_config, "topics.regex").empty()) {
    for (const std::string& topic : worker_topics(run_.services_.worker)) {
      task_config["topics.regex"] = fmt::format(R"((?!\Q{}\E$)(?:{}))", topic, task_config["topics.regex"]);
    }
  }
  if (found->name.ends_with(".MirrorSourceConnector")) {
    const auto is_isolation_level = [](const auto& setting) { return setting.first.ends_with(".isolation.level"); };
    if (std::ranges::none_of(task_config, is_isolation_level))
      task_config["consumer.isolation.level"] = "read_committed";
  }
  Value::Map args{
      {"config", settings_to_json(config)}, {"task_config", settings_to_json(task_config)}, {"tasks", run_.tasks_}};
  args.push_back({"stops_at_gap", stops_at_gap(run_.settings_for("consumer"))});
  return run_in_jvm(run_.id_, std::move(args), run_.services_.worker, run_.interruption_,
                    {.on_status = [this](const Value& status) { observe(status); },
                     .on_failure = [this](const Error& failure) { return on_failure(failure); },
                     .is_pause_requested = [this] { return run_.is_pause_requested_.load(); }});
}

bool JavaTaskRun::on_failure(const Error& failure) {
  if (!has_counted_start_) run_.count_start(fail(failure));
  if (failure.code != kPluginException || has_explicit_restarts(run_.config_)) return false;
  run_.set_failed(run_.resolved_.concealed(failure.message));
  return true;
}

void JavaTaskRun::set_paused(bool is_paused) {
  if (run_.is_paused_ == is_paused) return;
  if (!is_paused) reset_health();  // a pause is not a stall
  run_.is_paused_ = is_paused;
  run_.changed_();
}

std::uint64_t JavaTaskRun::increase(const Value& status, std::string_view counter) {
  std::int64_t& last = counters_[counter];
  const std::int64_t before = std::exchange(last, std::max(last, json_integer(status, counter).value_or(0)));
  return static_cast<std::uint64_t>(last - before);
}

void JavaTaskRun::observe(const Value& status) {
  set_paused(json_member(status, "is_paused") == Value(true));
  const bool has_started = json_member(status, "has_started") == Value(true);
  if (has_started && !std::exchange(has_counted_start_, true)) run_.count_start({});
  const auto held = json_integer(status, "held");
  if (!held) return;  // the task is starting
  const runtime::MonotonicTime now = run_.services_.clock.now();
  if (!started_at_) started_at_ = now;
  for (const Value& topic : json_items(json_member(status, "topics"))) {
    run_.services_.uses_topic(run_.id_, to_text(SchemaAndValue{{}, topic}));
  }
  const std::uint64_t records = increase(status, "records");
  const std::uint64_t skipped = increase(status, "skipped");
  const bool has_progress = records + skipped + increase(status, "read") > 0;
  run_.report([&](Progress& progress) {
    progress.note_skipped(skipped, now);
    if (has_progress) progress.health.note_records(now);
    if (records > 0) progress.health.note_checkpoint(now);
  });
  run_.report_done(records);
  if (!status.text_at("trace").empty()) return;
  // With automatic restarts, a task stays RESTARTING until it is past its failure. An idle source and a sink without
  // partitions cannot show that.
  const bool is_idle = is_source_ ? *held == 0 : json_integer(status, "partitions") == 0;
  const bool has_recovered =
      !has_explicit_restarts(run_.config_) || (is_idle && now - *started_at_ > TaskHealth::kMinProbation);
  if (has_recovered && run_.progress().health.is_failing()) reset_health();
  SourceHealth health =
      is_source_ ? SourceHealth{.backlog = *held > 0 ? Backlog::kSome : Backlog::kUnknown} : sink_health(status, now);
  if (const std::string_view trouble = status.text_at("trouble"); !trouble.empty()) health.trouble = trouble;
  run_.report_health(std::move(health));
}

SourceHealth JavaTaskRun::sink_health(const Value& status, runtime::MonotonicTime now) {
  if (increase(status, "fetches") > 0) fetched_at_ = now;
  SourceHealth out{.lag = json_integer(status, "lag"), .measured_at = fetched_at_};
  out.unknown_because = status.text_at("unknown_because");
  if (out.lag) *out.lag += json_integer(status, "held").value_or(0);
  if (out.lag > 0) out.backlog = Backlog::kSome;
  const std::int64_t failures = json_integer(status, "commit_failures").value_or(0);
  if (failures > 0 && json_integer(status, "partitions") > 0) {
    // Apache's runtime rewinds and delivers the records again, without a limit. A rebalance can cause a single failure.
    (failures == 1 ? out.trouble : out.incomplete_because) =
        "The connector cannot flush its records or commit their offsets; the worker's log has the cause";
  } else if (json_integer(status, "paused") > 0) {
    out.trouble = "The connector has paused partitions";
  }
  if (const std::string gap(status.text_at("gap")); !gap.empty()) out.incomplete_because = source_changed(gap).message;
  return out;
}

void JavaTaskRun::reset_health() {
  run_.report([&](Progress& progress) {
    progress.health = {};
    progress.health.set_stall_timeout(stall_timeout_);
  });
  run_.set_running();
}

}  // namespace dohle::connect
