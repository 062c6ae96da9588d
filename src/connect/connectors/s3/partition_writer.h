// PartitionWriter: collects the records of one Kafka partition in objects, and uploads them.
//
// Consecutive records form a batch, which has one object for each directory (and one each for keys and headers). An
// object is named after its first offset. Batches are uploaded one at a time, and the runtime commits a batch's first
// offset before its upload starts. After a crash, each directory's next object therefore starts at the same offset as
// the one that may have been uploaded, and replaces it, wherever the new batch ends.
//
// That commit also announces the batch's end, in its metadata, and no later batch spans an announced end. The object of
// a deposed task therefore has all records of a successor's object with its name, and a late write loses none on any
// server. It could repeat some if the successor's batch ended earlier, which object_upload.h prevents.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <connect/connector.h>

#include "api/resuming_sink.h"
#include "connectors/s3/object_format.h"
#include "connectors/s3/object_partitioner.h"
#include "connectors/s3/object_upload.h"

namespace dohle::connect {

// Values, keys and headers each go to objects of their own.
enum RecordView : std::uint8_t { kValueView, kKeyView, kHeaderView, kRecordViews };

struct EncodedRecord {
  std::int64_t offset = 0;
  RecordPlace place;
  std::array<std::optional<EncodedDatum>, kRecordViews> views = {};
};

// What the writers of a task share.
struct WriterContext {
  const Config& config;
  const ObjectPartitioner& partitioner;
  const std::vector<ObjectFormat>& formats;  // by RecordView
  UploadContext& uploads;
};

// Reads PartitionWriter::commit_metadata(). Empty for the metadata of another program.
[[nodiscard]] std::set<std::int64_t> parse_batch_ends(std::string_view metadata);

class PartitionWriter {
 public:
  // `metadata` and `topic_id` are those of ResumingSink::resume().
  PartitionWriter(const WriterContext& context, SinkPartition partition, std::string_view metadata = {},
                  std::string topic_id = {});

  // No I/O.
  void append(const EncodedRecord& record, std::int64_t now_ms);
  // Ends the open batch.
  void rotate();
  // Uploads the oldest batch if it has ended, or else its full parts. After an error it resumes where it stopped.
  [[nodiscard]] Result<> upload_due(std::int64_t now_ms);
  // Whether a batch is to be announced or objects replaced. upload_due() does nothing until confirm_ownership().
  [[nodiscard]] bool awaits_ownership_check() const { return awaits_ownership_check_; }
  // The ends of batches that may be uploaded: "ends=10,25".
  [[nodiscard]] std::string commit_metadata() const;
  // first_offset() and commit_metadata() have been committed.
  void confirm_ownership();
  [[nodiscard]] std::optional<std::int64_t> first_offset() const;
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  struct Object {
    SchemaRef schema;
    std::unique_ptr<ObjectBuilder> builder;
    std::unique_ptr<ObjectUpload> upload;
  };
  struct Directory {
    std::int64_t first_offset = 0;
    std::int64_t last_offset = 0;
    std::int64_t records = 0;
    std::array<std::optional<Object>, kRecordViews> objects = {};
  };
  struct Batch {
    std::int64_t first_offset = 0;
    std::int64_t end_offset = 0;  // after the last record
    std::optional<std::int64_t> first_timestamp_ms;
    std::optional<std::int64_t> scheduled_end_ms;
    std::int64_t records = 0;
    bool has_ended = false;
    bool is_checked = false;  // it has ended, and may be announced
    std::map<std::string, Directory> directories = {};
  };

  [[nodiscard]] bool fits(const Batch& batch, const EncodedRecord& record, std::int64_t now_ms) const;
  [[nodiscard]] Object open_object(const EncodedRecord& record, const EncodedDatum& first, std::size_t view) const;
  // kInvalidConfig if the batch would replace an object that no predecessor has announced.
  [[nodiscard]] Result<> check_existing_objects(Batch& batch);
  [[nodiscard]] Result<> check_existing_object(const std::string& key);
  [[nodiscard]] Result<> tag(const Object& object, const Directory& directory);

  WriterContext context_;
  SinkPartition partition_;
  std::string topic_id_;
  std::int64_t flush_size_;
  std::int64_t rotate_interval_ms_;
  std::int64_t schedule_interval_ms_;
  std::int64_t max_directories_;
  bool rotates_on_directory_change_;
  bool awaits_ownership_check_ = false;
  std::set<std::int64_t> announced_ends_;  // by this task and its predecessors
  std::deque<Batch> batches_;
};

}  // namespace dohle::connect
