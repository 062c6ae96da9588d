#include "runtime/task_reports.h"

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <base/prometheus.h>

#include "data/json_members.h"
#include "runtime/task_run.h"

namespace dohle::connect {
namespace {

std::optional<double> sample_of(const Status& task, std::string_view key, double unit = 1) {
  const auto number = json_integer(task.progress, key);
  return number ? std::optional(static_cast<double>(*number) / unit) : std::nullopt;
}

constexpr prometheus::Definition kStateMetric{"dohle_connect_connector_state", prometheus::Type::kGauge,
                                              "connector, state",
                                              "1 for the state of each connector of the worker's group."};
constexpr prometheus::Definition kTasksMetric{"dohle_connect_worker_tasks", prometheus::Type::kGauge, "",
                                              "Tasks that run on this worker."};
constexpr prometheus::Definition kHealthMetric{"dohle_connect_task_health", prometheus::Type::kGauge,
                                               "connector, task, health", "1 for the current health of each task."};

struct ProgressMetric {
  std::string_view name;
  std::string_view help;
  std::optional<double> (*sample)(const Status&);

  [[nodiscard]] prometheus::Definition definition() const {
    return {name, prometheus::type_of(name), "connector, task", help};
  }
};

constexpr auto kProgressMetrics = std::to_array<ProgressMetric>({
    {"dohle_connect_task_failed", "1 from a failure of the task until it is past that failure.",
     [](const Status& task) -> std::optional<double> { return task.state != "RUNNING"; }},
    {"dohle_connect_task_waiting", "1 if it waits for another system.",
     [](const Status& task) -> std::optional<double> {
       return task.state != "FAILED" && !task.progress.text_at("waits_for").empty();
     }},
    {"dohle_connect_task_records_total", "Records stored or delivered.",
     [](const Status& task) { return sample_of(task, "records"); }},
    {"dohle_connect_task_errors_total", "Records skipped by errors.tolerance.",
     [](const Status& task) { return sample_of(task, "errors"); }},
    {"dohle_connect_task_lag_records", "Records that the task has yet to copy, if known.",
     [](const Status& task) { return sample_of(task, "lag"); }},
    {"dohle_connect_task_lag_bytes", "Bytes of a log or file that the task has yet to read, if known.",
     [](const Status& task) { return sample_of(task, "lag_bytes"); }},
    {"dohle_connect_task_lag_seconds", "How far the task is behind its source, if known.",
     [](const Status& task) { return sample_of(task, "lag_ms", 1000); }},
    {"dohle_connect_task_stalled_seconds", "How long it has had work without progress; 0 below task.stall.timeout.ms.",
     [](const Status& task) -> std::optional<double> {
       const std::int64_t since_ms = json_integer(task.progress, "stalled_since_ms").value_or(task.reported_ms);
       return static_cast<double>(task.reported_ms - since_ms) / 1000;
     }},
});

}  // namespace

std::vector<TaskReport> task_reports(const Herder& herder) {
  std::vector<TaskReport> reports;
  herder.look([&reports](const Herder::View& view) {
    for (const auto& [id, run] : view.runs) {
      const std::int64_t polls = run->polls();  // first, so that the progress is at least as recent
      const Status status = run->status();
      const Value& progress = status.progress;
      const bool has_failed = status.state == "FAILED";
      reports.push_back({id.connector, json_integer(progress, "records").value_or(0), json_integer(progress, "lag"),
                         has_failed ? status.trace : std::string(progress.text_at("waits_for")),
                         std::string(progress.text_at("warning")), polls});
    }
  });
  return reports;
}

std::vector<prometheus::Definition> progress_definitions() {
  std::vector out{kStateMetric, kTasksMetric, kHealthMetric};
  for (const ProgressMetric& metric : kProgressMetrics) out.push_back(metric.definition());
  return out;
}

void add_progress(const Herder& herder, prometheus::Page& page) {
  std::map<TaskId, Status> tasks;
  herder.look([&](const Herder::View& view) {
    for (const auto& [id, run] : view.runs) tasks.emplace(id, run->status());
    // Connectors are listed for the whole group, from the status topic, so that one without tasks shows too.
    for (const auto& [name, connector] : view.configs.connectors()) {
      const Status* status = view.statuses.find({name, StatusState::kConnector});
      const std::string_view state = status == nullptr ? "UNASSIGNED" : std::string_view(status->state);
      page.add(kStateMetric, prometheus::label_text({{"connector", name}, {"state", state}}), 1);
    }
  });
  page.add(kTasksMetric, "", static_cast<double>(tasks.size()));
  for (const auto& [id, status] : tasks) {
    const std::string labels = prometheus::label_text({{"connector", id.connector}, {"task", std::to_string(id.task)}});
    for (const ProgressMetric& metric : kProgressMetrics) {
      if (const auto value = metric.sample(status)) page.add(metric.definition(), labels, *value);
    }
    page.add(kHealthMetric, labels + "," + prometheus::label_text({{"health", status.progress.text_at("health")}}), 1);
  }
}

}  // namespace dohle::connect
