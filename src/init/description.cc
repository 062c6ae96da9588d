#include "description.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <base/uuid.h>
#include <fmt/format.h>

namespace dohle::init {
namespace {

constexpr std::string_view kDescriptionFormat = "1";
constexpr std::size_t kDefaultVoters = 3;
constexpr std::int32_t kMaxNodeId = 1'000'000;

template <typename... Arguments>
std::unexpected<Error> invalid(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  return fail(Errc::kInvalidConfig, fmt::format(format, std::forward<Arguments>(arguments)...));
}

bool is_word(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || punctuation.contains(c);
  });
}

Result<> check_host(const std::string& host) {
  constexpr std::size_t kMaxHostBytes = 240;  // a file name in requests/ must fit
  const std::string dotted = "." + host + ".";
  if (host.size() <= kMaxHostBytes && is_word(host, ".-") && !dotted.contains("..") && !dotted.contains(".-") &&
      !dotted.contains("-.") && host != "0.0.0.0") {
    return {};
  }
  return invalid("'{}' is not a host name or an IPv4 address. Give it without a port.", host);
}

Result<> check_log_dir(const std::string& path) {
  if (!path.starts_with('/') || path.ends_with('/') || !is_word(path, "/._-") || path.contains("/.") ||
      path.contains("//")) {
    return invalid("The log directory '{}' must be an absolute path of letters, digits, '.', '_' and '-'.", path);
  }
  for (const std::string_view top : {"/boot/", "/etc/", "/home/", "/root/", "/run/", "/tmp/", "/usr/", "/var/tmp/"}) {
    if ((path + "/").starts_with(top)) return invalid("A node's service cannot keep its data below {}.", top);
  }
  return {};
}

Result<> check_nodes(const Description& description) {
  const auto brokers = description.brokers();
  if (brokers.empty()) return invalid("A cluster needs --node HOST@RACK for each of its brokers.");
  if (brokers.size() == 2) return invalid("Two brokers cannot survive a failure. Give one --node, or at least three.");
  if (description.voters().empty()) return invalid("The cluster has no controller.");
  for (const NodeDescription& node : description.nodes) {
    if (std::ranges::count(description.nodes, node.host, &NodeDescription::host) > 1)
      return invalid("{} has two nodes.", node.host);
    if (node.id < 0 || node.id >= description.next_node_id) return invalid("Node {} has an invalid id.", node.host);
    if (node.is_voter() ? !Uuid::parse(node.directory_id) : !node.is_broker)
      return invalid("The controller {} has no valid directory id.", node.host);
    if (!is_word(node.rack, "._-")) return invalid("The rack '{}' has more than letters, digits and ._-", node.rack);
    if (node.is_broker && node.rack.empty() != brokers.front().rack.empty())
      return invalid("Give a rack to all brokers or to none: {} differs from {}.", node.host, brokers.front().host);
  }
  return {};
}

Result<> check_description(const Description& description) {
  if (!Uuid::parse(description.cluster_id)) return invalid("cluster.id is not valid.");
  if (description.next_node_id > kMaxNodeId) return invalid("next.node.id is above {}.", kMaxNodeId);
  for (const std::string& host : description.machines()) DOHLE_TRY(check_host(host));
  for (const std::string& host : description.alt_names) DOHLE_TRY(check_host(host));
  if (description.log_dirs.empty()) return invalid("log.dirs is empty.");
  for (const std::string& path : description.log_dirs) DOHLE_TRY(check_log_dir(path));
  if (description.hosts_of("backup").size() > 1) return invalid("Only one machine can run the backup.");
  return check_nodes(description);
}

void add_missing(Texts& to, const Texts& hosts) {
  for (const std::string& host : hosts) {
    if (std::string name = ascii_lower(host); std::ranges::count(to, name) == 0) to.push_back(std::move(name));
  }
}

