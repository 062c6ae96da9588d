// dohle brokers: lists and shows brokers, and changes their dynamic defaults.
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/resources/noun.h"

namespace dohle::app {
namespace {

// By id. The counts cover the topics that the caller may describe.
Task<Answer<std::map<std::int32_t, Json>>> describe_brokers(Admin& admin) {
  auto described = co_await admin.describe_cluster(true);
  // Before Kafka 4.0, fenced brokers cannot be listed.
  if (!described && described.error().code == ErrorCode::kUnsupportedVersion)
    described = co_await admin.describe_cluster();
  DOHLE_CO_TRY(described);
  DOHLE_CO_TRY(co_await admin.refresh_metadata());
  std::map<std::int32_t, std::int64_t> replicas;
  std::map<std::int32_t, std::int64_t> leaders;
  for (const auto& [name, topic] : admin.cluster().metadata().topics) {
    for (const client::PartitionInfo& partition : topic.partitions) {
      ++leaders[partition.leader];
      for (const std::int32_t id : partition.replicas) ++replicas[id];
    }
  }
  std::map<std::int32_t, Json> brokers;
  for (const auto& broker : described->body.brokers) {
    brokers[broker.broker_id] = Json::object({{"id", broker.broker_id},
                                              {"host", broker.host.str()},
                                              {"port", broker.port},
                                              {"rack", broker.rack ? Json(broker.rack->str()) : Json()},
                                              {"state", broker.is_fenced ? "fenced" : "active"},
                                              {"replicas", replicas[broker.broker_id]},
                                              {"leaders", leaders[broker.broker_id]}});
  }
  co_return brokers;
}

Task<Checked<>> list_brokers(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto brokers, co_await describe_brokers(*call.admin));
  call.print(Json::array(map_values(brokers)));
  co_return Checked<>{};
}

Task<Checked<>> show_broker(const VerbCall& call) {
  DOHLE_CO_ASSIGN(auto brokers, co_await describe_brokers(*call.admin));
  const std::int32_t id = dohle::parse_number<std::int32_t>(call.operand()).value_or(-1);
  Json* broker = find_or_null(brokers, id);
  if (broker == nullptr) co_return complain(fmt::format("The broker {} does not exist.", call.operand()));
  Json configs;
  if (broker->text_of("state") == "active") {
    const Names names{std::to_string(id)};
    DOHLE_CO_ASSIGN(auto described,
                    co_await mirror::describe_exact_settings(*call.admin, mirror::ConfigResource::kBroker, names, id));
    const mirror::EffectiveSettings& settings = described[names.front()];
    configs = Json::object();
    for (const auto& [key, value] : settings.values) {
      if (!call.options.has("all") && settings.is_from(key, mirror::SettingOrigin::kDefault)) continue;
      configs.add(key, value == mirror::kHiddenValue ? Json() : Json(value));
    }
  }
  call.print(broker->add("configs", std::move(configs)));
  co_return Checked<>{};
}

Task<Checked<>> set_broker_defaults(const VerbCall& call) {
  apply::DeclaredState declared;
  DOHLE_CO_ASSIGN(declared.defaults, parse_assignments(call.options.operands()));
  const Names unset = call.options.all("unset");
  if (declared.defaults.empty() && unset.empty()) co_return complain("Pass KEY=VALUE or --unset.");
  declared.edit.emplace().removed_settings[apply::kClusterOwner].insert(unset.begin(), unset.end());
  co_return co_await change(call, std::move(declared));
}

}  // namespace

int manage_brokers(const Arguments& arguments) {
  return run_noun(
      {.about = "Shows the brokers, and changes their dynamic settings.",
       .options = {{"all", Takes::kNothing, "", "Also show the settings that have their default."}, unset_option()},
       .verbs = {{{"list", "", "List the brokers."}, list_brokers},
                 {{"show", "BROKER", "Show its settings, without secrets.", {"all"}}, show_broker},
                 {{"set", "[KEY=VALUE...]", "Change the defaults of all brokers.", {"unset"}},
                  set_broker_defaults,
                  kPlanned}}},
      arguments);
}

}  // namespace dohle::app
