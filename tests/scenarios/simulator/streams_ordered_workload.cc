// Drawn joins and windows behind repartition topics. No record is late in its input partition, so the final results
// must equal those of a batch computation, however the repartitions interleave the records.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "streams_workload.h"

namespace dohle::scenarios {
namespace {

// A record's value is its group, and becomes its key.
class OrderedWorkload final : public StreamsWorkload {
 public:
  OrderedWorkload(runtime::Random& random, std::int64_t wall_ms, bool has_bursts)
      : random_(&random),
        time_ms_(has_bursts ? wall_ms : wall_ms - kAgeMs),
        join_(one_of({"none", "none", "inner", "left"})),
        windows_(one_of({"tumbling", "hopping", "session"})),
        emit_(one_of({"update", "close", "suppress", "suppress"})),
        backlog_steps_(has_bursts || random.below(3) == 0 ? 0 : 300),
        repartitions_again_(random.below(2) == 0),
        regroups_(random.below(3) == 0) {
    const bool is_exactly_once = regroups_ || random.below(3) > 0;
    partitions = kUsedPartitions + 1;
    comparison = is_exactly_once ? "table" : "at_least";
    settle_seconds = 15;
    settings = {{"processing.guarantee", is_exactly_once ? "exactly_once_v2" : "at_least_once"},
                {"commit.interval.ms", is_exactly_once ? "200" : one_of({"300", "2000"})},
                {"statestore.cache.max.bytes", one_of({"0", "2000", "1000000"})}};
    description = fmt::format("join {}, repartition {}, {} windows, emit {}, regroup {}, backlog {}, {}", join_,
                              repartitions_again_, windows_, emit_, regroups_, backlog_steps_, settings);
    if (has_bursts) draw_producers();
  }

  [[nodiscard]] v1::streams::Topology topology(const std::string& prefix) const override {
    using v1::streams::Nullable;
    v1::streams::StreamsBuilder builder;
    const auto read = [&](const char* topic) {
      return builder.stream<std::string, std::string>(topic).select_key([](const std::string& group) { return group; });
    };
    const auto first = [](const std::string& left, Nullable<std::string> /*right*/) { return left; };
    const auto span = v1::streams::JoinWindows::of_time_difference_and_grace(Duration(kJoinMs), kGrace);
    auto stream = read("in");
    if (join_ == "inner") stream = stream.join(read("other"), first, span);
    if (join_ == "left") stream = stream.left_join(read("other"), first, span);
    if (repartitions_again_) stream = stream.repartition().repartition();
    const WindowCounts table = count_in_windows(stream.group_by_key());
    const auto text = [](std::int64_t count) { return std::to_string(count); };
    const auto is_result = [](const std::string& key, Nullable<std::string>) { return !key.starts_with("end"); };
    if (regroups_) {
      table.group_by([](const Key& key, std::int64_t count) { return std::pair(key.key, count); })
          .reduce([](std::int64_t sum, std::int64_t count) { return sum + count; },
                  [](std::int64_t sum, std::int64_t count) { return sum - count; })
          .to_stream()
          .map_values(text)
          .filter(is_result)
          .to(prefix + "out");
    } else {
      table.to_stream()
          .map_values(text)
          .select_key([](const Key& key, Nullable<std::string>) { return row_of(key.key, key.window); })
          .filter(is_result)
          .to(prefix + "out");
    }
    return builder.build();
  }

  [[nodiscard]] std::vector<StreamsInput> backlog() override {
    std::vector<StreamsInput> records;
    for (int step = 0; step < backlog_steps_; ++step) {
      if (step == backlog_steps_ / 3) add(records, "in", "fast", 0, time_ms_ + kFastClockMs);
      add_step(records);
    }
    return records;
  }

  [[nodiscard]] std::vector<StreamsInput> next_input(std::int64_t wall_ms) override {
    if (!producers_.empty()) return next_bursts(wall_ms);
    std::vector<StreamsInput> records;
    if (random_->below(100) == 0) add(records, "in", "end-of-time", 0, wall_ms + kFastClockMs);
    add_step(records);
    return records;
  }

  // Each join or window holds one round back. Its many keys reach every task.
  [[nodiscard]] std::vector<StreamsInput> last_input(std::int64_t /*wall_ms*/) override {
    compute_results();
    std::vector<StreamsInput> records;
    for (Producer& producer : producers_) producer.send(records);
    for (int round = 0; round < 4; ++round) {
      time_ms_ += producers_.empty() ? kFastClockMs : kFastClockMs / 6;  // brokers accept an hour ahead
      for (int i = 0; i < 24; ++i) {
        add(records, "in", fmt::format("end{}", i), i % kUsedPartitions, time_ms_);
        add(records, "other", fmt::format("end{}", i), i % kUsedPartitions, time_ms_);
      }
    }
    return records;
  }

 private:
  using Duration = v1::streams::Duration;
  using Key = v1::streams::Windowed<std::string>;
  using WindowCounts = v1::streams::KTable<Key, std::int64_t>;
  using Times = std::vector<std::int64_t>;
  static constexpr std::int32_t kUsedPartitions = 3;  // another one stays empty
  static constexpr std::int64_t kAgeMs = 10'800'000;
  static constexpr std::int64_t kFastClockMs = 1'800'000;
  static constexpr std::int64_t kMaxStepMs = 4000;
  static constexpr std::int64_t kWindowMs = 6000;
  static constexpr std::int64_t kJoinMs = 3000;
  static constexpr Duration kGrace{500};

