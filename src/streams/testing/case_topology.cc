// The DSL calls of a case. tests/java/StreamsCases.java has the same functions.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>

#include "differential.h"

namespace dohle::v1::streams::testing {
namespace {

using Text = std::string;
using MaybeText = std::optional<Text>;
using In = Nullable<Text>;
using Stream = KStream<Text, Text>;
using Table = KTable<Text, Text>;

Text show(In text) { return text.value_or("~"); }
Text clip(const Text& text) { return text.size() > 20 ? text.substr(text.size() - 20) : text; }
std::int64_t draw(In key, In value, std::int64_t p, std::int64_t bound) {
  for (const char c : show(key) + "|" + show(value)) p = (p * 31 + c) % 1'000'003;
  return p % bound;
}
MaybeText new_key(In key, In value, std::int64_t p) {
  const MaybeText keys[] = {"a", "b", "c", "ab", "a", "b", "c", std::nullopt};
  return keys[draw(key, value, p, 8)];
}
MaybeText new_value(In key, In value, std::int64_t p) {
  return draw(key, value, p + 1, 12) == 0 ? MaybeText() : clip(show(value) + "m");
}
MaybeText combine(In a, const char* sign, In b, std::int64_t p) {
  return p % 4 == 0 && draw(a, b, p, 10) == 0 ? MaybeText() : clip(show(a) + sign + show(b));
}

auto predicate(std::int64_t p) {
  return [p](In key, In value) { return draw(key, value, p, 3) != 0; };
}
auto key_mapper(std::int64_t p) {
  return [p](In key, In value) { return new_key(key, value, p); };
}
auto value_mapper(std::int64_t p) {
  return [p](In key, In value) { return new_value(key, value, p); };
}
auto pair_mapper(std::int64_t p) {
  return [p](In key, In value) { return std::pair(new_key(key, value, p), new_value(key, value, p)); };
}
auto combiner(const char* sign, std::int64_t p) {
  return [sign, p](In a, In b) { return combine(a, sign, b, p); };
}
auto aggregator(const char* sign, std::int64_t p) {
  return [sign, p](In /*key*/, In value, In aggregate) { return combine(aggregate, sign, value, p); };
}
Text initializer() { return "0"; }
Text count_text(std::int64_t count) { return std::to_string(count); }

// Writes all three kinds of stores, and forwards what their queries return.
class StoreExerciser final : public Processor<Text, Text> {
 public:
  explicit StoreExerciser(CaseLine line) : line_(std::move(line)) {}

  void init() override {
    values_ = context().get_state_store<KeyValueStore<Text, Text>>("kv" + line_.text("id"));
    windows_ = context().get_state_store<WindowStore<Text, Text>>("win" + line_.text("id"));
    sessions_ = context().get_state_store<SessionStore<Text, Text>>("ses" + line_.text("id"));
    if (!line_.has("punctuate")) return;
    context().schedule(Duration(line_.number("punctuate")), PunctuationType::kStreamTime, [this](std::int64_t) {
      for (const auto& entry : values_.reverse_all()) forward(entry.key, entry.value);
    });
    context().schedule(Duration(line_.number("punctuate") * 50), PunctuationType::kWallClockTime,
                       [this](std::int64_t time_ms) { forward("clock", std::to_string(time_ms)); });
  }

  void process(const Record<Text, Text>& record) override {
    if (!record.key) return;
    const std::int64_t time_ms = record.timestamp_ms;
    values_.put(*record.key, record.value);
    windows_.put(*record.key, record.value, time_ms - time_ms % 3);
    sessions_.put(*record.key, {time_ms - time_ms % 4, time_ms}, record.value);
    Text seen;
    for (const auto& entry : values_.range("ab", "c")) seen += entry.value;
    for (const auto& entry : windows_.backward_fetch(*record.key, time_ms - 20, time_ms)) seen += entry.value;
    for (const auto& entry : sessions_.find_sessions(*record.key, time_ms - 9, time_ms)) seen += entry.value;
    forward(record.key, std::to_string(draw({}, In(&seen), 0, 1000)), {.timestamp_ms = time_ms - time_ms % 2});
  }

