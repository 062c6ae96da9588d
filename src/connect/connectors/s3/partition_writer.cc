#include "connectors/s3/partition_writer.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/log.h>
#include <fmt/format.h>

#include "connectors/s3/s3_settings.h"
#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kEndsPrefix = "ends=";

}  // namespace

std::set<std::int64_t> parse_batch_ends(std::string_view metadata) {
  std::set<std::int64_t> out;
  if (!take_prefix(metadata, kEndsPrefix)) return out;
  while (!metadata.empty()) {
    if (const auto end = parse_number<std::int64_t>(take_until(metadata, ','))) out.insert(*end);
  }
  return out;
}

PartitionWriter::PartitionWriter(const WriterContext& context, SinkPartition partition, std::string_view metadata,
                                 std::string topic_id)
    : context_(context),
      partition_(std::move(partition)),
      topic_id_(std::move(topic_id)),
      flush_size_(context.config.number("flush.size")),
      rotate_interval_ms_(context.config.number("rotate.interval.ms")),
      schedule_interval_ms_(context.config.number("rotate.schedule.interval.ms")),
      max_directories_(context.config.number("partitioner.max.open.files")),
      rotates_on_directory_change_(context.config.flag("rotate.file.on.partition.change")),
      announced_ends_(parse_batch_ends(metadata)) {}

std::string PartitionWriter::commit_metadata() const {
  // Fits the default offset.metadata.max.bytes. Only a restart that ends a batch earlier than all before adds an end.
  constexpr std::size_t kMaxEnds = 150;
  if (batches_.empty()) return {};
  const Batch& batch = batches_.front();
  std::set<std::int64_t> ends(announced_ends_.upper_bound(batch.first_offset), announced_ends_.end());
  if (batch.is_checked) ends.insert(batch.end_offset);
  while (ends.size() > kMaxEnds) ends.erase(*ends.rbegin());
  return ends.empty() ? "" : fmt::format("{}{}", kEndsPrefix, fmt::join(ends, ","));
}

void PartitionWriter::confirm_ownership() {
  awaits_ownership_check_ = false;
  if (batches_.empty() || !batches_.front().is_checked) return;
  announced_ends_.erase(announced_ends_.begin(), announced_ends_.upper_bound(batches_.front().first_offset));
  announced_ends_.insert(batches_.front().end_offset);
}

bool PartitionWriter::fits(const Batch& batch, const EncodedRecord& record, std::int64_t now_ms) const {
  if (batch.has_ended || (batch.scheduled_end_ms && now_ms >= *batch.scheduled_end_ms)) return false;
  const auto end = announced_ends_.upper_bound(batch.first_offset);
  if (end != announced_ends_.end() && record.offset >= *end) return false;
  const auto directory = batch.directories.find(record.place.directory);
  const bool is_new_directory = directory == batch.directories.end();
  if (rotate_interval_ms_ > 0 && record.place.timestamp_ms && batch.first_timestamp_ms) {
    if (*record.place.timestamp_ms - *batch.first_timestamp_ms >= rotate_interval_ms_) return false;
    const auto has_values = [](const auto& one) { return one.second.objects[kValueView].has_value(); };
    // Tombstones have a directory of their own, which does not count as a change.
    const bool is_change =
        is_new_directory && record.views[kValueView] && std::ranges::any_of(batch.directories, has_values);
    if (rotates_on_directory_change_ && is_change) return false;
  }
  if (is_new_directory) return max_directories_ <= 0 || std::ssize(batch.directories) < max_directories_;
  for (std::size_t view = 0; view < kRecordViews; ++view) {
    const auto& object = directory->second.objects[view];
    const auto& datum = record.views[view];
    if (object.has_value() != datum.has_value()) return false;
    const bool needs_one_schema = datum && (view == kValueView || datum->avro_schema);
    if (needs_one_schema && object && !same(object->schema, datum->schema)) return false;
  }
  return true;
}

PartitionWriter::Object PartitionWriter::open_object(const EncodedRecord& record, const EncodedDatum& first,
                                                     std::size_t view) const {
  constexpr std::array<std::string_view, kRecordViews> kInfixes{"", ".keys", ".headers"};
  const Config& config = context_.config;
  const ObjectFormat& format = context_.formats[view];
  const std::string offset = std::to_string(record.offset);
  const auto width = std::max(offset.size(), static_cast<std::size_t>(config.number("filename.offset.zero.pad.width")));
  const std::string& delimiter = config.text("file.delim");
  std::string key =
      fmt::format("{}{}{}{}{}{}{:0>{}}{}{}", record.place.directory, config.text("directory.delim"), partition_.first,
                  delimiter, partition_.second, delimiter, offset, width, kInfixes[view], format.extension());
  auto builder = std::make_unique<ObjectBuilder>(format, first, key);
  return {first.schema, std::move(builder),
          std::make_unique<ObjectUpload>(context_.uploads, std::move(key), topic_id_)};
}

