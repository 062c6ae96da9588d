#include "streams_workload.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include <dohle/streams/builder.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/topology_plan.h"
#include "differential.h"

namespace dohle::scenarios {
namespace {

namespace dsl = v1::streams;
using dsl::testing::Case;
using dsl::testing::CaseKind;
using dsl::testing::CaseLine;

// Whether each task sees its records in one order, if the source topics are written in lock step.
bool has_one_order(const dsl::Topology& topology) {
  const auto plan = dsl::detail::plan_topology(topology, {{"application.id", "app"}});
  return plan && std::ranges::all_of((*plan)->subtopologies, [](const dsl::detail::Subtopology& one) {
           const std::size_t repartitioned = one.repartition_source_topics.size();
           return !one.is_global && (repartitioned == 0 || (repartitioned == 1 && one.source_topics.empty()));
         });
}

// Without caches every output record is determined. With them the updates depend on the times of the commits, so only
// convergent topologies are drawn, and their final tables compared.
class DrawnTopology final : public StreamsWorkload {
 public:
  DrawnTopology(runtime::Random& random, std::int64_t wall_ms) : base_ms_(wall_ms - 60'000) {
    const bool is_cached = random.below(4) == 0;
    while (!adopt(random.below(1'000'000), is_cached ? CaseKind::kConvergent : CaseKind::kAny)) continue;
    comparison = is_cached ? "table" : "sequence";
    is_lock_step = true;
    settings = {{"processing.guarantee", "exactly_once_v2"}, {"statestore.cache.max.bytes", is_cached ? "3000" : "0"}};
    settings["stream.time.max.lag.ms"] = "0";  // with a watermark, timing decides which records are late
  }

  [[nodiscard]] dsl::Topology topology(const std::string& prefix) const override {
    Case lines = lines_;
    lines[0].options["prefix"] = prefix;
    return dsl::testing::build_case(lines);
  }

  [[nodiscard]] std::vector<StreamsInput> next_input(std::int64_t /*wall_ms*/) override {
    if (pending_.empty()) repeat_input();
    std::vector<StreamsInput> records;
    while (!pending_.empty() && (records.empty() || pending_.front().topic == records.back().topic)) {
      records.push_back(std::move(pending_.front()));
      pending_.pop_front();
    }
    return records;
  }

 private:
  bool adopt(std::uint64_t seed, CaseKind kind) {
    constexpr std::size_t kMinRows = 4;
    const std::string text = dsl::testing::generate_case(seed, kind);
    lines_ = dsl::testing::parse_cases(text).front();
    description = text.substr(0, std::min(text.find("\nin "), text.find("\ntick ")));
    for (CaseLine& line : lines_) line.options.erase("unlogged");
    // It appends the record's offset, which aborted transactions change.
    if (std::ranges::count(lines_, "process_values", &CaseLine::word) > 0) return false;
    if (kind == CaseKind::kAny && !has_one_order(topology(""))) return false;
    const auto tables = dsl::testing::final_tables(lines_, {.commit_every = 1000});
    return tables && tables->size() >= kMinRows;
  }

  // The case's input again, later. Short stretches are sorted by topic, which saves steps and adds late records.
  void repeat_input() {
    constexpr std::size_t kStretch = 12;
    std::int64_t first_ms = dsl::kEndOfTimeMs;
    for (const CaseLine& line : lines_) {
      if (line.word == "in") first_ms = std::min(first_ms, line.number("time"));
    }
    for (const CaseLine& line : lines_) {
      if (line.word != "in") continue;
      const auto field = [&](const char* name) {
        return line.has(name) ? std::optional(line.text(name)) : std::nullopt;
      };
      pending_.push_back({line.text("topic"), field("key"), field("value"), base_ms_ + line.number("time") - first_ms});
    }
    base_ms_ = std::ranges::max(pending_, {}, &StreamsInput::timestamp_ms).timestamp_ms;
    std::multimap<std::pair<std::size_t, std::string>, StreamsInput> sorted;
    for (const StreamsInput& input : pending_) sorted.emplace(std::pair(sorted.size() / kStretch, input.topic), input);
    pending_.clear();
    for (auto& [order, input] : sorted) pending_.push_back(std::move(input));
  }

