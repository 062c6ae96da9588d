#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <base/hash_map.h>
#include <fmt/format.h>

#include "differential.h"

namespace dohle::v1::streams::testing {
namespace {

// The golden digests depend on every draw, so each one is a statement or an operand of `&&`, `||` or `?:`: the order in
// which arguments are evaluated differs between compilers.
class Generator {
 public:
  Generator(std::uint64_t seed, CaseKind kind) : state_(seed * 0x9e3779b97f4a7c15ULL), kind_(kind) {
    text_ = fmt::format("case seed={}", seed);
    put("interval", chance(20) ? 1000 : 0);
  }

  std::string generate() {
    add_stream();
    add_table();
    for (int count = 1 + below(7); count > 0; --count) add_operator();
    for (const Table& table : tables_) {
      if (is_convergent() || !used_.contains(table.id)) sink(begin("to_stream", table.id));
    }
    for (const int stream : streams_) {
      if (!is_convergent() && !used_.contains(stream)) sink(stream);
    }
    add_input();
    return text_ + "\n";
  }

 private:
  struct Table {
    int id = 0;
    std::int64_t history_ms = -1;
  };

  int below(std::size_t bound) { return static_cast<int>(mix_hash(state_ += 0x632be59bd9b4e019ULL) % bound); }
  bool chance(int percent) { return below(100) < percent; }
  template <typename T>
  T any(const std::vector<T>& items) {
    return chance(50) ? items.back() : items[below(items.size())];
  }
  const char* one_of(std::initializer_list<const char*> words) { return words.begin()[below(words.size())]; }
  [[nodiscard]] bool is_convergent() const { return kind_ == CaseKind::kConvergent; }
  std::int64_t duration(int bound) {
    return kind_ == CaseKind::kExtremeTime && chance(30) ? kEndOfTimeMs >> below(3) : below(bound);
  }

  template <typename T>
  void put(std::string_view name, const T& value) {
    text_ += fmt::format(" {}={}", name, value);
  }
  void use(std::string_view name, int id) {
    used_.insert(id);
    put(name, id);
  }
  int begin(std::string_view word, int input = 0) {
    text_ += fmt::format("\n{} id={}", word, ++id_);
    if (input != 0) use("in", input);
    put("p", below(50));
    if (chance(25)) put("name", fmt::format("n{}", id_));
    return id_;
  }
  void sink(int stream) { put("topic", fmt::format("out{}", begin("to", stream))); }
  void topic() { put("topic", topics_.emplace_back(fmt::format("t{}", id_))); }

  // Returns the history if the store is versioned, else -1.
  std::int64_t materialize(bool may_be_versioned) {
    if (chance(45)) return -1;
    put("store", chance(25) ? "" : fmt::format("s{}", id_));
    if (text_.back() == '=' || !may_be_versioned || is_convergent() || !chance(25)) {
      if (!is_convergent() && chance(10)) put("unlogged", 1);
      return -1;
    }
    const std::int64_t history_ms = duration(60);
    put("history", history_ms);
    return history_ms;
  }

  void add_stream() {
    streams_.push_back(begin("stream"));
    topic();
    if (chance(15)) put("topic2", topics_.emplace_back(fmt::format("u{}", id_)));
  }
  Table add_table() {
    const int id = begin("table");
    topic();
    return tables_.emplace_back(Table{id, materialize(true)});
  }
  int other_stream() {
    if (chance(50)) add_stream();
    return any(streams_);
  }
  // While Java emits a suppressed update, a join that looks up the same table still sees the previous value.
  Table other_table() { return has_suppressed_table_ || chance(50) ? add_table() : any(tables_); }

  void add_operator() {
    const int choice = below(is_convergent() ? 70 : 100);
    if (choice < 12) return add_stateless();
    if (choice < 32) return add_aggregate();
    if (choice < 36) return add_cogroup();
    if (choice < 40) {
      const int id = begin("to_table", any(streams_));
      return tables_.push_back({id, materialize(true)});
    }
    if (choice < 49) return add_table_operator();
    if (choice < 56) return add_regrouping();
    if (choice < 70) return add_table_join(choice < 63);
    if (choice < 74) return streams_.push_back(begin("to_stream", any(tables_).id));
    if (choice < 78) return add_suppress();
    if (choice < 88) return add_stream_join();
    if (choice < 96) return add_lookup_join();
    add_processor();
  }

