// The balancer: its status, and the commands to apply, pause, resume and cancel.
#include <map>
#include <string>

#include <rebalance/balancer_client.h>
#include <rebalance/local_balancer.h>

#include "api/api.h"
#include "api/json_fields.h"

namespace dohle::console {
namespace {

// Where the controller has no balancer, the console computes the plan.
Reply balancer_status(Call& call, runtime::IoThread& planner) {
  DOHLE_CO_ASSIGN(auto status, co_await rebalance::read_status(call.admin()));
  const bool is_in_controller = status.has_value();
  if (!is_in_controller) {
    rebalance::LocalBalancer balancer(call.admin(), planner);
    DOHLE_CO_ASSIGN(const auto decision, co_await balancer.decide({}, false));
    status = decision.status.to_json();
  }
  status->add("inController", is_in_controller);
  co_return *status;
}

Reply command_balancer(Call& call) {
  using enum rebalance::Command;
  const std::map<std::string, rebalance::Command> commands{
      {"apply", kApply}, {"pause", kPause}, {"resume", kResume}, {"cancel", kCancel}};
  const auto command = commands.find(call.body.text_of("command"));
  if (command == commands.end()) co_return bad_request("command must be apply, pause, resume or cancel.");
  call.details = command->first;
  DOHLE_CO_ASSIGN(const auto status, co_await rebalance::read_status(call.admin()));
  if (!status) co_return bad_request("The active controller has no balancer. Use the command dohle balance.");
  DOHLE_CO_TRY(co_await rebalance::alter_configs(call.admin(), rebalance::edits_for(command->second)));
  co_return Json::object();
}

}  // namespace

void add_balancer_routes(Api& api, runtime::IoThread& planner) {
  api.add("GET", "/balancer", Effect::kReads, [&planner](Call& call) { return balancer_status(call, planner); });
  api.add("POST", "/balancer", Effect::kChanges, command_balancer, R"({"command":""})");
}

}  // namespace dohle::console