// Returns whether the node is new.
Result<bool> add_node(Description& description, const std::string& text, bool is_broker) {
  const std::size_t at = text.find('@');
  const std::string host = ascii_lower(text.substr(0, at));
  const std::string rack = at == std::string::npos ? "" : text.substr(at + 1);
  if (const NodeDescription* known = find_by(description.nodes, &NodeDescription::host, host)) {
    if (known->is_broker != is_broker) return invalid("{} is already a node with the roles {}.", host, known->roles());
    if (known->rack != rack && at != std::string::npos)
      return invalid("{} is already in the rack '{}'. To move it, edit {}.", host, known->rack, kDescriptionFile);
    return false;
  }
  description.nodes.push_back({description.next_node_id++, host, rack, is_broker, ""});
  return true;
}

// A first command that is repeated with a corrected name would add a broker, and leave a voter that never starts.
Result<> check_no_voter_is_replaced(const Description& description, const Texts& nodes) {
  const Texts hosts = to_vector(nodes, [](const auto& text) { return ascii_lower(text.substr(0, text.find('@'))); });
  const auto is_known = [&](const std::string& host) {
    return find_by(description.nodes, &NodeDescription::host, host) != nullptr;
  };
  if (std::ranges::all_of(hosts, is_known) || std::ranges::none_of(hosts, is_known)) return {};
  for (const NodeDescription& voter : description.voters()) {
    if (!voter.is_broker || std::ranges::count(hosts, voter.host) > 0) continue;
    return invalid(
        "--node omits {}, but a later run cannot replace a controller. To add brokers, name only the new ones. "
        "If no bundle is installed yet, delete the folder and its profile, and repeat the command.",
        voter.host);
  }
  return {};
}

Result<> add_nodes(Description& description, const Request& request, runtime::Random& random) {
  const bool is_new = description.nodes.empty();
  const bool is_single = description.brokers().size() == 1;
  DOHLE_TRY(check_no_voter_is_replaced(description, request.nodes));
  for (const std::string& text : request.nodes) {
    DOHLE_ASSIGN(const bool is_added, add_node(description, text, true));
    if (is_added && is_single)
      return invalid(
          "The topics of a single node have one replica, so it cannot grow by --node alone; "
          "see 'Grow a single node into a cluster' in the manual.");
  }
  for (const std::string& text : request.controllers) {
    DOHLE_ASSIGN(const bool is_added, add_node(description, text, false));
    if (!is_added) continue;
    if (!is_new) return invalid("The first run chooses the controllers, and {} is not one of them.", text);
    description.nodes.back().directory_id = random.uuid().to_string();
  }
  if (!is_new) return {};
  if (!request.controllers.empty()) {
    if (description.voters().size() % 2 == 0) return invalid("Give an odd number of controllers, usually three.");
    return {};
  }
  // The first node of each rack comes first, so that the loss of one rack does not take a majority.
  for (const bool needs_new_rack : {true, false}) {
    for (NodeDescription& node : description.nodes) {
      const auto voters = description.voters();
      const bool has_known_rack = find_by(voters, &NodeDescription::rack, node.rack) != nullptr;
      if (voters.size() < kDefaultVoters && !node.is_voter() && !(needs_new_rack && has_known_rack))
        node.directory_id = random.uuid().to_string();
    }
  }
  return {};
}

// Moves the node's settings out of `settings`.
Result<NodeDescription> take_node(PropertyMap& settings, std::int32_t id) {
  const auto take = [&](std::string_view name) {
    const auto entry = settings.extract(fmt::format("node.{}.{}", id, name));
    return entry ? std::string(trimmed_setting(entry.mapped())) : "";
  };
  const std::string roles = take("roles");
  NodeDescription node{id, ascii_lower(take("host")), take("rack"), roles.starts_with("broker"), take("directory.id")};
  if (node.roles() != roles) return invalid("node.{0}.roles is invalid, or contradicts node.{0}.directory.id.", id);
  return node;
}

}  // namespace

std::string_view NodeDescription::roles() const {
  if (!is_broker) return "controller";
  return is_voter() ? "broker,controller" : "broker";
}

std::vector<NodeDescription> Description::brokers() const {
  std::vector<NodeDescription> out = nodes;
  std::erase_if(out, [](const NodeDescription& node) { return !node.is_broker; });
  return out;
}

std::vector<NodeDescription> Description::voters() const {
  std::vector<NodeDescription> out = nodes;
  std::erase_if(out, [](const NodeDescription& node) { return !node.is_voter(); });
  return out;
}

