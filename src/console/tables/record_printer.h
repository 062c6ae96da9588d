// RecordPrinter: a record as one printable line. docs/COMMAND-LINE.md describes the layouts. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <console/line_layout.h>

#include "records/record_view.h"

namespace dohle::console {

// Tells schemas apart that have the same id in different registries.
[[nodiscard]] std::string schema_checksum(const registry::ParsedSchema& schema);

class RecordPrinter {
 public:
  // `view` outlives the printer, and has loaded the schemas of each record.
  RecordPrinter(const RecordView& view, LineLayout layout) : view_(&view), layout_(layout) {}

  // Includes the line break.
  void append(const client::ConsumerRecord& record, std::string& out);
  // Names the first key or value that could not be decoded; empty if there was none.
  [[nodiscard]] const std::string& first_error() const { return first_error_; }

 private:
  [[nodiscard]] DecodedPart decode(const client::ConsumerRecord& record, RecordPart part);
  void append_text(const client::ConsumerRecord& record, RecordPart part, std::string& out);
  void append_member(const client::ConsumerRecord& record, RecordPart part, std::string& out);
  void append_with_schema(const DecodedPart& decoded, Bytes bytes, std::string& out);
  void append_json(const client::ConsumerRecord& record, std::string& out);

  const RecordView* view_;
  LineLayout layout_;
  std::map<std::int32_t, std::string> checksums_;  // by schema id
  std::string first_error_;
};

}  // namespace dohle::console
