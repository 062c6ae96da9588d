#include <placement/tiering_report.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include <base/bytes.h>
#include <base/json.h>
#include <base/text_encoding.h>

namespace dohle::placement {
namespace {

std::string truncated_problem(std::string_view text) {
  return std::string(truncate_utf8(text, kMaxTieringProblemBytes));
}

}  // namespace

void add_tiering_report(protocol::UnknownTags& tags, const TieringReport& report) {
  Json rows = Json::array();
  for (const auto& [partition, status] : report) {
    Json row = Json::object({{"topic", partition.topic}, {"partition", partition.partition}});
    if (status.remote_bytes >= 0) row.add("remoteBytes", status.remote_bytes);
    if (status.upload_lag_bytes >= 0) row.add("uploadLagBytes", status.upload_lag_bytes);
    if (!status.upload_problem.empty()) row.add("uploadProblem", truncated_problem(status.upload_problem));
    if (!status.read_problem.empty()) row.add("readProblem", truncated_problem(status.read_problem));
    if (!status.delete_problem.empty()) row.add("deleteProblem", truncated_problem(status.delete_problem));
    if (status.unknown_segments > 0) row.add("unknownSegments", status.unknown_segments);
    rows.add(std::move(row));
  }
  tags.push_back({kTieringReportTag, Blob::copy_of(as_bytes(rows.dump()))});
}

bool has_tiering_report(const protocol::UnknownTags& tags) {
  return std::ranges::find(tags, kTieringReportTag, &protocol::UnknownTag::tag) != tags.end();
}

std::optional<TieringReport> read_tiering_report(const protocol::UnknownTags& tags) {
  constexpr std::size_t kMaxReportBytes = 64U << 20U;
  const auto field = std::ranges::find(tags, kTieringReportTag, &protocol::UnknownTag::tag);
  if (field == tags.end() || field->data.size() > kMaxReportBytes) return std::nullopt;
  const auto rows = parse_json(as_text(field->data.get()));
  if (!rows || !rows->is_array()) return std::nullopt;
  TieringReport report;
  for (const Json& row : rows->items()) {
    const std::int64_t partition = row.integer_of("partition", -1);
    if (partition < 0 || !std::in_range<std::int32_t>(partition)) return std::nullopt;
    const auto size = [&row](std::string_view name) { return std::max<std::int64_t>(row.integer_of(name, -1), -1); };
    report[{row.text_of("topic"), static_cast<std::int32_t>(partition)}] = {
        size("remoteBytes"),
        size("uploadLagBytes"),
        truncated_problem(row.text_of("uploadProblem")),
        truncated_problem(row.text_of("readProblem")),
        truncated_problem(row.text_of("deleteProblem")),
        std::max<std::int64_t>(size("unknownSegments"), 0)};
  }
  return report;
}

}  // namespace dohle::placement