  // Of one partition. It sends what it has collected once a period.
  struct Producer {
    std::int64_t period_ms = 0;
    std::int64_t due_ms = 0;
    std::vector<StreamsInput> collected = {};

    void send(std::vector<StreamsInput>& records) {
      records.insert(records.end(), collected.begin(), collected.end());
      collected.clear();
      due_ms += period_ms;
    }
  };

  // Their first bursts come at different times, and one producer may send at once.
  void draw_producers() {
    constexpr std::int64_t kMinuteMs = 60'000;
    for (std::int32_t partition = 0; partition < kUsedPartitions; ++partition) {
      const std::int64_t period_ms = partition == 0 && random_->below(2) == 0 ? 1 : kMinuteMs >> random_->below(2);
      producers_.push_back({period_ms, time_ms_ + static_cast<std::int64_t>(random_->below(period_ms))});
      description += fmt::format(", bursts every {} ms", period_ms);
    }
    time_ms_ -= kMinuteMs / 4;
    settings["stream.time.max.skew.ms"] = "-1";  // the last input is from the future
  }

  std::vector<StreamsInput> next_bursts(std::int64_t wall_ms) {
    std::vector<StreamsInput> events;
    while (time_ms_ + kMaxStepMs <= wall_ms) add_step(events);
    for (StreamsInput& event : events) producers_.at(event.partition.value_or(0)).collected.push_back(std::move(event));
    std::vector<StreamsInput> records;
    for (Producer& producer : producers_) {
      if (producer.due_ms <= wall_ms) producer.send(records);
    }
    return records;
  }

  std::string one_of(std::initializer_list<const char*> words) { return words.begin()[random_->below(words.size())]; }
  [[nodiscard]] std::int64_t advance_ms() const { return windows_ == "hopping" ? kWindowMs / 3 : kWindowMs; }
  static std::string row_of(const std::string& group, v1::streams::Window window) {
    return fmt::format("{}@{}-{}", group, window.start_ms, window.end_ms);
  }

  [[nodiscard]] WindowCounts count_in_windows(const v1::streams::KGroupedStream<std::string, std::string>& all) const {
    const auto count = [this](auto windowed) {
      if (emit_ == "close") windowed = windowed.emit_strategy(v1::streams::EmitStrategy::kOnWindowClose);
      const WindowCounts table = windowed.count();
      return emit_ == "suppress" ? table.suppress(v1::streams::Suppressed::until_window_closes()) : table;
    };
    if (windows_ == "session") return count(all.windowed_by(v1::streams::SessionWindows{Duration(kWindowMs), kGrace}));
    return count(all.windowed_by(v1::streams::TimeWindows{Duration(kWindowMs), Duration(advance_ms()), kGrace}));
  }

  void add(std::vector<StreamsInput>& records, const std::string& topic, const std::string& group,
           std::int32_t partition, std::int64_t time_ms) {
    if (topic == "other" && join_ == "none") return;
    records.push_back({topic, "key", group, time_ms, partition});
    if (!group.starts_with("end")) times_[topic][group].push_back(time_ms);
  }

  // The partitions have different rates, so their tasks advance at different speeds.
  void add_step(std::vector<StreamsInput>& records) {
    time_ms_ += static_cast<std::int64_t>(1 + random_->below(kMaxStepMs));
    for (std::int32_t partition = 0; partition < kUsedPartitions; ++partition) {
      for (const char* topic : {"in", "other"}) {
        if (random_->below(1 + 2 * partition) == 0) {
          add(records, topic, fmt::format("g{}", random_->below(6)), partition, time_ms_);
        }
      }
    }
  }

  [[nodiscard]] Times joined(const Times& left, const Times& right) const {
    Times results;
    for (const std::int64_t left_ms : left) {
      const std::size_t before = results.size();
      for (const std::int64_t right_ms : right) {
        if (std::abs(left_ms - right_ms) <= kJoinMs) results.push_back(std::max(left_ms, right_ms));
      }
      if (results.size() == before && join_ != "inner") results.push_back(left_ms);
    }
    std::ranges::sort(results);
    return results;
  }

  void compute_results() {
    for (const auto& [group, left] : times_["in"]) {
      const auto add_to = [this, name = group](v1::streams::Window window, std::int64_t count) {
        counts[regroups_ ? name : row_of(name, window)] += count;
      };
      const Times times = joined(left, times_["other"][group]);
      for (std::size_t i = 0, first = 0; i < times.size(); ++i) {
        if (windows_ != "session") {
          for (auto start = times[i] - times[i] % advance_ms(); start + kWindowMs > times[i]; start -= advance_ms()) {
            add_to({start, start + kWindowMs}, 1);
          }
        } else if (i + 1 == times.size() || times[i + 1] - times[i] > kWindowMs) {
          add_to({times[first], times[i]}, static_cast<std::int64_t>(i + 1 - first));
          first = i + 1;
        }
      }
    }
  }

  runtime::Random* random_;
  std::int64_t time_ms_;
  std::string join_;
  std::string windows_;
  std::string emit_;
  int backlog_steps_;
  bool repartitions_again_;
  bool regroups_;
  std::vector<Producer> producers_;                            // by partition, if they send in bursts
  std::map<std::string, std::map<std::string, Times>> times_;  // by topic and group
};

}  // namespace

std::unique_ptr<StreamsWorkload> draw_ordered_workload(runtime::Random& random, std::int64_t wall_ms, bool has_bursts) {
  return std::make_unique<OrderedWorkload>(random, wall_ms, has_bursts);
}

}  // namespace dohle::scenarios
