// `dohle doctor` for rule files and dashboards.
#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <base/log_text.h>
#include <base/property_lists.h>
#include <broker/metric_definitions.h>
#include <connect/metric_definitions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <registry/metric_definitions.h>
#include <rest/metric_definitions.h>
#include <runtime/live/system.h>
#include <runtime/process_metrics.h>

#include "dohle/backup_commands.h"
#include "dohle/command.h"
#include "tools/doctor/query_files.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

using prometheus::Naming;

// Parts of names, separated by commas, and why such metrics are absent. The first match applies.
constexpr auto kAbsentMetrics = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"jvm_, java_, jmx_", "there is no JVM; see the process_* metrics"},
    {"zookeeper, sessionexpirelistener, controlplane", "only Kafka with ZooKeeper has it"},
    {"confluent_, stray, kafka_tier_, cluster_link, tenant_metrics", "only Confluent Server has it"},
    {"eventqueuetime", "the controller has no event queue"},
    {"purgatory", "there is no purgatory; see RemoteTimeMs"},
    {"minuterate, meanrate", "apply rate() to the counter instead"},
    {"minfetchrate", "it is not measured; see MaxLag"},
    {"conversions, io_ratio, offset_commit_skip, kafka_admin_client_, consumergroup_members", "it is not measured"},
    {"transaction_coordinator", "it is not measured; see dohle_open_transactions"},
    {"restarting_task_count", "a task counts as failed until its restart has succeeded"},
    {"master_slave_role", "every registry accepts writes"},
    {"debezium_", "see the dohle_connect_task_* metrics"},
    {"kafka_producer_, kafka_consumer_, kafka_streams_",
     "a worker exports few client metrics; your applications keep theirs"},
});
constexpr std::string_view kServerPrefixes = "kafka_, dohle_, jvm_, java_, jmx_, zookeeper_, confluent_, debezium_";
// Other labels may be those of the scrape target.
constexpr std::string_view kKafkaLabels =
    "topic, partition, request, version, error, quantile, listener, networkProcessor, network_processor, processor, "
    "clientId, clientid, client_id, connector, task, consumergroup, logDirectory";

struct MetricSection {
  std::string_view title;
  std::vector<prometheus::Definition> metrics;
  std::optional<Naming> naming = {};  // if the server has no setting
};

std::vector<MetricSection> metric_sections() {
  return {{"Node", broker::metric_definitions()},
          {"Connect and MirrorMaker", connect::metric_definitions()},
          {"Schema Registry", registry::metric_definitions(), Naming::kConfluent},
          {"Backup", backup_metric_definitions()},
          {"REST proxy", rest::metric_definitions(), Naming::kNone},
          {"Process", {runtime::kProcessMetrics.begin(), runtime::kProcessMetrics.end()}}};
}

using LabelsByMetric = std::map<std::string, std::set<std::string>>;

LabelsByMetric exported_series(Naming naming) {
  LabelsByMetric out;
  for (const MetricSection& section : metric_sections()) {
    for (const prometheus::Definition& metric : section.metrics) {
      for (const prometheus::Spelling& spelling : spellings(metric, section.naming.value_or(naming))) {
        std::set<std::string> labels{spelling.extra_labels.substr(0, spelling.extra_labels.find('='))};
        for (const std::string& label : list_items(metric.labels)) {
          const bool is_renamed = spelling.renamed_labels.contains(label);
          if (is_renamed) labels.insert(spelling.renamed_labels.at(label));
          if (!is_renamed || spelling.keeps_labels) labels.insert(label);
        }
        const bool is_histogram = metric.kind == prometheus::Type::kHistogram;
        for (const char* suffix : {"_bucket", "_sum", "_count"}) {
          out[spelling.name + (is_histogram ? suffix : "")].insert(labels.begin(), labels.end());
        }
      }
    }
  }
  return out;
}

void print_metric_reference() {
  fmt::print(
      "# Metrics\n\nThe output of `dohle doctor --list-metrics`. [Monitoring](MONITORING.md#coming-from-kafka) "
      "explains the names.\n"
      "A name marked (S) or (C) is exported only with `metrics.naming=strimzi` or `confluent`, and (S, C) with "
      "both.\n");
  for (const MetricSection& section : metric_sections()) {
    fmt::print("\n## {}\n\n| Names | Type | Labels | Meaning |\n|---|---|---|---|\n", section.title);
    for (const prometheus::Definition& metric : section.metrics) {
      std::map<std::string, std::vector<char>> marks;
      for (const auto& [naming, mark] : {std::pair(Naming::kStrimzi, 'S'), {Naming::kConfluent, 'C'}}) {
        for (const auto& spelling : spellings(metric, section.naming.value_or(naming)))
          marks[spelling.name].push_back(mark);
      }
      fmt::print("|");
      for (const auto& [name, of_name] : marks) {
        fmt::print(" `{}`{}", name,
                   name == metric.name || section.naming ? "" : fmt::format(" ({})", fmt::join(of_name, ", ")));
      }
      fmt::print(" | {} | {} | {} |\n", to_string(metric.kind), metric.labels, metric.help);
    }
  }
  fmt::print(
      "\n## Absent metrics\n\nEvery metric that is not listed above is absent. Published dashboards use these:\n\n"
      "| The name contains | Reason |\n|---|---|\n");
  for (const auto& [parts, reason] : kAbsentMetrics)
    fmt::print("| `{}` | {} |\n", fmt::join(list_items(parts), "`, `"), reason);
}

