// RecordParser: turns the lines and rows of `dohle produce` into records like those that the topic holds.
// docs/COMMAND-LINE.md describes them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <client/cluster.h>
#include <client/producer_config.h>
#include <console/record_input.h>
#include <registry/registry_client.h>

namespace dohle::console {

struct ParsedRecord {
  using Field = std::optional<std::string>;
  Field key;
  Field value;
  std::vector<std::pair<std::string, Field>> headers;
  std::optional<std::int32_t> partition;
  std::optional<std::int64_t> timestamp_ms;

  [[nodiscard]] std::vector<records::Header> header_views() const;
};

// Whether `line` looks like the output of `dohle consume --json`.
[[nodiscard]] bool is_record_line(std::string_view line);

struct ParserOptions {
  std::string topic;
  std::string subject;  // of values; empty: TOPIC-value, or else the schema of the topic's records
  std::string message;  // of Protobuf values; empty: that of the topic's records, or the first of the schema
  std::string key_format = "auto";  // without a schema; or text, hex, integer, int32, int64
  std::string key_field;
  std::string time_zone;  // of the cells that have none
  bool has_decimal_comma = false;
  bool is_raw = false;  // the topic's format does not matter
};

// The errors of a line begin with the name of the field, such as "value: ", and those of a row with its position.
class RecordParser {
 public:
  // `registry` may be null. Fails if an option is invalid.
  [[nodiscard]] static Result<RecordParser> make(registry::RegistryClient* registry, ParserOptions options);
  RecordParser(RecordParser&&) noexcept;
  ~RecordParser();

  // Reads the topic's last records. If that fails, so do the later calls that depend on them.
  [[nodiscard]] runtime::Task<void> inspect_topic(client::Cluster& cluster, std::int32_t partitions);
  // The hash that has placed the topic's keys; Java's if there are none.
  [[nodiscard]] Result<client::KeyHash> key_hash() const;

  // Encodes a key or value with the topic's schema. Without one, it returns `text`.
  [[nodiscard]] runtime::Task<Result<std::string>> encode_text(serde::RecordPart part, std::string_view text);
  // The key that ParserOptions::key_field selects from a JSON value.
  [[nodiscard]] runtime::Task<Result<std::string>> key_of_value(std::string_view json);
  // Parses a whole record as JSON.
  [[nodiscard]] runtime::Task<Result<ParsedRecord>> parse_json_line(std::string_view line);

  [[nodiscard]] runtime::Task<Result<>> begin_table(RecordInput::Header header);
  // Sets the value of `record`, and its key if there is a key field.
  [[nodiscard]] Result<> parse_row(const CsvRow& row, ParsedRecord& record) const;

 private:
  class Impl;
  explicit RecordParser(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::console
