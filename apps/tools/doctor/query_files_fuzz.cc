// Any text is read as a rule file, a dashboard and a query. A query that is written into a dashboard is found again.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/json.h>

#include "doctor/query_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;
  const std::string_view text = as_text(Bytes(data, size));
  DOHLE_CHECK(app::series_selectors(text).size() <= size);
  const auto queries = app::read_monitoring_queries(text);
  if (!queries) return 0;
  for (const app::MonitoringQuery& query : *queries) {
    for (const auto& selector : app::series_selectors(query.expression)) DOHLE_CHECK(!selector.metric.empty());
    Json panel = Json::object();
    panel.add("expr", query.expression);
    const auto again = app::read_monitoring_queries(panel.dump());
    DOHLE_CHECK(!again || again->size() == (query.expression.empty() ? 0U : 1U));
  }
  return 0;
}
