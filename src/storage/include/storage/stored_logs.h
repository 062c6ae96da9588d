// What lies in a log directory, for tools that look and change nothing: no lock is taken, nothing is recovered. Blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <runtime/file_system.h>
#include <storage/damage.h>
#include <storage/meta_properties.h>

namespace dohle::storage {

struct StoredSegment {
  std::string path;
  Offset base;
  std::uint64_t size_bytes = 0;
};

struct StoredLog {
  TopicPartition partition;
  std::string path;
  std::vector<StoredSegment> segments;  // in their order
  Offset durable_end{0};                // below it every batch has been on disk; 0 when that is not known
  [[nodiscard]] std::uint64_t size_bytes() const;
};

struct StoredDirectory {
  std::string path;
  std::optional<MetaProperties> meta;
  bool was_stopped_cleanly = false;
  bool has_files_of_dohle = false;
  bool keeps_kafka_out = false;       // until a clean stop or `dohle recover`
  std::vector<StoredLog> logs;        // of partitions in service, by name; the metadata log too
  std::vector<std::string> unwanted;  // directories whose names are no partition's: no broker starts over them
};
// kNotFound without the directory; kMalformed when meta.properties cannot be read.
[[nodiscard]] Result<StoredDirectory> look_into(runtime::FileSystem& files, const std::string& path);

struct DamagedPlace {
  std::string file;
  std::uint64_t position = 0;
  Offset next;  // the offset that was to follow
};
struct StoredLogState {
  Offset end;  // after the last batch that can be used
  std::vector<DamagedPlace> damage;
  std::vector<OffsetSpan> lost;  // damaged on every replica, and replaced by placeholders
  // Nothing can be read from there on, above what was durable in a log that was not closed: the next start cuts it.
  bool has_torn_end = false;
  bool has_old_formats = false;  // batches of v0 or v1
};
using BatchVisitor = std::function<Result<>(const records::BatchView&)>;
// Reads the log whole, with every checksum. `visit` sees each sound batch, and its error ends the reading.
[[nodiscard]] Result<StoredLogState> read_stored_log(runtime::FileSystem& files, const StoredLog& log,
                                                     bool was_stopped_cleanly, const BatchVisitor& visit = {});

}  // namespace dohle::storage