Texts Description::hosts_of(std::string_view service) const { return find_or(services, service); }

std::set<std::string> Description::machines() const {
  std::set<std::string> out;
  for (const NodeDescription& node : nodes) out.insert(node.host);
  for (const auto& [service, hosts] : services) out.insert(hosts.begin(), hosts.end());
  return out;
}

Texts Description::names_of(const std::string& host) const {
  Texts out{host};
  add_missing(out, alt_names);
  return out;
}

Result<Description> parse_description(std::string_view text) {
  DOHLE_ASSIGN(PropertyMap settings, parse_java_properties(text));
  if (setting_text(settings, "format") != kDescriptionFormat)
    return fail(Errc::kUnsupportedFormat, "It lacks format=1, so this release of Dohle cannot read it.");
  Description out;
  out.cluster_id = setting_text(settings, "cluster.id");
  out.next_node_id = parse_number<std::int32_t>(setting_text(settings, "next.node.id")).value_or(0);
  add_missing(out.alt_names, list_items(setting_text(settings, "alt.names")));
  out.log_dirs = list_items(setting_text(settings, "log.dirs"));
  out.has_external_ca = setting_text(settings, "ca") == "external";
  if (!out.has_external_ca && setting_text(settings, "ca") != "own") return invalid("ca must be own or external.");
  for (const char* key : {"format", "cluster.id", "next.node.id", "alt.names", "log.dirs", "ca"}) settings.erase(key);
  for (const std::string_view service : kServiceNames) {
    add_missing(out.services[std::string(service)], list_items(setting_text(settings, service)));
    settings.erase(std::string(service));
  }
  std::set<std::int32_t> ids;
  for (const auto& [key, value] : settings_under(settings, "node.")) {
    if (const auto id = parse_number<std::int32_t>(key.substr(0, key.find('.')))) ids.insert(*id);
  }
  for (const std::int32_t id : ids) {
    DOHLE_ASSIGN(out.nodes.emplace_back(), take_node(settings, id));
  }
  if (!settings.empty()) return invalid("The setting {} is unknown.", settings.begin()->first);
  DOHLE_TRY(check_description(out));
  return out;
}

Result<Description> extend_description(Description description, const Request& request, runtime::Random& random) {
  if (description.nodes.empty()) {
    description.cluster_id = random.uuid().to_string();
    description.log_dirs = request.log_dirs.empty() ? Texts{"/srv/dohle/data"} : request.log_dirs;
    description.has_external_ca = request.external_ca.has_value();
  } else if (!request.log_dirs.empty() && request.log_dirs != description.log_dirs) {
    return invalid("The first run chooses the log directories. To change a node's, append log.dirs to its settings.");
  } else if (request.external_ca && !description.has_external_ca) {
    return invalid("The first run chooses the CA. The cluster's clients would not trust another.");
  }
  DOHLE_TRY(add_nodes(description, request, random));
  for (const auto& [service, hosts] : request.services) add_missing(description.services[service], hosts);
  add_missing(description.alt_names, request.alt_names);
  DOHLE_TRY(check_description(description));
  return description;
}

std::string format_description(const Description& description) {
  std::string out = fmt::format(
      "# The cluster from which dohle init generates this folder. After an edit, run it again.\n"
      "format={}\ncluster.id={}\nnext.node.id={}\nca={}\nlog.dirs={}\nalt.names={}\n",
      kDescriptionFormat, description.cluster_id, description.next_node_id,
      description.has_external_ca ? "external" : "own", fmt::join(description.log_dirs, ","),
      fmt::join(description.alt_names, ","));
  for (const std::string_view service : kServiceNames)
    out += fmt::format("{}={}\n", service, fmt::join(description.hosts_of(service), ","));
  for (const NodeDescription& node : description.nodes) {
    out += fmt::format("\nnode.{0}.host={1}\nnode.{0}.rack={2}\nnode.{0}.roles={3}\n", node.id, node.host, node.rack,
                       node.roles());
    if (node.is_voter()) out += fmt::format("node.{}.directory.id={}\n", node.id, node.directory_id);
  }
  return out;
}

}  // namespace dohle::init