 private:
  CaseLine line_;
  KeyValueStore<Text, Text> values_;
  WindowStore<Text, Text> windows_;
  SessionStore<Text, Text> sessions_;
};

class OffsetAppender final : public FixedKeyProcessor<Text, Text> {
  void process(const Record<Text, Text>& record) override {
    forward(record, clip(show(record.value) + "@" + std::to_string(context().record_metadata()->offset)));
  }
};

class CaseBuilder {
 public:
  Topology build(const Case& lines) {
    prefix_ = lines[0].text("prefix");
    for (const CaseLine& line : lines) {
      if (line.word == "case" || line.word == "in" || line.word == "tick") continue;
      line_ = line;
      id_ = line.number("id");
      p_ = line.number("p");
      named_ = Named(line.text("name"));
      if (!add_source() && !add_stream_operator() && !add_aggregation() && !add_table_operator()) add_join();
    }
    return builder_.build({{"topology.optimization", lines[0].text("optimization")}});
  }

 private:
  [[nodiscard]] bool is(std::string_view word) const { return line_.word == word; }
  [[nodiscard]] Duration duration(const Text& name) const { return Duration(line_.number(name)); }
  [[nodiscard]] Stream stream(const Text& name = "in") const { return streams_.at(line_.number(name)); }
  [[nodiscard]] Table table(const Text& name = "in") const { return tables_.at(line_.number(name)); }
  [[nodiscard]] bool has_store() const { return line_.has("store") || line_.has("retention"); }
  bool keep(const Stream& result) { return streams_.emplace(id_, result).second; }
  bool keep(const Table& result) { return tables_.emplace(id_, result).second; }
  bool keep(KTable<Text, std::int64_t> counts) {
    if (line_.has("drop_zero")) counts = counts.filter([](std::int64_t count) { return count != 0; });
    return keep(counts.map_values(count_text));
  }
  template <typename V>
  bool keep(KTable<Windowed<Text>, V> result) {
    if (line_.has("suppress")) result = result.suppress(Suppressed::until_window_closes());
    const auto updates = result.to_stream();
    updates.to(prefix_ + "out" + line_.text("id"));
    return keep(updates.map([](const Windowed<Text>& key, Nullable<V> value) {
      const Text window = std::to_string(key.window.start_ms) + "/" + std::to_string(key.window.end_ms);
      return std::pair(key.key, value ? MaybeText(window) : MaybeText());
    }));
  }

  template <typename V = Text>
  [[nodiscard]] Materialized<Text, V> store() const {
    Materialized<Text, V> options{.name = line_.text("store"), .logging = !line_.has("unlogged")};
    if (line_.has("history")) options.history_retention = duration("history");
    if (line_.has("retention")) options.retention = duration("retention");
    return options;
  }

  bool add_source() {
    const Consumed<Text, Text> consumed{.name = named_.name()};
    std::vector<Text> topics = {line_.text("topic")};
    if (line_.has("topic2")) topics.push_back(line_.text("topic2"));
    if (is("stream")) return keep(builder_.stream(topics, consumed));
    if (is("table")) return keep(builder_.table(topics[0], store(), consumed));
    return is("global_table") && globals_.emplace(id_, builder_.global_table(topics[0], store(), consumed)).second;
  }

