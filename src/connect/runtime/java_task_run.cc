#include "runtime/java_task_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/property_lists.h>

#include "api/source_identity.h"
#include "java/java_host.h"
#include "java/record_codec.h"
#include "runtime/java_connectors.h"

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
  const PropertyMap task_config = settings_under(config, kJavaTaskPrefix);
  while (task_config.empty()) {
    run_.report_health({.trouble = "The connector has not generated this task's configuration yet"});
    if (run_.interruption_.wait(std::chrono::hours(1))) return {};
  }
  std::erase_if(config, [](const auto& setting) { return setting.first.starts_with(kJavaTaskPrefix); });
  Value::Map args{
      {"config", settings_to_json(config)}, {"task_config", settings_to_json(task_config)}, {"tasks", run_.tasks_}};
  return run_in_jvm(run_.id_, std::move(args), run_.services_.worker, run_.interruption_,
                    [this](const Value& status) { observe(status); });
}

std::uint64_t JavaTaskRun::increase(const Value& status, std::string_view counter) {
  std::int64_t& last = counters_[counter];
  const std::int64_t before = std::exchange(last, std::max(last, json_integer(status, counter).value_or(0)));
  return static_cast<std::uint64_t>(last - before);
}

void JavaTaskRun::observe(const Value& status) {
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
  // By default Apache's runtime commits offsets once a minute.
  run_.has_advanced_ = now - *started_at_ > std::chrono::minutes(1);
  const bool is_idle = is_source_ ? *held == 0 : json_integer(status, "partitions") == 0;
  if (is_idle && now - *started_at_ > TaskHealth::kMinProbation) recover_idle_task();
  run_.report_health(is_source_ ? SourceHealth{.backlog = *held > 0 ? Backlog::kSome : Backlog::kUnknown}
                                : sink_health(status, now));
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

// An idle source and a sink without partitions cannot report that they have caught up, and would stay RESTARTING.
void JavaTaskRun::recover_idle_task() {
  bool was_failing = false;
  run_.report([&](Progress& progress) {
    was_failing = progress.health.is_failing();
    if (was_failing) progress.health = {};
    progress.health.set_stall_timeout(stall_timeout_);
  });
  if (was_failing) run_.set_running();
}

}  // namespace dohle::connect
