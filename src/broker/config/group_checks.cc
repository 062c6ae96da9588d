#include <set>

#include <fmt/format.h>

#include "config/server_checks.h"

namespace dohle::broker::config {
namespace {

// The groups' own settings are held against these limits, so the default must keep to them too.
Result<> check_limits_of(const Values& v, std::string_view type, std::string_view setting) {
  const auto named = [&](std::string_view word) { return fmt::format("group.{}.{}{}", type, word, setting); };
  const auto least = *v.find_integer(named("min."));
  const auto most = *v.find_integer(named("max."));
  if (most < least) {
    return must_be(named("max."), most, "at least", named("min."), least);
  }
  const auto value = *v.find_integer(named(""));
  if (value < least || value > most) {
    return must_be(named(""), value,
                   fmt::format("{} to {}, which {} and {} set", least, most, named("min."), named("max.")));
  }
  return {};
}

Result<> check_assignors(const std::vector<std::string>& configured) {
  constexpr std::string_view kKey = "group.consumer.assignors";
  std::set<std::string> seen;
  for (const std::string& name : configured) {
    const std::string assignor = assignor_name(name);
    if (assignor != "uniform" && assignor != "range") {
      return invalid("'{}' in configuration {} is not allowed; valid values are uniform and range", name, kKey);
    }
    if (!seen.insert(assignor).second) {
      return invalid("configuration {} names {} twice", kKey, assignor);
    }
  }
  return {};
}

// `type` is "consumer", "share" or "streams".
Result<> check_intervals(const Values& values, std::string_view type) {
  for (const std::string_view setting : {"heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"}) {
    DOHLE_TRY(check_limits_of(values, type, setting));
  }
  const std::string heartbeat = fmt::format("group.{}.heartbeat.interval.ms", type);
  const std::string session = fmt::format("group.{}.session.timeout.ms", type);
  if (values.get_int(heartbeat) >= values.get_int(session)) {
    return must_be(heartbeat, values.get_int(heartbeat), "less than", session, values.get_int(session));
  }
  return {};
}

Result<> check_share_groups(const Values& values) {
  DOHLE_TRY(check_intervals(values, "share"));
  for (const std::string_view setting :
       {"delivery.count.limit", "partition.max.record.locks", "record.lock.duration.ms"}) {
    DOHLE_TRY(check_limits_of(values, "share", setting));
  }
  const auto sessions = values.get_int("group.share.max.share.sessions");
  const auto members = values.get_int("group.share.max.size");
  if (sessions < members) {
    return must_be("group.share.max.share.sessions", sessions, "at least", "group.share.max.size", members);
  }
  const auto& assignors = values.get_list("group.share.assignors");
  if (assignors.size() != 1 ||
      (assignors[0] != "simple" && assignors[0] != "org.apache.kafka.coordinator.group.assignor.SimpleAssignor")) {
    return must_be("group.share.assignors", *to_text(assignors), "simple");
  }
  return {};
}

}  // namespace

Result<> check_groups(const Values& values) {
  DOHLE_TRY(check_intervals(values, "consumer"));
  DOHLE_TRY(check_intervals(values, "streams"));
  DOHLE_TRY(check_share_groups(values));
  return check_assignors(values.get_list("group.consumer.assignors"));
}

std::string assignor_name(std::string_view configured) {
  if (configured == "org.apache.kafka.coordinator.group.assignor.UniformAssignor") return "uniform";
  if (configured == "org.apache.kafka.coordinator.group.assignor.RangeAssignor") return "range";
  return std::string(configured);
}

}  // namespace dohle::broker::config