void PartitionWriter::append(const EncodedRecord& record, std::int64_t now_ms) {
  if (batches_.empty() || !fits(batches_.back(), record, now_ms)) {
    rotate();
    batches_.push_back({.first_offset = record.offset, .first_timestamp_ms = record.place.timestamp_ms});
    if (schedule_interval_ms_ > 0) {
      batches_.back().scheduled_end_ms = context_.partitioner.next_scheduled_time(now_ms, schedule_interval_ms_);
    }
  }
  Batch& batch = batches_.back();
  Directory& directory = batch.directories[record.place.directory];
  if (directory.records++ == 0) directory.first_offset = record.offset;
  directory.last_offset = record.offset;
  for (std::size_t view = 0; view < kRecordViews; ++view) {
    const auto& datum = record.views[view];
    auto& object = directory.objects[view];
    if (!datum) continue;
    if (!object) object = open_object(record, *datum, view);
    object->builder->append(*datum);
  }
  batch.end_offset = record.offset + 1;
  if (++batch.records >= flush_size_ || announced_ends_.contains(batch.end_offset)) rotate();
}

void PartitionWriter::rotate() {
  if (!batches_.empty()) batches_.back().has_ended = true;
}

Result<> PartitionWriter::upload_due(std::int64_t now_ms) {
  // Leaves room for what an object may have buffered.
  constexpr std::size_t kMaxOpenParts = objects::kMaxParts * 9 / 10;
  if (batches_.empty() || awaits_ownership_check_) return {};
  Batch& batch = batches_.front();
  if (batch.scheduled_end_ms && now_ms >= *batch.scheduled_end_ms) batch.has_ended = true;
  const bool has_ended = batch.has_ended;
  if (has_ended && !announced_ends_.contains(batch.end_offset)) {
    DOHLE_TRY(check_existing_objects(batch));
    awaits_ownership_check_ = true;
    return {};
  }
  for (auto& [name, directory] : batch.directories) {
    for (auto& object : directory.objects) {
      if (!object) continue;
      if (!has_ended) {
        DOHLE_TRY(object->upload->send_full_parts(*object->builder));
        if (object->upload->parts() >= kMaxOpenParts) batch.has_ended = true;
        continue;
      }
      DOHLE_ASSIGN(const bool is_stored, object->upload->finish(*object->builder));
      if (!is_stored) {
        awaits_ownership_check_ = true;
        continue;
      }
      DOHLE_TRY(tag(*object, directory));
      object.reset();
    }
  }
  if (!has_ended || awaits_ownership_check_) return {};
  batches_.pop_front();
  // Checking the next batch now lets one commit both advance the offset and announce the batch.
  if (batches_.empty()) return {};
  return batches_.front().has_ended ? check_existing_objects(batches_.front()) : Result<>();
}

// This check comes before the announcement, after which a successor replaces any object.
Result<> PartitionWriter::check_existing_objects(Batch& batch) {
  const bool is_repeated = announced_ends_.upper_bound(batch.first_offset) != announced_ends_.end();
  if (is_repeated || !context_.config.flag("enable.conditional.writes")) batch.is_checked = true;
  if (batch.is_checked) return {};
  for (const auto& [name, directory] : batch.directories) {
    const auto* const object = std::ranges::find_if(directory.objects, [](const auto& one) { return one.has_value(); });
    if (object != directory.objects.end()) DOHLE_TRY(check_existing_object((*object)->upload->key()));
  }
  batch.is_checked = true;
  return {};
}

// No announcement covers the object, so it may have records that the topic has lost, or that a later batch would
// repeat.
Result<> PartitionWriter::check_existing_object(const std::string& key) {
  BlockingStore& store = context_.uploads.store;
  const auto read = store.wait(store.calls().get(key, {0, 1}));
  if (!read) return is_worth_another_try(read.error()) ? fail(read.error()) : Result<>();
  const std::string other_id = store.wait(store.calls().read_metadata(key, kTopicIdMetadata)).value_or("");
  const std::string evidence =
      other_id.empty() || other_id == topic_id_
          ? "was written by another connector, or before the offsets were reset"
          : fmt::format("has the records of the topic with the id {}, not {}", other_id, topic_id_);
  return fail(Errc::kInvalidConfig,
              fmt::format("the object {} {}, so replacing it could lose records. Choose another topics.dir, or delete "
                          "the old objects; enable.conditional.writes=false replaces them",
                          key, evidence));
}

Result<> PartitionWriter::tag(const Object& object, const Directory& directory) {
  if (!context_.config.flag("s3.object.tagging")) return {};
  PropertyMap tags = extra_object_tags(context_.config);
  tags.emplace("startOffset", std::to_string(directory.first_offset));
  tags.emplace("endOffset", std::to_string(directory.last_offset));
  tags.emplace("recordCount", std::to_string(directory.records));
  BlockingStore& store = context_.uploads.store;
  Result<> tagged = store.wait(store.calls().put_tags(object.upload->key(), {tags.begin(), tags.end()}));
  if (tagged || context_.config.is("s3.object.behavior.on.tagging.error", "fail")) return tagged;
  log::warn("connect", "The object {} cannot be tagged: {}", object.upload->key(), tagged.error().message);
  return {};
}

std::optional<std::int64_t> PartitionWriter::first_offset() const {
  return batches_.empty() ? std::nullopt : std::optional(batches_.front().first_offset);
}

std::size_t PartitionWriter::memory_bytes() const {
  std::size_t sum = 0;
  for (const Batch& batch : batches_) {
    for (const auto& [name, directory] : batch.directories) {
      sum += sizeof(directory) + name.size();
      for (const auto& object : directory.objects)
        sum += object ? object->upload->key().size() + object->builder->memory_bytes() : 0;
    }
  }
  return sum;
}

}  // namespace dohle::connect
