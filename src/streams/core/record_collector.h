// Where a task's output goes: to a producer, or to the test driver.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <dohle/record.h>
#include <dohle/result.h>

namespace dohle::v1::streams::detail {

// Its views are valid during send().
struct OutputRecord {
  std::string_view topic;
  std::int32_t partition = -1;     // -1: by the murmur2 hash of `partition_key`, or any partition if that is null
  std::int64_t timestamp_ms = -1;  // -1: the wall clock
  Bytes key = {};
  Bytes value = {};
  std::span<const Header> headers = {};
  Bytes partition_key = {};  // the key, or the key without its window
  bool is_changelog = false;
};

// An error from any call fails the task, except kMessageTooLarge for a record that is_too_large(): that one has not
// been sent, and the collector remains usable.
class RecordCollector {
 public:
  virtual ~RecordCollector() = default;
  [[nodiscard]] virtual Result<> send(const OutputRecord& record) = 0;
  // Called for each record of a sink that has a custom partitioner.
  [[nodiscard]] virtual Result<std::int32_t> partition_count(std::string_view topic) = 0;
  // Whether send() would reject the record for its size.
  [[nodiscard]] virtual bool is_too_large(const OutputRecord& /*record*/) { return false; }
};

}  // namespace dohle::v1::streams::detail
