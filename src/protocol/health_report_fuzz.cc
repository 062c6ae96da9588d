// Another node's health reports: what is accepted is bounded, and survives a round trip.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <protocol/health_report.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace protocol = dohle::protocol;
  const protocol::UnknownTags tags{{protocol::kHealthReportTag, dohle::Blob::view({data, size})}};
  const auto reports = protocol::read_health_reports(tags);
  if (!reports) return 0;
  for (const auto& report : *reports) DOHLE_CHECK(report.problems.size() <= protocol::kMaxHealthProblems);
  protocol::UnknownTags encoded;
  protocol::add_health_reports(encoded, *reports);
  const auto again = protocol::read_health_reports(encoded, SIZE_MAX);
  DOHLE_CHECK(again && again->size() == reports->size());
  return 0;
}