  bool add_stream_operator() {
    if (is("filter")) return keep(stream().filter(predicate(p_), named_));
    if (is("filter_not")) return keep(stream().filter_not(predicate(p_), named_));
    if (is("drop_null_keys")) return keep(stream().filter([](In key, In) { return key.has_value(); }, named_));
    if (is("select_key")) return keep(stream().select_key(key_mapper(p_), named_));
    if (is("map")) return keep(stream().map(pair_mapper(p_), named_));
    if (is("map_values")) return keep(stream().map_values(value_mapper(p_), named_));
    if (is("flat_map")) {
      const auto mapper = [p = p_](In key, In value) {
        std::vector<std::pair<MaybeText, MaybeText>> pairs;
        for (auto i = draw(key, value, p, 3); i > 0; --i) pairs.push_back(pair_mapper(p + i)(key, value));
        return pairs;
      };
      return keep(stream().flat_map(mapper, named_));
    }
    if (is("flat_map_values")) {
      const auto mapper = [p = p_](In key, In value) {
        return std::vector(draw(key, value, p, 3), new_value(key, value, p));
      };
      return keep(stream().flat_map_values(mapper, named_));
    }
    if (is("peek")) return keep(stream().peek([](const Text&) {}, named_));
    if (is("merge")) return keep(stream().merge(stream("other"), named_));
    if (is("repartition")) return keep(stream().repartition({.name = named_.name()}));
    if (is("to_table")) return keep(stream().to_table(store(), named_));
    if (is("process_values"))
      return keep(stream().process_values([] { return std::make_unique<OffsetAppender>(); }, {}, named_));
    if (is("process")) {
      const Text id = line_.text("id");
      builder_.add_state_store(StoreBuilder::key_value<Text, Text>("kv" + id));
      builder_.add_state_store(StoreBuilder::window<Text, Text>("win" + id, duration("retention"), Duration(3)));
      builder_.add_state_store(StoreBuilder::session<Text, Text>("ses" + id, duration("retention")));
      const auto supplier = [line = line_] { return std::make_unique<StoreExerciser>(line); };
      return keep(stream().process(supplier, {"kv" + id, "win" + id, "ses" + id}, named_));
    }
    if (is("split")) {
      const auto branches = stream().split(named_);
      streams_.emplace(id_, branches.branch(predicate(p_)));
      streams_.emplace(id_ + 1, branches.branch(predicate(p_ + 1), Named("-second")));
      if (line_.has("default")) streams_.emplace(id_ + 2, branches.default_branch());
    }
    if (is("to")) stream().to(prefix_ + line_.text("topic"), {.name = named_.name()});
    return is("split") || is("to");
  }

  // Calls `add` with the input in the windows of the line, and the merger if they need one.
  template <typename Input, typename Add>
  bool with_windows(const Input& input, const Add& add) {
    const Text kind = line_.text("windows");
    if (kind == "time")
      return add(input.windowed_by(TimeWindows{duration("size"), duration("advance"), duration("grace")}));
    if (kind == "sliding") return add(input.windowed_by(SlidingWindows{duration("size"), duration("grace")}));
    if (kind == "session")
      return add(input.windowed_by(SessionWindows{duration("size"), duration("grace")}), combiner("&", 1));
    return add(input);
  }

  bool add_aggregation() {
    const Grouped<Text, Text> grouped{.name = named_.name()};
    if (is("group_by_key")) return groups_.emplace(id_, stream().group_by_key(grouped)).second;
    if (is("group_by")) return groups_.emplace(id_, stream().group_by(key_mapper(p_), grouped)).second;
    if (is("cogroup")) {
      const auto both = groups_.at(line_.number("in"))
                            .cogroup<Text>(aggregator("+", p_))
                            .cogroup(groups_.at(line_.number("other")), aggregator("*", p_));
      return with_windows(both, [&](const auto& input, auto... merger) {
        return keep(input.aggregate(initializer, merger..., store(), named_));
      });
    }
    if (!is("count") && !is("reduce") && !is("aggregate")) return false;
    // NOLINTNEXTLINE(performance-unnecessary-value-param): some instantiations assign to it
    return with_windows(groups_.at(line_.number("in")), [&](auto input, auto... merger) {
      if constexpr (requires { input.emit_strategy(EmitStrategy::kOnWindowClose); }) {
        if (line_.has("on_close")) input = input.emit_strategy(EmitStrategy::kOnWindowClose);
      }
      if (is("count")) return keep(has_store() ? input.count(store<std::int64_t>(), named_) : input.count(named_));
      if (is("reduce")) return keep(input.reduce(combiner("+", p_), store(), named_));
      return keep(input.aggregate(initializer, aggregator("+", p_), merger..., store(), named_));
    });
  }

