#include "connectors/s3/s3_sink.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <runtime/live/io_threads.h>
#include <runtime/live/system.h>

#include "api/resuming_sink.h"
#include "connectors/jdbc/debezium_columns.h"
#include "connectors/s3/bucket_settings.h"
#include "connectors/s3/partition_writer.h"
#include "connectors/s3/s3_settings.h"
#include "connectors/s3/schema_projection.h"
#include "data/record_budget.h"
#include "data/text_values.h"

namespace dohle::connect {
namespace {

// Beyond this, or twice s3.part.size, the largest partition's objects are uploaded early.
constexpr std::size_t kMaxS3BufferBytes = std::size_t{256} << 20U;
// S3 allows 1024 bytes for a key; the rest is for the object's name.
constexpr std::size_t kMaxDirectoryBytes = 900;

// A list of {key, value}; in JSON and Parquet it is the field "headers" of a struct.
SchemaAndValue headers_as_value(const std::vector<Header>& headers, bool is_wrapped) {
  static const SchemaRef kList = std::make_shared<const Schema>(Schema{
      .type = Type::kArray,
      .values = std::make_shared<const Schema>(Schema{
          .type = Type::kStruct, .fields = {{"key", schema_of(Type::kString)}, {"value", schema_of(Type::kString)}}})});
  static const SchemaRef kWrapper = std::make_shared<const Schema>(
      Schema{.type = Type::kStruct, .name = "RecordHeaders", .fields = {{"headers", kList}}});
  Value::List list;
  for (const Header& header : headers) {
    list.emplace_back(
        Value::Struct{{header.name, header.value.value.is_null() ? Value() : Value(text_value(header.value))}});
  }
  if (!is_wrapped) return {kList, std::move(list)};
  Value::Struct wrapper;
  wrapper.fields.emplace_back(std::move(list));
  return {kWrapper, std::move(wrapper)};
}

// A row of Parquet must be a struct.
SchemaAndValue key_as_row(const SchemaAndValue& key) {
  if (!key.schema) return key;
  Value::Struct row;
  row.fields.push_back(key.value);
  return {std::make_shared<const Schema>(
              Schema{.type = Type::kStruct, .name = "RecordKey", .fields = {{"key", key.schema}}}),
          std::move(row)};
}

// Field values become part of the key, and a key that the server rejects would block the partition.
Result<> check_directory(const std::string& directory) {
  if (directory.size() > kMaxDirectoryBytes) return fail(Errc::kMalformed, "its directory is too long for an S3 key");
  const std::string path = "/" + directory + "/";
  const bool has_control = std::ranges::any_of(path, [](char c) { return static_cast<std::uint8_t>(c) < 0x20; });
  if (has_control || path.contains("/../") || path.contains("/./")) {
    return fail(Errc::kMalformed, "its directory contains a control character, '.' or '..'");
  }
  return {};
}

SchemaCompatibility schema_compatibility(const Config& config) {
  if (config.is("schema.compatibility", "NONE")) return SchemaCompatibility::kNone;
  return config.is("schema.compatibility", "FORWARD") ? SchemaCompatibility::kForward : SchemaCompatibility::kBackward;
}

class S3SinkTask final : public ResumingSink {
 public:
  S3SinkTask(const Config& config, const runtime::Clock& clock, ObjectPartitioner partitioner,
             std::unique_ptr<BlockingStore> store)
      : config_(config),
        clock_(clock),
        partitioner_(std::move(partitioner)),
        formats_{{config, "format.class"}, {config, "keys.format.class"}, {config, "headers.format.class"}},
        compatibility_(schema_compatibility(config)),
        stores_keys_(config.flag("store.kafka.keys")),
        stores_headers_(config.flag("store.kafka.headers")),
        store_(std::move(store)),
        uploads_{*store_, *random_, static_cast<std::size_t>(config.number("s3.part.size")),
                 config.flag("enable.conditional.writes")} {}

  void resume(const SinkPartition& partition, std::string_view metadata, const std::string& topic_id) override {
    writers_.try_emplace(partition, writer_context_, partition, metadata, topic_id);
  }

  void make_due(const SinkPartition& partition) override { writers_.at(partition).rotate(); }

  std::string commit_metadata(const SinkPartition& partition) const override {
    const auto writer = writers_.find(partition);
    return writer == writers_.end() ? "" : writer->second.commit_metadata();
  }

