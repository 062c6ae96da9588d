// One step of browsing, searching or tailing a topic: bounded in time, in bytes read and in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <client/admin.h>
#include <client/cluster.h>

#include "records/cursor.h"
#include "records/record_view.h"

namespace dohle::console {

struct ScanRequest {
  std::string topic;  // the cluster's metadata knows it
  Cursor cursor;
  bool is_newest_first = true;
  std::size_t limit = 50;
  client::IsolationLevel isolation = client::IsolationLevel::kReadCommitted;
  // Makes the text of a match; by default RecordView::describe().
  std::function<std::string(const client::ConsumerRecord&)> describe = {};
};

struct ScanResult {
  std::vector<Match> matches;
  Cursor cursor;  // empty at the end
  std::int64_t scanned_records = 0;
  std::int64_t scanned_bytes = 0;
  // Partitions that could not be read. They stay in the cursor only if they are being tailed.
  std::map<std::int32_t, client::KafkaError> errors;
  // Of tailed partitions: the offsets that an open transaction holds back.
  Cursor uncommitted;
  bool has_skipped_deleted = false;  // records were deleted before they were read
  std::string filter_error;          // see RecordView::matches()
};

[[nodiscard]] runtime::Task<ScanResult> scan_records(client::Cluster& cluster, RecordView& view, ScanRequest request);

}  // namespace dohle::console