  bool add_table_operator() {
    const auto test = predicate(p_);
    if (is("to_stream")) return keep(table().to_stream(named_));
    if (is("table_filter"))
      return keep(has_store() ? table().filter(test, store(), named_) : table().filter(test, named_));
    if (is("table_filter_not"))
      return keep(has_store() ? table().filter_not(test, store(), named_) : table().filter_not(test, named_));
    if (is("table_map_values"))
      return keep(has_store() ? table().map_values(value_mapper(p_), store(), named_)
                              : table().map_values(value_mapper(p_), named_));
    if (is("suppress")) {
      BufferConfig buffer;
      if (line_.has("records")) buffer.max_records = line_.number("records");
      if (line_.has("bytes")) buffer.max_bytes = line_.number("bytes");
      const Text name = named_.name().empty() ? "" : "SUPPRESS" + named_.name();
      return keep(table().suppress(Suppressed::until_time_limit(duration("limit"), buffer).with_name(name)));
    }
    if (is("table_group_by"))
      return table_groups_.emplace(id_, table().group_by(pair_mapper(p_), {.name = named_.name()})).second;
    const auto group = [&] { return table_groups_.at(line_.number("in")); };
    if (is("table_count")) return keep(group().count(store<std::int64_t>(), named_));
    if (is("table_reduce")) return keep(group().reduce(combiner("+", p_), combiner("-", p_), store(), named_));
    return is("table_aggregate") &&
           keep(group().aggregate(initializer, aggregator("+", p_), aggregator("-", p_), store(), named_));
  }

  template <typename Input, typename... Arguments>
  bool join(const Input& input, const Arguments&... arguments) {
    if constexpr (requires { input.outer_join(arguments...); }) {
      if (line_.text("kind") == "outer") return keep(input.outer_join(arguments...));
    }
    return keep(line_.text("kind") == "left" ? input.left_join(arguments...) : input.join(arguments...));
  }

  bool add_join() {
    const auto joiner = combiner(",", p_);
    if (is("stream_join")) {
      return join(stream(), stream("other"), joiner,
                  JoinWindows{duration("before"), duration("after"), duration("grace")},
                  StreamJoined<Text, Text, Text>{.name = named_.name(), .store_name = line_.text("store")});
    }
    if (is("stream_table_join")) {
      Joined<Text, Text> joined{.name = named_.name()};
      if (line_.has("grace")) joined.grace_period = duration("grace");
      return join(stream(), table("other"), joiner, joined);
    }
    if (is("global_join")) return join(stream(), globals_.at(line_.number("other")), key_mapper(p_), joiner, named_);
    if (is("foreign_key_join"))
      return join(table(), table("other"), key_mapper(p_), joiner, TableJoined<Text, Text>{.name = named_.name()},
                  store());
    return has_store() ? join(table(), table("other"), joiner, store(), named_)
                       : join(table(), table("other"), joiner, named_);
  }

  StreamsBuilder builder_;
  Text prefix_;
  std::map<std::int64_t, Stream> streams_;
  std::map<std::int64_t, Table> tables_;
  std::map<std::int64_t, GlobalKTable<Text, Text>> globals_;
  std::map<std::int64_t, KGroupedStream<Text, Text>> groups_;
  std::map<std::int64_t, KGroupedTable<Text, Text>> table_groups_;
  // Of the current line.
  CaseLine line_;
  std::int64_t id_ = 0;
  std::int64_t p_ = 0;
  Named named_;
};

}  // namespace

Topology build_case(const Case& lines) { return CaseBuilder().build(lines); }

}  // namespace dohle::v1::streams::testing