  // Encodes all records before it buffers any, so that a failure leaves nothing behind.
  Result<> put(const std::vector<SinkRecord>& records) override {
    const std::int64_t now_ms = clock_.wall_ms();
    projected_bytes_ = 0;
    std::map<SinkPartition, SchemaRef> schemas = current_schemas_;
    std::map<SinkPartition, std::vector<EncodedRecord>> encoded;
    for (const SinkRecord& record : records) {
      const SinkPartition partition{record.original_topic, record.original_partition};
      auto one = encode(record, schemas[partition], now_ms);
      if (!one && is_worth_another_try(one.error())) return fail(one.error());
      if (!one) {
        return fail(Errc::kMalformed, fmt::format("the record at {}-{}, offset {}: {}", partition.first,
                                                  partition.second, record.offset, one.error().message));
      }
      if (*one) encoded[partition].push_back(std::move(**one));
    }
    current_schemas_ = std::move(schemas);
    for (const auto& [partition, list] : encoded) {
      PartitionWriter& writer = writers_.try_emplace(partition, writer_context_, partition).first->second;
      for (const EncodedRecord& record : list) writer.append(record, now_ms);
    }
    return {};
  }

  Result<> flush_due() override {
    const auto before = first_buffered_offsets();
    for (auto& [partition, writer] : writers_) {
      writer.confirm_ownership();  // the runtime has committed since awaits_ownership_check()
      DOHLE_TRY(writer.upload_due(clock_.wall_ms()));
    }
    // Otherwise the runtime commits and calls again.
    return first_buffered_offsets() == before && !awaits_ownership_check() ? limit_memory() : Result<>();
  }

  bool awaits_ownership_check() const override {
    return std::ranges::any_of(writers_, [](const auto& one) { return one.second.awaits_ownership_check(); });
  }

  std::map<SinkPartition, std::int64_t> first_buffered_offsets() const override {
    std::map<SinkPartition, std::int64_t> out;
    for (const auto& [partition, writer] : writers_) {
      if (const auto offset = writer.first_offset()) out.emplace(partition, *offset);
    }
    return out;
  }

  void close(const SinkPartition& partition) override {
    writers_.erase(partition);
    current_schemas_.erase(partition);
  }

  void cancel() override { store_->cancel(); }

 private:
  Result<> limit_memory() {
    std::size_t sum = 0;
    std::size_t max = 0;
    PartitionWriter* largest = nullptr;
    for (auto& [partition, writer] : writers_) {
      const std::size_t bytes = writer.memory_bytes();
      sum += bytes;
      if (bytes > max) largest = &writer;
      max = std::max(max, bytes);
    }
    if (largest == nullptr || sum <= std::max(kMaxS3BufferBytes, 2 * uploads_.part_bytes)) return {};
    largest->rotate();
    return largest->upload_due(clock_.wall_ms());
  }

  // Whether a tombstone is written.
  [[nodiscard]] Result<bool> admit_tombstone() const {
    if (config_.is("behavior.on.null.values", "write")) return true;
    const bool is_reported = config_.flag("report.null.values.to.dlq") && config_.is("errors.tolerance", "all") &&
                             !config_.text("errors.deadletterqueue.topic.name").empty();
    if (config_.is("behavior.on.null.values", "ignore") && !is_reported) return false;
    return fail(Errc::kMalformed, "its value is null; see behavior.on.null.values");
  }

  // All projections of a put() share one budget.
  Result<std::optional<SchemaAndValue>> project(const SchemaAndValue& value, SchemaRef& current_schema) {
    const RecordBudget budget(0);
    static_cast<void>(RecordBudget::charge(projected_bytes_));
    auto projection = project_to_current(value, current_schema, compatibility_);
    projected_bytes_ = budget.used();
    return projection;
  }

  // Amazon allows empty and long parts of a path, but servers that keep objects as files do not, so the server is
  // asked.
  Result<> check_unusual_directory(const std::string& directory) {
    const auto is_unusual = [](const std::string& path) {
      constexpr std::size_t kMaxFileNameBytes = 255;
      for (std::size_t at = 0, end = 0; at <= path.size(); at = end + 1) {
        end = std::min(path.find('/', at), path.size());
        if (end == at || end - at > kMaxFileNameBytes) return true;
      }
      return false;
    };
    // What the settings cause is not the record's fault.
    const std::string& prefix = config_.text("topics.dir");
    const bool has_fields = config_.text("partitioner.class").ends_with("FieldPartitioner");
    if (!has_fields || !is_unusual(directory) || (!prefix.empty() && is_unusual(prefix))) return {};
    if (accepted_directories_.contains(directory)) return {};
    const auto found = store_->wait(store_->calls().head(directory + "/x"));
    if (!found && found.error().code == Errc::kInvalidRequest) {
      return fail(Errc::kMalformed,
                  "the server rejects its directory, which has '//' or a part of more than 255 bytes");
    }
    if (!found && is_worth_another_try(found.error())) return fail(found.error());
    constexpr std::size_t kMaxAccepted = 10'000;
    if (accepted_directories_.size() == kMaxAccepted) accepted_directories_.clear();
    accepted_directories_.insert(directory);
    return {};
  }

