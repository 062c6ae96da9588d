// TopologyTestDriver: runs a topology in the calling thread, without a broker, disk or clock.
//
//   auto driver = TopologyTestDriver::open(topology);
//   auto lines = driver->create_input_topic<std::string, std::string>("lines");
//   auto counts = driver->create_output_topic<std::string, std::int64_t>("word-counts");
//   ASSERT_TRUE(lines.pipe_input(std::nullopt, "to be or not to be"));
//   EXPECT_EQ(counts.read_key_values_to_map()->at("be"), 2);
//
// Every topic has one partition, and all sub-topologies run in one task, so the driver cannot reveal partitioning
// errors. A call returns when all its consequences have been processed, including records that the topology writes and
// reads back. After an error from processing, the driver stays failed and returns that error again. The driver, its
// topics and its stores are not thread-safe.
//
// Unlike an application, and like Java's driver, it looks for closed windows of EmitStrategy::kOnWindowClose and for
// unmatched join records at most once a second by its wall clock. Advance the clock by a second before the record that
// closes a window, or set `__emit.interval.ms.kstreams.windowed.aggregation__` and
// `__emit.interval.ms.kstreams.outer.join.spurious.results.fix__` to 0. An unmatched record can also wait for one more
// join window. Records have no size limit, so the production exception handler is never called.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/streams/topology.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// A copy of a record that the topology has written. An empty optional stands for null.
template <typename K, typename V>
struct TestRecord {
  std::optional<K> key = {};
  std::optional<V> value = {};
  std::int64_t timestamp_ms = 0;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  friend bool operator==(const TestRecord&, const TestRecord&) = default;
};

namespace detail {

class TestDriverCore;
using TestBytes = TestRecord<std::string, std::string>;

[[nodiscard]] Result<> pipe(TestDriverCore& driver, const std::string& topic, const DataType& key_type,
                            const DataType& value_type, const RawRecord& record, bool has_timestamp);
[[nodiscard]] std::vector<TestBytes> take_output(TestDriverCore& driver, const std::string& topic);

}  // namespace detail

// Writes records to a source topic. Valid as long as its driver, also after a move or restart() of the driver.
template <typename K, typename V>
class TestInputTopic {
 public:
  // For the library; use TopologyTestDriver::create_input_topic().
  TestInputTopic(detail::TestDriverCore& driver, std::string topic, const Serde<K>& key, const Serde<V>& value)
      : driver_(&driver), topic_(std::move(topic)), key_(key.type()), value_(value.type()) {}

  // Serializes and processes one record; key and value may be null. Its timestamp defaults to the driver's wall clock,
  // which this call does not advance. Returns the error of a serde or of processing, or kUnknownTopicOrPartition if the
  // topology does not read the topic. A record that is dropped or skipped is not an error; see
  // TopologyTestDriver::dropped_records().
  Result<> pipe_input(NullableArgument<K> key, NullableArgument<V> value, std::optional<std::int64_t> timestamp_ms = {},
                      const std::vector<Header>& headers = {}) const {
    return detail::pipe(*driver_, topic_, key_, value_, {key.get(), value.get(), timestamp_ms.value_or(0), headers},
                        timestamp_ms.has_value());
  }

 private:
  detail::TestDriverCore* driver_;
  std::string topic_;
  detail::DataType key_;
  detail::DataType value_;
};

// Reads what the topology has written to a topic. Valid as long as its driver. A read removes the records, also for
// other objects that read the same topic.
template <typename K, typename V>
class TestOutputTopic {
 public:
  // For the library; use TopologyTestDriver::create_output_topic().
  TestOutputTopic(detail::TestDriverCore& driver, std::string topic, Serde<K> key, Serde<V> value)
      : driver_(&driver), topic_(std::move(topic)), key_(std::move(key)), value_(std::move(value)) {}

  // The records written since the last read, in order. If one cannot be deserialized, returns the error and discards
  // them all.
  [[nodiscard]] Result<std::vector<TestRecord<K, V>>> read_records() const {
    std::vector<TestRecord<K, V>> records;
    for (detail::TestBytes& bytes : detail::take_output(*driver_, topic_)) {
      TestRecord<K, V> record{{}, {}, bytes.timestamp_ms, std::move(bytes.headers)};
      if (const Result<> read = decode(key_, bytes.key, record.key); !read) return read.error();
      if (const Result<> read = decode(value_, bytes.value, record.value); !read) return read.error();
      records.push_back(std::move(record));
    }
    return records;
  }
  // Like read_records(), but returns the last value of each key, without deleted and null keys. Records of earlier
  // reads are not included.
  [[nodiscard]] Result<std::map<K, V>> read_key_values_to_map() const {
    Result<std::vector<TestRecord<K, V>>> records = read_records();
    if (!records) return records.error();
    std::map<K, V> table;
    for (TestRecord<K, V>& record : *records) {
      if (record.key) table.erase(*record.key);
      if (record.key && record.value) table.emplace(std::move(*record.key), std::move(*record.value));
    }
    return table;
  }

