// The machines of a cluster and what runs on them, as cluster.properties stores it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <init/folder.h>

namespace dohle::init {

struct NodeDescription {
  std::int32_t id = 0;
  std::string host;
  std::string rack;  // may be empty
  bool is_broker = false;
  std::string directory_id;  // of a voter's first metadata directory; empty for other nodes

  [[nodiscard]] bool is_voter() const { return !directory_id.empty(); }
  [[nodiscard]] std::string_view roles() const;  // as in process.roles
};

struct Description {
  std::string cluster_id;
  std::int32_t next_node_id = 1;       // the id of a removed node is not used again
  std::vector<NodeDescription> nodes;  // by id
  std::map<std::string, Texts, std::less<>> services;
  Texts alt_names;
  Texts log_dirs;
  bool has_external_ca = false;

  [[nodiscard]] std::vector<NodeDescription> brokers() const;
  [[nodiscard]] std::vector<NodeDescription> voters() const;
  [[nodiscard]] Texts hosts_of(std::string_view service) const;
  [[nodiscard]] std::set<std::string> machines() const;
  // The host and the alternative names.
  [[nodiscard]] Texts names_of(const std::string& host) const;
};

// The results of these two are valid: each text is safe in a path, a properties file, YAML and a shell.
[[nodiscard]] Result<Description> parse_description(std::string_view text);
// `description` is empty for a new cluster.
[[nodiscard]] Result<Description> extend_description(Description description, const Request& request,
                                                     runtime::Random& random);

[[nodiscard]] std::string format_description(const Description& description);

}  // namespace dohle::init
