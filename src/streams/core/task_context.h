// What the nodes and stores of one task share.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/scoped_value.h>
#include <dohle/streams/exception_handlers.h>
#include <dohle/streams/processor.h>

#include "backend/byte_store.h"
#include "backend/memory_budget.h"
#include "core/operator_times.h"
#include "core/recent_metrics.h"
#include "core/record_collector.h"
#include "core/task_config.h"
#include "core/time_math.h"

namespace dohle::v1::streams::detail {

// Why a task drops a record without calling an exception handler.
struct DropReason {
  std::size_t index;
  std::string_view cause;
  log::Level level = log::Level::kWarn;  // as in Java
};

namespace dropped {
inline constexpr DropReason kNullKey{0, "its key is null"};
inline constexpr DropReason kNullValue{1, "its value is null"};
inline constexpr DropReason kNullJoinKey{2, "its join key is null"};
inline constexpr DropReason kNullArgument{3, "its key or value is null, and the function's parameter is not Nullable"};
inline constexpr DropReason kNegativeTimestamp{4, "its timestamp is negative"};
inline constexpr DropReason kLate{5, "its window has closed"};
inline constexpr DropReason kExpired{6, "it is older than the store's retention"};
inline constexpr DropReason kOutOfOrder{7, "the versioned table has a newer record for its key", log::Level::kInfo};
inline constexpr DropReason kStaleResponse{8, "the row has changed since this foreign-key lookup", log::Level::kTrace};
inline constexpr DropReason kLateForJoin{9, "its join window has closed, so it misses the matches that have expired"};
inline constexpr std::size_t kReasonCount = kLateForJoin.index + 1;
}  // namespace dropped

// Totals since the task was opened.
struct TaskMetrics {
  std::int64_t processed_records = 0;
  std::int64_t dropped_records = 0;  // null, late or skipped after an error
  std::int64_t late_records = 0;
  std::int64_t failed_records = 0;
  std::int64_t restored_records = 0;
  std::int64_t punctuations = 0;
  std::int64_t enforced_records = 0;  // processed while another input was empty
  std::int64_t cache_hits = 0;
  std::int64_t cache_misses = 0;
  std::map<std::string, RecentValues> latencies;  // by node; only sources and terminal nodes record any
};

// The input record that caused what is being processed.
struct Origin {
  const std::string* topic = nullptr;  // from TaskContext::intern(); null in a punctuation
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  const ConsumerRecord* input = nullptr;  // null once the record has waited in a cache or buffer
};

class StateStore;

// An update of a table while the nodes downstream process it. A join of two tables with a common origin receives it on
// both sides, one after the other, and must see the old value on the side that has not received it yet.
struct TableUpdate {
  const StateStore* store = nullptr;
  std::string_view key;
  Window window = {};
  Bytes old_value = {};
  TableUpdate* cause = nullptr;                    // the update that led to this one
  std::vector<const std::string*> receivers = {};  // sides of joins, from TaskContext::intern()
};

class TaskContext {
 public:
  TaskContext(TaskId task_id, std::string application, TaskConfig task_config, RecordCollector* output,
              MemoryBudget& memory)
      : id(task_id),
        application_id(std::move(application)),
        config(std::move(task_config)),
        collector(output),
        budget(memory) {}

  // For messages.
  [[nodiscard]] std::string name() const { return id.subtopology < 0 ? "global" : id.to_string(); }

  // Whether a record or punctuation is being processed.
  [[nodiscard]] bool is_processing() const { return record != &kNoRecord; }

  // The stream time of punctuators.
  [[nodiscard]] std::int64_t settled_time_ms() const { return std::min(stream_time_ms, watermark_ms); }

  // Both throw TaskFailure. A result that is too large goes to the production handler.
  void send(const OutputRecord& output);
  [[nodiscard]] std::int32_t partition_count(std::string_view topic) const;

  // Applies the error policy to the current record: logs, writes the dead letter, and throws TaskFailure unless the
  // record is to be skipped. `node` is empty for a deserialization error.
  void handle_error(std::string_view node, std::string_view cause);
  // Runs `work` on behalf of `node`, under the policy for processing errors.
  template <typename Work>
  void guard(const std::string& node, const Work& work) {
    try {
      work();
    } catch (const std::exception& failure) {
      handle_error(node, failure.what());
    }
  }

  // Counts the current record as dropped by `where`, a node or store, and logs it. The log is rate-limited by reason.
  void drop(const DropReason& reason, std::string_view where);

  // For a late record that the application does not handle itself: writes its input record to the topic for late
  // records, or else counts it in the commit metadata, where the console finds it. Once for each input record.
  void report_late(std::string_view cause);

  // A copy that lives as long as the task.
  [[nodiscard]] const std::string* intern(std::string_view topic);

  const TaskId id;
  const std::string application_id;
  const TaskConfig config;
  RecordCollector* collector;  // null while the task is a standby
  MemoryBudget& budget;
  const ExceptionHandlers* handlers = nullptr;  // null: the settings decide

  Origin origin;
  const RawRecord* record = &kNoRecord;  // as the current node received it
  std::int64_t now_ms = 0;
  std::int64_t stream_time_ms = kNoTimeMs;                 // the latest timestamp of the input, without outliers
  std::int64_t watermark_ms = kEndOfTimeMs;                // no operator's time passes it; see task/task_time.cc
  std::int64_t retention_time_ms = kEndOfTimeMs;           // the initial StateStore::limit_time()
  TableUpdate* table_update = nullptr;                     // the innermost one of a store that a self-join reads
  const std::string* joined_side = nullptr;                // the side of a self-join that is being looked up
  std::map<std::string, std::int64_t> processor_times_ms;  // committed with the offsets, under Java's names
  OperatorTimes operator_times;
  std::int64_t cache_bytes = 0;
  bool is_running = false;  // all processors are initialized, and none is closed
  bool is_commit_needed = false;
  bool is_commit_requested = false;
  TaskMetrics metrics;

 private:
  static constexpr RawRecord kNoRecord = {};
  // Applies `handler`, or else `policy`, as described at handle_error().
  void decide(ExceptionHandler ExceptionHandlers::* handler, HandlerResponse policy, std::string_view stage,
              FailedRecord failed, const Error& error);
  void send_dead_letter(std::string_view topic, std::string_view stage, std::string_view cause) const;

  struct DropLogWindow {
    std::int64_t start_ms = 0;
    std::int64_t records = 0;
  };

  std::set<std::string, std::less<>> topics_;
  Origin last_late_;
  std::array<DropLogWindow, dropped::kReasonCount> drop_log_windows_ = {};
};

}  // namespace dohle::v1::streams::detail
