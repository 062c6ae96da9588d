#include "connectors/mirror/copy_evidence.h"

#include <algorithm>

#include <base/ascii.h>
#include <client/client_config.h>
#include <connect/json_text.h>
#include <fmt/format.h>

#include "connectors/mirror/mirror_settings.h"
#include "data/json_members.h"

namespace dohle::connect::mm2 {
namespace {

runtime::Endpoint canonical_address(runtime::Endpoint address) {
  address.host = ascii_lower(address.host);
  if (address.host == "127.0.0.1" || address.host == "::1") address.host = "localhost";
  return address;
}

}  // namespace

std::optional<StoredFlow> StoredFlow::parse(std::string_view value) {
  auto settings = json_strings(json_member(parse_json(value).value_or(Value()), "properties"));
  if (!settings) return std::nullopt;
  const Config config(mirror_keys(), std::move(*settings));
  auto policy = ReplicationPolicy::from(config);
  if (!policy || !config.flag("enabled")) return std::nullopt;
  StoredFlow flow(std::move(*policy));
  flow.prefix_ = flow.policy_.source() + config.text("replication.policy.separator");
  if (auto servers = client::parse_servers(client_properties(config, "source", "consumer")["bootstrap.servers"]))
    flow.servers_ = std::move(*servers);
  return flow;
}

bool StoredFlow::reads_from(std::string_view cluster_id, std::span<const runtime::Endpoint> addresses) const {
  return policy_.source() == cluster_id || std::ranges::any_of(servers_, [addresses](const runtime::Endpoint& server) {
           return std::ranges::count(addresses, canonical_address(server), canonical_address) > 0;
         });
}

bool StoredFlow::writes(std::string_view topic) const {
  const auto is_copy_of = [&](std::string_view original) {
    return policy_.remote_topic(original) == topic && policy_.copies_topic(original);
  };
  return is_copy_of(topic) || (topic.starts_with(prefix_) && is_copy_of(topic.substr(prefix_.size())));
}

bool share_a_record(std::span<const RecordContent> some, std::span<const RecordContent> others) {
  return std::ranges::any_of(some, [others](const RecordContent& record) {
    return record.timestamp_ms >= 0 && std::ranges::find(others, record) != others.end();
  });
}

std::string abbreviated_list(std::span<const std::string> names) {
  constexpr std::size_t kMaxNames = 3;
  if (names.size() <= kMaxNames) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(names.first(kMaxNames), ", "), names.size() - kMaxNames);
}

std::string first_of(std::span<const std::string> problems, std::string_view what) {
  if (problems.size() <= 1) return problems.empty() ? "" : problems.front();
  return fmt::format("{} (and {} more {})", problems.front(), problems.size() - 1, what);
}

}  // namespace dohle::connect::mm2