 private:
  template <typename T>
  Result<> decode(const Serde<T>& serde, const std::optional<std::string>& bytes, std::optional<T>& out) const {
    static_assert(!std::same_as<T, std::string_view>, "records are returned as copies: use std::string");
    if (!bytes) return {};
    Result<T> object = serde.deserialize(topic_, *bytes);
    if (!object) return object.error();
    out.emplace(std::move(*object));
    return {};
  }

  detail::TestDriverCore* driver_;
  std::string topic_;
  Serde<K> key_;
  Serde<V> value_;
};

// Owns the task, its stores and all records. A moved-from driver can only be assigned or destroyed.
class TopologyTestDriver {
 public:
  // Copies the topology and initializes its processors. `settings` are those of an application; `application.id`
  // defaults to "test". All stores other than custom ones are in memory. The wall clock starts at `wall_clock_ms`, and
  // moves only with advance_wall_clock_time(). Fails for an invalid topology or setting, or if a processor's init()
  // throws.
  [[nodiscard]] static Result<TopologyTestDriver> open(const Topology& topology, const Settings& settings = {},
                                                       std::int64_t wall_clock_ms = 0);
  TopologyTestDriver(TopologyTestDriver&& other) noexcept;
  TopologyTestDriver& operator=(TopologyTestDriver&& other) noexcept;
  // Closes the processors, without a commit.
  ~TopologyTestDriver();

  // A topic that the topology reads; pipe_input() checks the name. A serde that is not set is Serializer<T>, not the
  // serde of the topology's source.
  template <typename K, typename V>
  [[nodiscard]] TestInputTopic<K, V> create_input_topic(std::string topic, const Serde<K>& key = {},
                                                        const Serde<V>& value = {}) {
    return {*core_, std::move(topic), key, value};
  }
  // A topic that the topology writes; changelogs and repartition topics go by their full names. An unknown name is not
  // an error: the topic has no records. A serde that is not set is Serializer<T>.
  template <typename K, typename V>
  [[nodiscard]] TestOutputTopic<K, V> create_output_topic(std::string topic, const Serde<K>& key = {},
                                                          const Serde<V>& value = {}) {
    return {*core_, std::move(topic), key, value};
  }
  // The topics that have been written to, sorted, including changelogs and repartition topics. Reading a topic does not
  // remove its name.
  [[nodiscard]] std::vector<std::string> produced_topic_names() const;

  // Moves the wall clock in one step, and runs each wall-clock punctuator that is due once. Fails with kInvalidRequest
  // if `advance` is negative.
  Result<> advance_wall_clock_time(Duration advance);
  // By default the driver commits after each record, so caches hide no update. Without that, they merge updates as in
  // an application, until commit() or a processor's ProcessorContext::commit().
  void set_auto_commit(bool is_enabled);
  // Flushes the caches, until no record is left in any repartition topic or cache.
  Result<> commit();
  // Commits, and replaces the task with one that restores its state from the changelogs, as on another instance.
  // Processors are created again, and stores without a changelog become empty. Global stores are kept. Handles of all
  // other stores become invalid. A driver that has failed cannot be restarted.
  Result<> restart();

  // A store of the topology, to read or to fill; a write has the timestamp 0 unless it gives one. `Store` is a handle
  // such as KeyValueStore<K, V>, valid until restart() or the destruction of the driver. Fails with kResourceNotFound
  // for an unknown name, and with kInvalidRequest if the kind or types differ.
  template <typename Store>
  [[nodiscard]] Result<Store> get_state_store(std::string_view name) {
    Result<std::shared_ptr<detail::RawStore>> store = find_store(name, Store::kSignature);
    if (!store) return store.error();
    return Store(std::move(*store));
  }
  // The records dropped since the last start because they were late, had a null key or value, or failed.
  [[nodiscard]] std::int64_t dropped_records() const;

 private:
  explicit TopologyTestDriver(std::unique_ptr<detail::TestDriverCore> core);
  Result<std::shared_ptr<detail::RawStore>> find_store(std::string_view name, const detail::StoreSignature& type);

  std::unique_ptr<detail::TestDriverCore> core_;
};

}  // namespace dohle::DOHLE_V1::streams