  // Nothing if the record is ignored.
  Result<std::optional<EncodedRecord>> encode(const SinkRecord& record, SchemaRef& current_schema,
                                              std::int64_t now_ms) {
    EncodedRecord out{.offset = record.offset, .place = {}};
    if (record.value.value.is_null()) {
      DOHLE_ASSIGN(const bool is_written, admit_tombstone());
      if (!is_written) return std::nullopt;
    } else {
      if (!config_.is("behavior.on.unavailable.values", "write")) DOHLE_TRY(check_available(record.value.value));
      DOHLE_ASSIGN(const auto projection, project(record.value, current_schema));
      DOHLE_ASSIGN(out.views[kValueView], formats_[kValueView].encode(projection ? *projection : record.value));
    }
    if (stores_keys_) {
      if (record.key.value.is_null()) return fail(Errc::kMalformed, "it has no key, which store.kafka.keys needs");
      ObjectFormat& format = formats_[kKeyView];
      DOHLE_ASSIGN(out.views[kKeyView], format.encode(format.is_parquet() ? key_as_row(record.key) : record.key));
    }
    if (stores_headers_) {
      if (record.headers.empty()) return fail(Errc::kMalformed, "it has no headers, which store.kafka.headers needs");
      ObjectFormat& format = formats_[kHeaderView];
      const bool is_wrapped = format.is_json() || format.is_parquet();
      DOHLE_ASSIGN(out.views[kHeaderView], format.encode(headers_as_value(record.headers, is_wrapped)));
    }
    DOHLE_ASSIGN(out.place, partitioner_.place_of(record, now_ms));
    DOHLE_TRY(check_directory(out.place.directory));
    DOHLE_TRY(check_unusual_directory(out.place.directory));
    return out;
  }

  const Config& config_;
  const runtime::Clock& clock_;
  ObjectPartitioner partitioner_;
  std::vector<ObjectFormat> formats_;
  SchemaCompatibility compatibility_;
  bool stores_keys_;
  bool stores_headers_;
  std::unique_ptr<BlockingStore> store_;
  std::unique_ptr<runtime::Random> random_ = runtime::make_system_random();
  UploadContext uploads_;
  WriterContext writer_context_{config_, partitioner_, formats_, uploads_};
  std::size_t projected_bytes_ = 0;
  std::set<std::string> accepted_directories_;
  std::map<SinkPartition, SchemaRef> current_schemas_;
  std::map<SinkPartition, PartitionWriter> writers_;  // last: they use the others
};

// Sends nothing yet. `files` and `clock` outlive the store.
Result<std::unique_ptr<BlockingStore>> open_s3_store(objects::S3Options options, runtime::FileSystem& files,
                                                     const runtime::Clock& clock) {
  std::vector<std::unique_ptr<runtime::IoThread>> threads;
  threads.push_back(runtime::make_live_io_thread("dohle-s3"));
  DOHLE_ASSIGN(auto store, objects::make_s3_store(std::move(options), std::move(threads), files, clock));
  return std::make_unique<BlockingStore>(std::move(store));
}

ConfigErrors check_s3_sink(const Config& config) {
  if (ConfigErrors errors = check_s3_settings(config); !errors.empty()) return errors;
  if (const auto partitioner = ObjectPartitioner::make(config); !partitioner) {
    return {{partitioner.error().key, partitioner.error().message}};
  }
  auto options = s3_options(config);
  if (!options) return {{options.error().key, options.error().message}};
  const auto files = runtime::make_system_files();
  const auto clock = runtime::make_system_clock();
  const auto store = open_s3_store(std::move(*options), *files, *clock);
  const Result<> checked = store ? (*store)->wait((*store)->calls().check_bucket()) : fail(store.error());
  if (checked) return {};
  const Error& error = checked.error();
  return {{error.code == Errc::kAuthenticationFailed ? "aws.access.key.id" : "s3.bucket.name", error.message}};
}

}  // namespace

Result<std::unique_ptr<SinkTask>> make_s3_task(const Config& config, const runtime::Clock& clock,
                                               std::unique_ptr<BlockingStore> store) {
  if (const ConfigErrors errors = check_s3_settings(config); !errors.empty()) {
    return fail(Errc::kInvalidConfig, errors.front().why);
  }
  DOHLE_ASSIGN(ObjectPartitioner partitioner, ObjectPartitioner::make(config));
  return std::make_unique<S3SinkTask>(config, clock, std::move(partitioner), std::move(store));
}

Plugin s3_sink() {
  return {.class_name = "io.confluent.connect.s3.S3SinkConnector",
          .keys = s3_keys,
          .check = check_s3_sink,
          .check_offline = check_s3_settings,
          .make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
            DOHLE_ASSIGN(objects::S3Options options, s3_options(context.config));
            DOHLE_ASSIGN(auto store, open_s3_store(std::move(options), context.files, context.clock));
            return make_s3_task(context.config, context.clock, std::move(store));
          }};
}

}  // namespace dohle::connect
