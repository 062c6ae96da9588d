#include "tables/export_step.h"

#include <cstddef>

namespace dohle::console {
namespace {

// Values that are maps can have any number of members.
constexpr std::size_t kMaxExportColumns = 1'000;

}  // namespace

ExportStep::ExportStep(const RecordView& view, std::span<const NamedPath> columns, std::span<const Json> members)
    : ExportStep(view) {
  table_.emplace(view, columns, TableFormat::kCsv);
  for (const Json& name : members) table_->add_member(name.as_string());
}

std::string ExportStep::line_of(const client::ConsumerRecord& record) {
  std::string line;
  if (!table_) {
    printer_.append(record, line);
  } else if (outcome_ && table_->column_count() > kMaxExportColumns) {
    outcome_ = fail(Errc::kMalformed, "The values have more than 1,000 different fields.");
  } else if (outcome_) {
    outcome_ = table_->append_csv_row(record, line);
  }
  return line;
}

Result<Json> ExportStep::finish() const {
  DOHLE_TRY(outcome_);
  return Json::object({{"header", table_ ? table_->csv_header() : ""},
                       {"members", table_ ? Json::array_of(table_->members()) : Json::array()}});
}

}  // namespace dohle::console