  void add_stateless() {
    const int input = any(streams_);
    if (chance(15) && !is_convergent()) {
      const int other = other_stream();
      streams_.push_back(begin("merge", input));
      use("other", other);
    } else if (chance(12)) {
      streams_.push_back(begin("split", input));
      streams_.push_back(++id_);
      if (chance(50)) put("default", streams_.emplace_back(++id_));
    } else {
      const char* word = one_of({"filter", "filter_not", "select_key", "map", "map_values", "flat_map",
                                 "flat_map_values", "peek", "select_key", "repartition"});
      // Records that overtake each other in repartition topics would change an order-dependent aggregate.
      streams_.push_back(begin(is_convergent() ? one_of({"filter", "map_values", "flat_map_values"}) : word, input));
    }
  }

  int add_group(int input, bool must_be_named) {
    const int id = begin(chance(50) ? "group_by_key" : "group_by", input);
    if (must_be_named) put("name", fmt::format("g{}", id));
    return id;
  }

  // Returns whether the aggregation has windows.
  bool put_windows(bool is_cogroup) {
    if (chance(30)) return false;
    const std::string kind = one_of({"time", "time", "sliding", "session"});
    const std::int64_t size_ms = std::max<std::int64_t>(1, duration(25));
    put("windows", kind);
    put("size", size_ms);
    put("advance", chance(50) ? size_ms : std::max<std::int64_t>(1, size_ms / (1 + below(4))));
    put("grace", is_convergent() ? 10'000 : chance(30) ? 0 : duration(30));
    if (is_convergent()) return true;
    // When one input of a cogroup lags, Java aggregates its records into windows that the store has dropped.
    if (is_cogroup && kind_ == CaseKind::kAny) put("retention", 1'000'000);
    if (!is_cogroup && chance(30)) {
      put("on_close", 1);
      // Java loses the final result of a window that expires in the same step in which it closes.
      if (kind_ == CaseKind::kAny) put("retention", 1'000'000);
    } else if (chance(35)) {
      put("suppress", 1);
    }
    return true;
  }

  void finish_aggregate(int id, bool is_cogroup) {
    const bool is_windowed = put_windows(is_cogroup);
    const std::int64_t history_ms = materialize(!is_windowed);
    if (!is_windowed) return tables_.push_back({id, history_ms});
    if (!is_convergent()) streams_.push_back(id);
  }

  void add_aggregate() {
    const int group = add_group(any(streams_), false);
    for (int count = chance(20) ? 2 : 1; count > 0; --count) {
      const std::string word = one_of({"count", "reduce", "aggregate"});
      finish_aggregate(begin(word, group), false);
    }
  }

  void add_cogroup() {
    if (is_convergent()) return;
    const int first = add_group(any(streams_), false);
    const int second = add_group(other_stream(), true);
    const int id = begin("cogroup", first);
    put("other", second);
    finish_aggregate(id, true);
  }

  void add_table_operator() {
    Table table = any(tables_);
    table.id = begin(one_of({"table_filter", "table_filter_not", "table_map_values"}), table.id);
    const std::size_t size = text_.size();
    const std::int64_t history_ms = materialize(true);
    if (text_.size() != size) table.history_ms = history_ms;
    tables_.push_back(table);
  }

  void add_suppress() {
    const Table table = any(tables_);
    if (table.history_ms >= 0) return;
    has_suppressed_table_ = true;
    tables_.push_back({begin("suppress", table.id)});
    put("limit", duration(30));
    if (chance(30)) put("records", 1 + below(3));
    if (chance(20)) put("bytes", 50 + below(200));
  }

  void add_regrouping() {
    const Table table = any(tables_);
    const int group = begin("table_group_by", table.id);
    for (int count = chance(20) ? 2 : 1; count > 0; --count) {
      const char* word = is_convergent() ? "table_count" : one_of({"table_count", "table_reduce", "table_aggregate"});
      const int id = begin(word, group);
      // Whether a group that has become empty exists depends on the updates that were forwarded.
      if (is_convergent()) put("drop_zero", 1);
      tables_.push_back({id, materialize(true)});
    }
  }

  void add_table_join(bool is_by_key) {
    const Table left = any(tables_);
    const Table right = other_table();
    const int id = begin(is_by_key ? "table_join" : "foreign_key_join", left.id);
    use("other", right.id);
    put("kind", is_by_key ? one_of({"inner", "left", "outer"}) : one_of({"inner", "left"}));
    tables_.push_back({id, materialize(true)});
  }

  void add_stream_join() {
    const int left = any(streams_);
    const int right = other_stream();
    streams_.push_back(begin("stream_join", left));
    use("other", right);
    put("kind", one_of({"inner", "left", "outer"}));
    const std::int64_t before_ms = duration(20);
    put("before", before_ms);
    put("after", chance(50) ? before_ms : duration(20));
    put("grace", chance(30) ? 0 : duration(20));
    if (chance(30)) put("store", fmt::format("s{}", id_));
  }

  void add_lookup_join() {
    int left = any(streams_);
    if (chance(25)) {
      const int global = begin("global_table");
      topic();
      materialize(false);
      streams_.push_back(begin("global_join", left));
      put("other", global);
    } else {
      Table table = other_table();
      if (chance(25)) {
        table = {begin("table"), 20 + below(40)};
        topic();
        put("store", fmt::format("s{}", id_));
        put("history", table.history_ms);
      }
      const bool has_grace = table.history_ms >= 20 && chance(70);
      if (has_grace) left = begin("drop_null_keys", left);  // Java's buffer fails on them
      streams_.push_back(begin("stream_table_join", left));
      put("other", table.id);
      if (has_grace) put("grace", below(20));
    }
    put("kind", one_of({"inner", "left"}));
  }

  void add_processor() {
    const int input = any(streams_);
    if (chance(40)) return streams_.push_back(begin("process_values", input));
    const int id = begin("process", input);
    put("retention", 5 + below(40));
    // Several of Java's operators fail on a record that has no source topic.
    if (chance(50)) return streams_.push_back(id);
    put("punctuate", 1 + below(30));
    sink(id);
  }

  void add_input() {
    std::int64_t clock_ms = chance(50) ? 0 : 1000;
    const int disorder = is_convergent() || chance(70) ? 1 + below(40) : 0;
    for (int count = 20 + below(is_convergent() ? 120 : 40); count > 0; --count) {
      if (chance(8)) text_ += fmt::format("\ntick ms={}", below(1500));
      clock_ms += chance(4) ? below(100) : below(6);
      text_ += "\nin topic=" + topics_[below(topics_.size())];
      const std::int64_t time_ms = std::max<std::int64_t>(0, clock_ms - (chance(35) ? below(disorder + 1) : 0));
      put("time", kind_ == CaseKind::kExtremeTime && count < 15 && chance(50) ? (kEndOfTimeMs >> below(2)) - below(30)
                                                                              : time_ms);
      if (chance(93)) put("key", one_of({"a", "b", "c", "ab", "a", "b", ""}));
      if (chance(85)) put("value", chance(3) ? "" : fmt::format("v{}", below(30)));
      if (chance(20)) put("header", below(10));
    }
  }

  std::uint64_t state_;
  CaseKind kind_;
  std::string text_;
  int id_ = 0;
  std::vector<int> streams_;
  bool has_suppressed_table_ = false;
  std::vector<Table> tables_;
  std::vector<std::string> topics_;
  std::set<int> used_;
};

}  // namespace

std::string generate_case(std::uint64_t seed, CaseKind kind) { return Generator(seed, kind).generate(); }

}  // namespace dohle::v1::streams::testing
