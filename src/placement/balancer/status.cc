#include <placement/status.h>

#include <array>
#include <string_view>

namespace dohle::placement {
namespace {

Json number_or_null(std::int64_t value) { return value == kUnknown ? Json() : Json(value); }
Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json load_json(const BrokerLoad& load, bool has_sizes) {
  return Json::object({{"bytes", has_sizes || load.replicas == 0 ? Json(load.bytes) : Json()},
                       {"replicas", load.replicas},
                       {"leaders", load.leaders},
                       {"diskPercent", number_or_null(load.disk_percent)}});
}

Json broker_json(const BrokerStatus& broker) {
  return Json::object({{"id", broker.now.id},
                       {"rack", text_or_null(broker.rack.value_or(""))},
                       {"note", text_or_null(broker.note)},
                       {"now", load_json(broker.now, broker.has_sizes)},
                       {"after", load_json(broker.after, broker.has_sizes)}});
}

Json disk_json(const DiskChoice& disk) { return Json::object({{"broker", disk.broker}, {"path", disk.path}}); }

Json move_json(const MoveStatus& status) {
  constexpr std::array<std::string_view, 3> kStates = {"stuck", "running", "planned"};
  const Move& move = status.move;
  return Json::object({{"topic", move.partition.topic},
                       {"partition", move.partition.partition},
                       {"from", Json::array_of(move.from)},
                       {"to", Json::array_of(move.to)},
                       {"disks", Json::array_of(move.disks, disk_json)},
                       {"state", kStates[static_cast<std::size_t>(status.state)]},
                       {"reason", status.reason},
                       {"bytes", number_or_null(move.bytes)},
                       {"copiedBytes", status.copied},
                       {"stuckCause", text_or_null(status.stuck_cause)}});
}

}  // namespace

std::string_view state_name(State state) {
  constexpr std::array<std::string_view, 7> kNames = {"unknown", "paused",  "moving",  "unbalanced",
                                                      "blocked", "limited", "balanced"};
  return kNames[static_cast<std::size_t>(state)];
}

Json Status::to_json() const {
  constexpr std::array<std::string_view, 3> kModes = {"off", "advise", "auto"};
  constexpr std::array<std::string_view, 3> kRequests = {"none", "apply", "cancel"};
  Json json = Json::object({{"state", state_name(totals.state)},
                            {"summary", summary},
                            {"mode", kModes[static_cast<std::size_t>(settings.mode)]},
                            {"request", kRequests[static_cast<std::size_t>(settings.request)]},
                            {"paused", settings.is_paused},
                            {"drainedBrokers", Json::array_of(settings.drained_brokers)},
                            {"plannedMoves", totals.planned_moves},
                            {"runningMoves", totals.running_moves},
                            {"stuckMoves", totals.stuck_moves},
                            {"completedMoves", totals.completed_moves},
                            {"bytesLeft", number_or_null(totals.bytes_left)},
                            {"secondsLeft", number_or_null(seconds_left)},
                            {"throttle", totals.throttle > 0 ? Json(totals.throttle) : Json()},
                            {"slowed", is_slowed}});
  json.add("issues", Json::array_of(issues));
  json.add("brokers", Json::array_of(brokers, broker_json));
  json.add("moves", Json::array_of(moves, move_json));
  return json;
}

}  // namespace dohle::placement
