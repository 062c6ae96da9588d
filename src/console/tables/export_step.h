// ExportStep: the lines of `dohle consume --json` or `--csv` for one request of the console's export. No I/O.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <base/json.h>

#include "tables/record_printer.h"
#include "tables/record_table.h"

namespace dohle::console {

class ExportStep {
 public:
  // JSON Lines. `view` outlives the step, and has loaded the schemas of each record.
  explicit ExportStep(const RecordView& view) : printer_(view, LineLayout::kJson) {}
  // CSV. `members` are the names that earlier steps have found for value.*.
  ExportStep(const RecordView& view, std::span<const NamedPath> columns, std::span<const Json> members);

  // With its line break. Empty after an error.
  [[nodiscard]] std::string line_of(const client::ConsumerRecord& record);
  // Fails with a sentence for the user if a record has no line. Otherwise {"header", "members"}.
  [[nodiscard]] Result<Json> finish() const;

 private:
  RecordPrinter printer_;
  std::optional<RecordTable> table_;
  Result<> outcome_;
};

}  // namespace dohle::console