  Case lines_;
  std::deque<StreamsInput> pending_;
  std::int64_t base_ms_;
};

// The input has the wall clock's time, so no record is late. A key is a group, and a value is "group:number".
class CountingTopology final : public StreamsWorkload {
 public:
  // With `is_slow`, event time advances in rare steps while records keep arriving. The tasks that hold records back
  // then never become idle, and those after them do.
  CountingTopology(runtime::Random& random, bool is_idle, bool is_slow)
      : random_(random), is_idle_(is_idle), is_slow_(is_slow) {
    for (auto count = random.below(3) + (is_idle && random.below(2) == 0 ? 1 : 0); count > 0; --count) {
      if (steps_.size() < kMaxSteps) steps_.push_back(one_of({"repartition", "join", "suppress"}));
    }
    if (is_slow) steps_ = {one_of({"join", "suppress"}), "repartition"};
    hold_ = dsl::Duration(500 + random.below(2500));
    emit_ =
        is_idle ? one_of({"update", "close", "suppress"}) : one_of({"table", "table", "update", "close", "suppress"});
    const bool holds = std::ranges::count(steps_, "repartition") != std::ssize(steps_);
    if (!is_idle && !holds && (emit_ == "table" || emit_ == "update")) partitions = 3;
    const bool is_exactly_once = random.below(is_idle ? 2 : 5) == 0;
    comparison = is_exactly_once ? "table" : "at_least";
    settle_seconds = is_idle ? 25 : 12;
    settings = {{"processing.guarantee", is_exactly_once ? "exactly_once_v2" : "at_least_once"},
                {"commit.interval.ms", is_exactly_once ? "200" : one_of({"300", "2000"})},
                {"statestore.cache.max.bytes", one_of({"0", "2000", "1000000"})}};
    if (!is_idle) settings["stream.time.max.skew.ms"] = "-1";  // the last input is from the future
    if (is_idle) settings["stream.time.idle.ms"] = is_slow ? "1000" : one_of({"200", "1000"});
    description = fmt::format("steps [{}] of {} ms, emit {}, {} partitions, {}", fmt::join(steps_, " "), hold_.count(),
                              emit_, partitions, settings);
  }

  [[nodiscard]] dsl::Topology topology(const std::string& prefix) const override {
    dsl::StreamsBuilder builder;
    Stream stream = builder.stream<std::string, std::string>("in");
    for (std::size_t i = 0; i < steps_.size(); ++i) stream = add_step(builder, stream, i);
    const auto text = [](std::int64_t count) { return std::to_string(count); };
    if (emit_ == "table") {
      stream.group_by_key().count().to_stream().map_values(text).to(prefix + "out");
      return builder.build();
    }
    auto windows = stream.group_by_key().windowed_by(
        dsl::TimeWindows::of_size_and_grace(dsl::Duration(kWindowMs), dsl::Duration(1000)));
    if (emit_ == "close") windows = windows.emit_strategy(dsl::EmitStrategy::kOnWindowClose);
    auto table = windows.count();
    if (emit_ == "suppress") table = table.suppress(dsl::Suppressed::until_window_closes());
    table.to_stream()
        .filter([](const dsl::Windowed<std::string>& key, std::int64_t) { return key.key != "end"; })
        .map([text](const dsl::Windowed<std::string>& key, std::int64_t count) {
          return std::pair(fmt::format("{}@{}", key.key, key.window.start_ms), text(count));
        })
        .to(prefix + "out");
    return builder.build();
  }

  [[nodiscard]] std::vector<StreamsInput> next_input(std::int64_t wall_ms) override {
    constexpr std::uint64_t kGroups = 25;
    constexpr std::int64_t kStepMs = 6000;
    if (!began_ms_) began_ms_ = wall_ms;
    if (is_slow_) wall_ms = *began_ms_ + (wall_ms - *began_ms_) / kStepMs * hold_.count();
    std::vector<StreamsInput> records;
    for (auto count = 1 + random_.below(4); count > 0; --count) {
      const std::string group = fmt::format("g{}", random_.below(1 + random_.below(kGroups)));
      records.push_back({"in", group, fmt::format("{}:{}", group, ++number_), wall_ms});
      ++counts[emit_ == "table" ? group : fmt::format("{}@{}", group, wall_ms - wall_ms % kWindowMs)];
    }
    return records;
  }

