#include "runtime/task_reports.h"

#include <optional>
#include <string>
#include <string_view>

#include <base/prometheus.h>

#include "runtime/task_run.h"

namespace dohle::connect {
namespace {

std::optional<std::int64_t> progress_number(const Value& progress, std::string_view key) {
  const Value* entry = progress.find(key);
  const std::int64_t* number = entry == nullptr ? nullptr : entry->as<std::int64_t>();
  return number == nullptr ? std::nullopt : std::optional(*number);
}

// Connectors are listed for the whole group, from the status topic, so that one without tasks shows too.
std::string connector_metrics(const Herder& herder) {
  static constexpr std::string_view kState = "dohle_connect_connector_state";
  static constexpr std::string_view kTasks = "dohle_connect_worker_tasks";
  std::string page;
  prometheus::append_header(page, kState, prometheus::Type::kGauge,
                            "1 for the state of each connector of the worker's group.");
  herder.look([&page](const Herder::View& view) {
    for (const auto& [name, connector] : view.configs.connectors()) {
      const Status* status = view.statuses.find({name, StatusState::kConnector});
      const std::string_view state = status == nullptr ? "UNASSIGNED" : std::string_view(status->state);
      prometheus::append_sample(page, kState, prometheus::label_text({{"connector", name}, {"state", state}}), 1.0);
    }
  });
  prometheus::append_header(page, kTasks, prometheus::Type::kGauge, "Tasks that run on this worker.");
  prometheus::append_sample(page, kTasks, "", static_cast<std::int64_t>(herder.running().size()));
  return page;
}

}  // namespace

std::vector<TaskReport> task_reports(const Herder& herder) {
  std::vector<TaskReport> reports;
  herder.look([&reports](const Herder::View& view) {
    for (const auto& [id, run] : view.runs) {
      const Status status = run->status();
      const std::int64_t polls = run->polls();  // first, so that the progress is at least as recent
      const Value progress = run->progress();
      const bool has_failed = status.state == "FAILED";
      reports.push_back({id.connector, id.task, has_failed, progress_number(progress, "records").value_or(0),
                         progress_number(progress, "errors").value_or(0), progress_number(progress, "lag"),
                         progress_number(progress, "lag_ms"),
                         has_failed ? status.trace : std::string(progress.text_at("waits_for")),
                         std::string(progress.text_at("warning")), polls});
    }
  });
  return reports;
}

runtime::Task<http::Response> metrics_response(const Herder& herder) {
  const std::vector<TaskReport> reports = task_reports(herder);
  std::string page = connector_metrics(herder);
  using Sample = std::optional<double> (*)(const TaskReport&);
  const auto add = [&](std::string_view suffix, std::string_view help, Sample sample) {
    const std::string name = "dohle_connect_task_" + std::string(suffix);
    prometheus::append_header(page, name, prometheus::type_of(name), help);
    for (const TaskReport& report : reports) {
      const auto value = sample(report);
      if (!value) continue;
      const std::string labels =
          prometheus::label_text({{"connector", report.connector}, {"task", std::to_string(report.task)}});
      prometheus::append_sample(page, name, labels, *value);
    }
  };
  using Number = std::optional<double>;
  add("failed", "1 if the task has failed.", [](const TaskReport& task) -> Number { return task.has_failed; });
  add("waiting", "1 if it waits for another system.",
      [](const TaskReport& task) -> Number { return !task.has_failed && !task.trouble.empty(); });
  add("records_total", "Records stored or delivered.", [](const TaskReport& task) -> Number { return task.records; });
  add("errors_total", "Records skipped by errors.tolerance.",
      [](const TaskReport& task) -> Number { return task.errors; });
  add("lag_records", "Records that a sink or mirror has yet to copy.",
      [](const TaskReport& task) -> Number { return task.lag; });
  add("lag_seconds", "How far a mirror is behind its source.",
      [](const TaskReport& task) { return task.lag_ms ? Number(static_cast<double>(*task.lag_ms) / 1000) : Number(); });
  co_return http::Response{.content_type = prometheus::kContentType, .body = {Slice::copy_of(as_bytes(page))}};
}

}  // namespace dohle::connect
