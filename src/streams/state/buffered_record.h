// A record that waits in a suppression buffer or in the grace buffer of a stream-table join, as their changelogs hold
// it: timestamp, offset, topic, partition, headers; prior, old and new value; and the time it is ordered by.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/task_context.h"

namespace dohle::v1::streams::detail {

struct BufferedRecord {
  std::int64_t timestamp_ms = 0;
  std::int64_t offset = -1;
  std::string_view topic = {};  // empty for a record from a punctuator
  std::int32_t partition = -1;
  std::vector<Header> headers = {};
  Bytes prior_value = {};  // the value before the key entered the buffer
  Bytes old_value = {};
  Bytes new_value = {};
  std::int64_t buffer_time_ms = 0;

  // With the timestamp, headers and origin of the task's current record.
  [[nodiscard]] static BufferedRecord current(const TaskContext& task);
  // The result views `bytes`. Fails the record if they are malformed.
  [[nodiscard]] static BufferedRecord decode(std::string_view bytes);
  void encode(std::string& out) const;
  [[nodiscard]] Origin origin(TaskContext& task) const;
  // The size that counts against a buffer's byte limit, as in Java.
  [[nodiscard]] std::int64_t accounted_bytes() const;
};

}  // namespace dohle::v1::streams::detail
