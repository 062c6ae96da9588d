// Finds the brokers whose disk or link is much worse than the others'. No I/O, and no memory of earlier reports.
//
// Every symptom has an absolute limit and a comparison. Load that slows all brokers down therefore shows no symptom.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <metadata/demotion.h>
#include <metadata/image.h>
#include <runtime/clock.h>

namespace dohle::metadata {

struct Symptom {
  DemotionCause cause;
  std::string evidence;
  bool is_outage = false;  // the broker is not merely slow
};

struct CurrentReport {
  const DelayReport* report;
  runtime::Duration reporting_for;  // since this broker's first report
};

struct OutlierInput {
  const ClusterImage& cluster;
  std::map<std::int32_t, CurrentReport> reports;  // of active brokers, by id
  DemotionLimits limits;
  runtime::Duration min_silence;  // of a broker that sends no reports either
};

struct Outliers {
  std::map<std::int32_t, Symptom> symptoms;  // by broker id
  std::set<std::int32_t> unconfirmed;        // peers are trying to reach them, and none has succeeded yet
  std::set<std::int32_t> overdue;            // those of them that a peer has tried for longer than a stall
};

[[nodiscard]] Outliers find_outliers(const OutlierInput& input);

}  // namespace dohle::metadata
