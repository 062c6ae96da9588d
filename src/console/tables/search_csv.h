// The CSV of the console's export, which has whole keys and values. No I/O.
#pragma once

#include <string>

#include <base/json.h>

namespace dohle::console {

[[nodiscard]] std::string search_csv_header();
// `record` is a result of RecordView::describe().
[[nodiscard]] std::string search_csv_row(const Json& record);

}  // namespace dohle::console
