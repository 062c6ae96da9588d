// Calling the users' functions, and reading tables.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>
#include <dohle/streams/erased.h>

#include "task/task_node.h"

namespace dohle::v1::streams::detail {

// The result of a function that returns one object.
class Computed {
 public:
  Computed() = default;
  Computed(const Function& function, const void* key, const void* first, const void* second = nullptr) {
    compute(function, key, first, second);
  }
  const void* compute(const Function& function, const void* key, const void* first, const void* second = nullptr) {
    was_called_ = function.call({key, first, second, &box_});
    return get();
  }

  // Null if the function returned null, or was not called.
  [[nodiscard]] const void* get() const { return box_.get(); }
  [[nodiscard]] bool was_called() const { return was_called_; }
  [[nodiscard]] bool is_true() const { return get() != nullptr && *static_cast<const bool*>(get()); }

 private:
  Box box_;
  bool was_called_ = false;
};

// Calls `receive(key, value)` for each record that `mapper` returns. False if the mapper was not called.
template <typename Receive>
bool for_each_mapped(const Function& mapper, const void* key, const void* value, const Receive& receive) {
  struct Adapter final : Emitter {
    explicit Adapter(const Receive& function) : target(function) {}
    void emit(const void* new_key, const void* new_value) override { target(new_key, new_value); }
    const Receive& target;
  } emitter(receive);
  return mapper.call({.key = key, .first = value, .emitter = &emitter});
}

// A reference to a function that receives a table's value, or null, and its timestamp. The value lives on the stack of
// the lookup, along with the bytes and objects that it was computed from.
using ValueReceiver = absl::FunctionRef<void(const void* value, std::int64_t timestamp_ms)>;

// Calls the receiver exactly once. Only a versioned table looks at `as_of_ms`.
using TableLookup = std::function<void(const void* key, std::int64_t as_of_ms, ValueReceiver receive)>;

// A join of tables receives the updates of both, so it must not see a value before its update has left the cache:
// if both sides deleted a key meanwhile, neither update would find a partner, and the result would never be deleted.
enum class Reading : std::uint8_t { kLatest, kPublished };

// How to read a table: from its store, or by computing from the stores of the tables upstream.
struct TableView {
  std::vector<std::string> stores;
  std::function<TableLookup(TaskNode&, Reading)> open;
  std::int64_t history_ms = -1;  // of a versioned store
};

// Keys are Windowed if `access` is given.
[[nodiscard]] TableView store_view(const StoreDefinition& store, const WindowedAccess* access = nullptr);

// Makes an update of `store` the task's innermost TableUpdate while it lives.
class AnnouncedUpdate {
 public:
  AnnouncedUpdate(TaskContext& task, const StateStore& store, std::string_view key, Window window, Bytes old_value)
      : update_{&store, key, window, old_value, task.table_update}, scope_(task.table_update, &update_) {}

 private:
  TableUpdate update_;
  ScopedValue<TableUpdate*> scope_;
};

// The update of this row, if the side of the self-join that is being looked up has yet to receive it.
[[nodiscard]] const TableUpdate* pending_update(const TaskContext& task, const StateStore& store, std::string_view key,
                                                Window at = {});

// A value read from a store.
class Loaded {
 public:
  Loaded() = default;
  Loaded(StateStore& store, std::string_view key, Window at = {kEndOfTimeMs, kEndOfTimeMs}) { load(store, key, at); }
  void load(StateStore& store, std::string_view key, Window at = {kEndOfTimeMs, kEndOfTimeMs},
            Reading reading = Reading::kLatest) {
    const bool is_found =
        reading == Reading::kLatest ? store.read(key, at, stored_) : store.read_published(key, at, stored_);
    if (is_found) store.value_codec().read(store.changelog_topic(), *stored_.bytes, box_);
  }

  [[nodiscard]] const void* get() const { return box_.get(); }
  [[nodiscard]] std::int64_t timestamp_ms() const { return get() != nullptr ? stored_.timestamp_ms : kNoTimeMs; }

 private:
  StoredValue stored_;
  Box box_;
};

// What the operator that writes a table is to do with its updates.
struct TableOutput {
  std::string store = {};  // empty: the table has none
  bool sends_old_values = false;
  bool is_input_versioned = false;
};

// Writes a table's store, and forwards each update: at once, or when it leaves the cache.
class TableWriter {
 public:
  void open(TaskNode& node, const TableOutput& output, const WindowedAccess* access = nullptr, bool forwards = true);

  [[nodiscard]] TaskNode& node() const { return *node_; }
  [[nodiscard]] StateStore* store() const { return store_; }
  // `update.key` is the key without its window, and `key` its bytes in the store.
  void write(std::string_view key, Window window, RawRecord update) const;
  // For a table without windows, which may have no store.
  void write(const RawRecord& update) const;
  // Forwards stored bytes, with the task's current headers.
  void forward_stored(const StoreUpdate& update, std::int64_t timestamp_ms) const;

 private:
  void write_and_forward(std::string_view key, Window window, RawRecord& update) const;
  void forward(RawRecord update, Window window) const;

  TaskNode* node_ = nullptr;
  StateStore* store_ = nullptr;
  const WindowedAccess* access_ = nullptr;
  bool sends_old_values_ = false;
  bool forwards_at_once_ = true;
};

// A factory of operators that are constructed from copies of `arguments`.
template <typename T, typename... Arguments>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the factory keeps them
[[nodiscard]] ProcessorFactory factory_of(Arguments... arguments) {
  return [=]() -> std::unique_ptr<RawProcessor> { return std::unique_ptr<RawProcessor>(new T(arguments...)); };
}

// A factory of operators without state of their own, which call `process(node, record)`.
template <typename Process>
[[nodiscard]] ProcessorFactory node_operator(const Process& process) {
  struct Adapter final : Operator {
    explicit Adapter(Process function) : target(std::move(function)) {}
    void process_raw(const RawRecord& record) override { target(node(), record); }
    Process target;
  };
  return factory_of<Adapter>(process);
}

// The same for operators that update a table without windows. They call `process(writer, record)`.
template <typename Process>
[[nodiscard]] ProcessorFactory table_updater(const TableOutput& output, const Process& process) {
  struct Adapter final : Operator {
    Adapter(TableOutput options, Process function) : table(std::move(options)), target(std::move(function)) {}
    void init() override { writer.open(node(), table); }
    void process_raw(const RawRecord& record) override { target(writer, record); }
    TableOutput table;
    Process target;
    TableWriter writer;
  };
  return factory_of<Adapter>(output, process);
}

}  // namespace dohle::v1::streams::detail
