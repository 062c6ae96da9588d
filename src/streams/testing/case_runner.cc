#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <base/hash_map.h>
#include <dohle/streams/test_driver.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/topology_plan.h"
#include "differential.h"

namespace dohle::v1::streams::testing {
namespace {

using Output = TestRecord<std::string, std::string>;

std::string escaped(const std::optional<std::string>& bytes) {
  if (!bytes) return "null";
  std::string text = "'";
  for (const char c : *bytes)
    text += c > ' ' && c < 127 ? std::string(1, c) : fmt::format("%{:02x}", static_cast<std::uint8_t>(c));
  return text + "'";
}

Settings settings_of(const Case& lines, std::int64_t cache_bytes) {
  return {{"application.id", "app"},
          {"statestore.cache.max.bytes", std::to_string(cache_bytes)},
          {"__emit.interval.ms.kstreams.windowed.aggregation__", lines[0].text("interval")},
          {"__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", lines[0].text("interval")}};
}

bool is_input(const CaseLine& line) { return line.word == "in" || line.word == "tick"; }

Result<> apply(TopologyTestDriver& driver, const CaseLine& line) {
  if (line.word == "tick") return driver.advance_wall_clock_time(Duration(line.number("ms")));
  const auto field = [&](const std::string& name) {
    return line.has(name) ? std::optional(line.text(name)) : std::nullopt;
  };
  const std::string header = line.text("header");
  return driver.create_input_topic<std::string, std::string>(line.text("topic"))
      .pipe_input(field("key"), field("value"), line.number("time"),
                  std::vector<Header>(header.empty() ? 0 : 1, {"h", header}));
}

std::vector<Output> read_all(TopologyTestDriver& driver, const std::string& topic) {
  return *driver.create_output_topic<std::string, std::string>(topic).read_records();
}

std::string internal_topics(const Topology& topology, const Settings& settings) {
  const auto plan = *detail::plan_topology(topology, settings);
  std::set<std::string> lines;
  for (const auto& group : plan->copartition_groups)
    lines.insert(fmt::format("copartitioned [{}]\n", fmt::join(group, ", ")));
  for (const detail::Subtopology& subtopology : plan->subtopologies) {
    for (const auto* topics : {&subtopology.changelog_topics, &subtopology.repartition_source_topics}) {
      for (const detail::InternalTopic& topic : *topics) {
        std::vector<std::string> config;
        for (const auto& [name, value] : topic.config) config.push_back(fmt::format("{}={}", name, value));
        lines.insert(fmt::format("topic {} {} {{{}}}\n", subtopology.id, topic.name, fmt::join(config, ", ")));
      }
    }
  }
  return fmt::format("{}", fmt::join(lines, ""));
}

std::string new_records(TopologyTestDriver& driver) {
  std::string text;
  for (const std::string& topic : driver.produced_topic_names()) {
    // Java logs the keys of a suppression buffer in the order of a hash table.
    const bool is_unordered = topic.contains("SUPPRESS");
    std::multimap<std::string, std::string> lines;
    for (const Output& record : read_all(driver, topic)) {
      std::string line =
          fmt::format("  {} {} {} {}", topic, record.timestamp_ms, escaped(record.key), escaped(record.value));
      for (const auto& [name, value] : record.headers) line += fmt::format(" {}={}", name, escaped(value));
      lines.emplace(is_unordered ? escaped(record.key) : "", line + "\n");
    }
    for (const auto& [order, line] : lines) text += line;
  }
  return text;
}

}  // namespace

std::vector<Case> parse_cases(std::string_view text) {
  std::vector<Case> cases;
  std::istringstream lines{std::string(text)};
  for (std::string row; std::getline(lines, row);) {
    std::istringstream words(row);
    CaseLine line;
    words >> line.word;
    for (std::string option; words >> option;)
      line.options[option.substr(0, option.find('='))] = option.substr(option.find('=') + 1);
    if (line.word == "case") cases.emplace_back();
    if (!cases.empty()) cases.back().push_back(std::move(line));
  }
  return cases;
}

std::string transcript(const Case& lines) {
  std::string text = "case " + lines[0].text("seed") + "\n";
  const Topology topology = build_case(lines);
  Settings settings = settings_of(lines, 0);
  settings["__repeat.java.faults__"] = "true";
  Result<TopologyTestDriver> driver = TopologyTestDriver::open(topology, settings);
  if (!driver) return text + "invalid\n";
  text += topology.describe() + internal_topics(topology, settings);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!is_input(lines[i])) continue;
    text += fmt::format("line {}\n", i);
    if (!apply(*driver, lines[i])) return text + "failed\n";
    text += new_records(*driver);
  }
  return text;
}

std::string digests(std::string_view transcripts) {
  std::string text;
  while (!transcripts.empty()) {
    const std::size_t next = transcripts.find("\ncase ");
    const std::string_view one = transcripts.substr(0, next == std::string_view::npos ? next : next + 1);
    text += fmt::format("{} {:016x}\n", one.substr(5, one.find('\n') - 5), fixed_hash(one));
    transcripts.remove_prefix(one.size());
  }
  return text;
}

Result<std::map<std::string, std::string>> final_tables(const Case& lines, const RunOptions& options) {
  Result<TopologyTestDriver> driver =
      TopologyTestDriver::open(build_case(lines), settings_of(lines, options.cache_bytes));
  if (!driver) return driver.error();
  driver->set_auto_commit(false);
  int count = 0;
  for (const CaseLine& line : lines) {
    if (!is_input(line)) continue;
    Result<> done = apply(*driver, line);
    if (done && ++count % options.commit_every == 0) done = driver->commit();
    if (done && options.restart_every > 0 && count % options.restart_every == 0) done = driver->restart();
    if (!done) return done.error();
  }
  if (const Result<> done = driver->commit(); !done) return done.error();
  std::map<std::string, std::string> tables;
  for (const std::string& topic : driver->produced_topic_names()) {
    if (!topic.starts_with("out")) continue;
    for (const Output& record : read_all(*driver, topic)) {
      const std::string row = topic + " " + escaped(record.key);
      if (options.keeps_updates) {
        tables[row] += fmt::format(" {}@{}", escaped(record.value), record.timestamp_ms);
        continue;
      }
      record.value ? void(tables[row] = escaped(record.value)) : void(tables.erase(row));
    }
  }
  return tables;
}

}  // namespace dohle::v1::streams::testing
