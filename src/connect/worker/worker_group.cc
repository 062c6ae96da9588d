#include "worker/worker_group.h"

#include <utility>

#include <base/log.h>

#include "worker/work_sharing.h"

namespace dohle::connect {
namespace {

constexpr const char* kProtocol = "dohle";

std::map<std::string, std::string> share_among(const Herder& herder, const std::vector<kafka::GroupPeer>& members) {
  const std::set<TaskId> tasks = herder.look([](const Herder::View& view) { return view.configs.tasks(); });
  TasksByMember held;
  for (const auto& member : members) held[member.member_id] = tasks_of(member.metadata).value_or(std::set<TaskId>());
  std::map<std::string, std::string> out;
  for (const auto& [member, own] : share(tasks, held)) out[member] = to_text(own);
  return out;
}

}  // namespace

Result<std::shared_ptr<kafka::GroupMember>> join_workers(Herder& herder) {
  const PropertyMap& worker = herder.options().worker;
  kafka::Settings settings = client_settings(worker, "consumer");
  settings["group.id"] = Config({}, worker).text("group.id");
  for (const char* key : {"session.timeout.ms", "heartbeat.interval.ms", "rebalance.timeout.ms"}) {
    if (const auto at = worker.find(key); at != worker.end()) settings[key] = at->second;
  }
  settings.try_emplace("session.timeout.ms", "10000");
  settings.try_emplace("heartbeat.interval.ms", "3000");
  settings.try_emplace("client.id", "connect-" + herder.options().worker_id);
  herder.sensors().watch(ClientRole::kGroupMember, settings["client.id"]);
  herder.set_work({.is_mine_alone = false, .tasks = {}, .leads = false});
  herder.set_membership(fail(Errc::kWouldBlock, "The worker has not joined its group yet, and cannot run tasks."));
  kafka::GroupBehaviour behaviour;
  behaviour.protocol_type = "connect";
  behaviour.offers = [&herder] {
    herder.sensors().begin_rebalance();
    return std::vector<kafka::GroupOffer>{{kProtocol, to_text(herder.running())}};
  };
  behaviour.assign = [&herder](const std::string& /*protocol*/, const std::vector<kafka::GroupPeer>& members) {
    return share_among(herder, members);
  };
  behaviour.assigned = [&herder](const kafka::GroupAssignment& assignment) {
    herder.sensors().end_rebalance();
    auto tasks = tasks_of(assignment.assignment).value_or(std::set<TaskId>());
    log::info("connect", "This worker has {} tasks{}", tasks.size(),
              assignment.is_leader ? ", and is the leader" : "");
    herder.set_work({.is_mine_alone = false, .tasks = std::move(tasks), .leads = assignment.is_leader});
    herder.set_membership({});
  };
  behaviour.lost = [&herder] {
    log::warn("connect", "Lost group membership; stopping tasks");
    herder.set_membership(fail(Errc::kClosed, "The worker has lost its group membership, and cannot run tasks."));
    herder.set_work({.is_mine_alone = false, .tasks = {}, .leads = false});
  };
  behaviour.refused = [&herder](const kafka::Error& why) {
    herder.set_membership(fail(Errc::kClosed, "The worker cannot join its group: " + why.message));
    log::error("connect", "Failed to join the worker group: {}", why.message);
  };
  auto member = kafka::GroupMember::open(settings, std::move(behaviour));
  if (!member) return fail(Errc::kInvalidConfig, member.error().message);
  auto out = std::make_shared<kafka::GroupMember>(std::move(*member));
  herder.on_new_tasks([weak = std::weak_ptr(out)] {
    if (const auto group = weak.lock()) group->rejoin("the set of tasks has changed");
  });
  return out;
}

}  // namespace dohle::connect
