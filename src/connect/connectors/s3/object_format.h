// The formats of objects: JSON lines, raw bytes with a separator, Avro container files and Parquet. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <connect/schema.h>
#include <formats/parquet/writer.h>
#include <records/codec.h>

#include "data/json_data.h"
#include "schema_registry/avro_schemas.h"

namespace dohle::connect {

// A key, a value or the headers of a record, as they are written to an object.
struct EncodedDatum {
  std::string bytes;
  SchemaRef schema;
  std::shared_ptr<const std::string> avro_schema;  // null in JSON and bytes
  std::shared_ptr<const parquet::Layout> parquet_layout;
};

class ObjectFormat {
 public:
  // `class_key` is format.class, keys.format.class or headers.format.class.
  ObjectFormat(const Config& config, std::string_view class_key);

  // With that of the compression: ".json.gz".
  [[nodiscard]] const std::string& extension() const { return extension_; }
  [[nodiscard]] bool is_json() const { return kind_ == Kind::kJson; }
  [[nodiscard]] bool is_parquet() const { return kind_ == Kind::kParquet; }
  // kMalformed if the format cannot represent it.
  [[nodiscard]] Result<EncodedDatum> encode(const SchemaAndValue& data);

 private:
  friend class ObjectBuilder;
  enum class Kind : std::uint8_t { kJson, kBytes, kAvro, kParquet };
  struct AvroEntry {
    SchemaRef schema;
    std::shared_ptr<const std::string> text;
    std::shared_ptr<const avro::Document> document;
    std::shared_ptr<const parquet::Layout> parquet_layout = {};
  };
  [[nodiscard]] Result<AvroEntry> translate_schema(const SchemaRef& schema) const;
  // Also for Parquet, whose writer takes rows in this encoding.
  [[nodiscard]] Result<> encode_avro(const SchemaAndValue& data, EncodedDatum& out);

  Kind kind_ = Kind::kJson;
  std::string extension_;
  std::string separator_;
  std::optional<records::Compression> gzip_;
  JsonDataOptions json_options_;
  AvroOptions avro_options_;
  std::string avro_codec_;
  parquet::WriterOptions parquet_options_;
  parquet::ListLevels parquet_lists_ = parquet::ListLevels::kThree;
  std::size_t last_row_bytes_ = 0;
  std::vector<AvroEntry> avro_schemas_;  // the most recent ones
};

// The bytes of one object.
class ObjectBuilder {
 public:
  // `format` outlives the builder. All data have the Avro schema of `first`, which is not appended yet.
  ObjectBuilder(const ObjectFormat& format, const EncodedDatum& first, std::string_view key);
  ObjectBuilder(const ObjectBuilder&) = delete;
  ObjectBuilder& operator=(const ObjectBuilder&) = delete;

  void append(const EncodedDatum& datum);
  // Nothing may be appended afterwards. May be called again.
  void finish();
  // What is complete so far, and has not been discarded.
  [[nodiscard]] std::string_view bytes() const { return output_; }
  void discard(std::size_t count) { output_.erase(0, count); }
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  void write_block(bool is_last);
  void write_avro_block();

  const ObjectFormat& format_;
  std::string sync_marker_;
  std::string block_;
  std::int64_t block_records_ = 0;
  std::vector<std::uint8_t> compressed_;
  std::unique_ptr<records::Compressor> compressor_;
  std::string output_;
  std::unique_ptr<parquet::Writer> parquet_;  // appends to output_
  bool is_finished_ = false;
};

}  // namespace dohle::connect