  // Each step holds one of these back, and the next one releases it.
  [[nodiscard]] std::vector<StreamsInput> last_input(std::int64_t wall_ms) override {
    std::vector<StreamsInput> records;
    for (std::size_t i = 0; !is_idle_ && i <= kMaxSteps; ++i) {
      records.push_back({"in", "end", fmt::format("end:{}", i), wall_ms += 60'000});
    }
    return records;
  }

 private:
  using Stream = dsl::KStream<std::string, std::string>;
  static constexpr std::size_t kMaxSteps = 2;
  static constexpr std::int64_t kWindowMs = 2000;

  std::string one_of(std::initializer_list<const char*> words) { return words.begin()[random_.below(words.size())]; }

  // Every step passes each record on exactly once, in the order of time.
  [[nodiscard]] Stream add_step(dsl::StreamsBuilder& builder, const Stream& stream, std::size_t index) const {
    if (steps_[index] == "repartition") return stream.repartition();
    if (steps_[index] == "join") {
      return stream.left_join(
          builder.stream<std::string, std::string>(fmt::format("empty{}", index)),
          [](const std::string& left, dsl::Nullable<std::string>) { return left; },
          dsl::JoinWindows::of_time_difference_with_no_grace(hold_));
    }
    return stream.select_key([](const std::string& value) { return value; })
        .to_table()
        .suppress(dsl::Suppressed::until_time_limit(hold_))
        .to_stream()
        .select_key([](const std::string& value) { return value.substr(0, value.find(':')); });
  }

  runtime::Random& random_;
  const bool is_idle_;
  const bool is_slow_;
  std::optional<std::int64_t> began_ms_;
  std::vector<std::string> steps_;
  dsl::Duration hold_{};
  std::string emit_;
  std::int64_t number_ = 0;
};

// A count whose updates wait in the cache, so that a frozen instance wakes up with some to flush.
class CachedCount final : public StreamsWorkload {
 public:
  explicit CachedCount(runtime::Random& random) : random_(random) {
    description = "a cached count";
    comparison = "at_least";
    partitions = 3;
    settings = {{"processing.guarantee", "at_least_once"}, {"commit.interval.ms", "2000"}};
  }

  [[nodiscard]] dsl::Topology topology(const std::string& prefix) const override {
    dsl::StreamsBuilder builder;
    const auto text = [](std::int64_t count) { return std::to_string(count); };
    builder.stream<std::string, std::string>("in").group_by_key().count().to_stream().map_values(text).to(prefix +
                                                                                                          "out");
    return builder.build();
  }

  // Few keys are in use at a time, so the last update of each is soon final.
  [[nodiscard]] std::vector<StreamsInput> next_input(std::int64_t wall_ms) override {
    std::vector<StreamsInput> records;
    for (int i = 0; i < 3; ++i) {
      records.push_back({"in", fmt::format("k{}", ++sent_ / 10 + random_.below(4)), "", wall_ms});
      ++counts[*records.back().key];
    }
    return records;
  }

 private:
  runtime::Random& random_;
  std::uint64_t sent_ = 0;
};

// A windowed count of which most records are late, so that one of them is the first after a restart.
class LateRecords final : public StreamsWorkload {
 public:
  explicit LateRecords(runtime::Random& random) : random_(random) {
    description = "late records";
    comparison = "sequence";
    settings = {{"processing.guarantee", "exactly_once_v2"}, {"statestore.cache.max.bytes", "0"}};
    settings["stream.time.max.skew.ms"] = "-1";  // the late records would outvote the others
  }

  [[nodiscard]] dsl::Topology topology(const std::string& prefix) const override {
    dsl::StreamsBuilder builder;
    builder.stream<std::string, std::string>("in")
        .group_by_key()
        .windowed_by(dsl::TimeWindows::of_size_with_no_grace(dsl::Duration(2000)))
        .count()
        .to_stream()
        .map([](const dsl::Windowed<std::string>& key, std::int64_t count) {
          return std::pair(std::to_string(key.window.start_ms), std::to_string(count));
        })
        .to(prefix + "out");
    return builder.build();
  }

  [[nodiscard]] std::vector<StreamsInput> next_input(std::int64_t wall_ms) override {
    const auto record = [&] { return StreamsInput{"in", "k", "", wall_ms - (random_.below(4) == 0 ? 0 : 60'000)}; };
    return {record(), record()};
  }

 private:
  runtime::Random& random_;
};

}  // namespace

std::unique_ptr<StreamsWorkload> draw_streams_workload(const std::string& kind, runtime::Random& random,
                                                       std::int64_t wall_ms) {
  if (kind == "exact") return std::make_unique<DrawnTopology>(random, wall_ms);
  if (kind == "cached") return std::make_unique<CachedCount>(random);
  if (kind == "ordered" || kind == "bursts") return draw_ordered_workload(random, wall_ms, kind == "bursts");
  if (kind == "late") return std::make_unique<LateRecords>(random);
  return std::make_unique<CountingTopology>(random, kind == "idle" || kind == "held", kind == "held");
}

}  // namespace dohle::scenarios
