// The balancer: its status, and the commands to apply, pause, resume and cancel.
#include <map>
#include <string>

#include <fmt/format.h>
#include <rebalance/balancer_client.h>
#include <rebalance/cluster_reader.h>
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

// The moves follow the load, so the preview has the goals that they are planned for.
PreviewTask preview_balancer_command(Call& call) {
  if (call.body.text_of("command") != "apply") co_return Preview{.has_old_state = false};
  DOHLE_CO_ASSIGN(const auto configs, co_await rebalance::read_configs(call.admin(), {}));
  Preview preview{{{.owner = "balancer", .text = "apply the plan"}}};
  for (const std::int32_t broker : placement::Settings::from({}, configs.cluster).drained_brokers)
    preview.changes.push_back({.owner = fmt::format("broker:{}", broker), .text = "drain"});
  for (const auto& [name, value] : configs.cluster) {
    if (name.starts_with("balancer.")) preview.basis += fmt::format("{}={}\n", name, value);
  }
  co_return preview;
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
  api.add("POST", "/balancer", preview_balancer_command, command_balancer, R"({"command":""})");
}

}  // namespace dohle::console