// Empty if the selector can find a series.
std::string why_no_series(const SeriesSelector& selector, const LabelsByMetric& exported) {
  if (selector.is_pattern) {
    const auto regex = JavaRegex::compile(selector.metric);
    const auto matches = [&regex](const auto& entry) { return regex->matches_name(entry.first); };
    if (regex && std::ranges::any_of(exported, matches)) return "";
  } else if (const auto found = exported.find(selector.metric); found != exported.end()) {
    for (const std::string& label : list_items(kKafkaLabels)) {
      const bool is_required = std::ranges::count(selector.required_labels, label) > 0;
      if (is_required && !found->second.contains(label)) return "it has no label " + label;
    }
    return "";
  }
  const std::string name = ascii_lower(selector.metric);
  if (exported.contains(name)) return "Dohle exports this name in lower case";
  for (const auto& [parts, reason] : kAbsentMetrics) {
    if (std::ranges::any_of(list_items(parts), [&](const auto& part) { return name.contains(part); }))
      return std::string(reason);
  }
  return "Dohle does not export it";
}

int check_monitoring_queries(const std::vector<MonitoringQuery>& queries, const std::string& naming) {
  std::map<std::string, LabelsByMetric> exported;
  for (const char* one : {"strimzi", "confluent", "none"})
    exported[one] = exported_series(*prometheus::parse_naming(one));
  std::set<std::string> unchecked;
  std::map<std::string, std::size_t> failures;  // by naming
  for (const MonitoringQuery& query : queries) {
    std::map<std::string, std::map<std::string, std::string>> problems;  // by naming and metric
    for (const SeriesSelector& selector : series_selectors(query.expression)) {
      const std::string& name = selector.metric;
      if (std::ranges::count(queries, name, &MonitoringQuery::recorded) > 0) continue;
      const bool is_ours =
          std::ranges::any_of(list_items(kServerPrefixes), [&](const auto& one) { return name.starts_with(one); });
      if (!is_ours || name.find_first_of("$:") != std::string::npos) {
        if (!exported[naming].contains(name)) unchecked.insert(name);
        continue;
      }
      for (const auto& [one, series] : exported) {
        if (std::string why = why_no_series(selector, series); !why.empty()) problems[one][name] = std::move(why);
      }
    }
    for (const auto& entry : problems) ++failures[entry.first];
    if (problems.contains(naming)) fmt::print("{}\n", log::single_line(query.title));
    for (auto [name, why] : problems[naming]) {
      for (const char* other : {"confluent", "strimzi"}) {
        if (!problems[other].contains(name)) why = fmt::format("it needs metrics.naming={}", other);
      }
      fmt::print("  {}: {}\n", log::single_line(name), why);
    }
  }
  if (!unchecked.empty()) {
    fmt::print("Not checked, because other exporters, rules or variables define them: {}\n",
               log::single_line(fmt::format("{}", fmt::join(unchecked, ", "))));
  }
  fmt::print("{} of {} queries would find nothing with metrics.naming={}.\n", failures[naming], queries.size(), naming);
  for (const char* other : {"strimzi", "confluent"}) {
    if (failures[other] < failures[naming])
      fmt::print("With metrics.naming={0} it would be {1}; check with --naming {0}.\n", other, failures[other]);
  }
  return failures[naming] == 0 ? 0 : 1;
}

Result<int> check_monitoring_files(const Arguments& arguments) {
  const auto files = runtime::make_system_files();
  std::string naming = "strimzi";
  std::vector<MonitoringQuery> all;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--naming" || word.starts_with("--naming=")) {
      const bool takes_next = word == "--naming" && i + 1 < arguments.size();
      naming = ascii_lower(trimmed(takes_next ? arguments[++i] : word.substr(word.find('=') + 1)));
      if (!prometheus::parse_naming(naming))
        return fail(Errc::kInvalidConfig, "--naming must be strimzi, confluent or none");
    } else if (word != "--queries") {
      if (word.starts_with('-'))
        return fail(Errc::kInvalidConfig, word + " is not an option for rule files and dashboards");
      DOHLE_ASSIGN(const std::string text, runtime::read_file(*files, word));
      auto queries = read_monitoring_queries(text);
      if (!queries) return fail(Errc::kMalformed, word + ": " + queries.error().message);
      if (queries->empty())
        return fail(Errc::kMalformed, word + " has no PromQL query; expected Prometheus' rules or a Grafana dashboard");
      for (MonitoringQuery& query : *queries) {
        query.title = fmt::format("{}: {}", word, query.title.empty() ? query.expression : query.title);
        all.push_back(std::move(query));
      }
    }
  }
  if (all.empty()) return fail(Errc::kInvalidConfig, "name at least one rule file or dashboard");
  return check_monitoring_queries(all, naming);
}

}  // namespace

int run_monitoring_doctor(const Arguments& arguments) {
  if (arguments.size() == 1 && arguments.front() == "--list-metrics") {
    print_metric_reference();
    return 0;
  }
  const auto is_option = [](const std::string& word) { return word == "--queries" || word.starts_with("--naming"); };
  const bool starts_with_file = !arguments.empty() && !arguments.front().starts_with('-') &&
                                std::ranges::any_of(std::array{".json", ".yml", ".yaml", ".rules"},
                                                    [&](const char* end) { return arguments.front().ends_with(end); });
  if (asks_for_help(arguments) || (!starts_with_file && std::ranges::none_of(arguments, is_option)))
    return run_doctor(arguments);
  const Result<int> status = check_monitoring_files(arguments);
  if (!status) fmt::print(stderr, "dohle doctor: {}\n", status.error().message);
  return status.value_or(1);
}

}  // namespace dohle::app
