// ResourceReader: collects the declared state from the text of YAML files. No I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <apply/state.h>

#include "files/fields.h"

namespace dohle::apply {

class ResourceReader {
 public:
  // With `cluster_label`, resources whose label strimzi.io/cluster has another value are skipped. A connector's label
  // names a Connect cluster, so `connect_label` selects those.
  explicit ResourceReader(Diagnostics& diagnostics, std::string cluster_label = {}, std::string connect_label = {})
      : diagnostics_(&diagnostics),
        kafka_{"--strimzi-cluster", std::move(cluster_label)},
        connect_{"--strimzi-connect", std::move(connect_label)} {}

  void read(std::string_view file, std::string_view bytes);
  // Has the passwords that Secrets in the files supply. Meaningless after an error.
  [[nodiscard]] DeclaredState finish() &&;

 private:
  struct LabelFilter {
    std::string_view option;
    std::string selected;
    std::map<std::string, std::string> seen = {};  // the first location of each
  };

  void read_resource(const Field& resource);
  void read_topic(const Field& resource);
  void read_user(const Field& resource);
  void read_principal(const Field& resource);
  void read_quota(const Field& resource);
  void read_cluster_config(const Field& resource);
  void read_connector(const Field& resource);
  void read_schema(const Field& resource);
  void read_secret(const Field& resource);

  void read_password(const Field& password, const std::string& user);
  void read_acls(const Field& rules, const std::string& principal);
  void read_quotas(const Field& quotas, const mirror::QuotaEntity& entity);
  [[nodiscard]] PropertyMap read_settings(const Field& config, const std::string& owner);
  [[nodiscard]] static bool is_selected(const Field& label, LabelFilter& filter);
  void declare(const Field& field, const std::string& name);
  [[nodiscard]] bool is_managed(const Field& resource, const std::string& owner);

  struct SecretEntry {
    std::string value;
    std::string error;  // reported only if a user needs the entry
  };

  Diagnostics* diagnostics_;
  LabelFilter kafka_;
  LabelFilter connect_;
  std::string directory_;  // of the file that is being read, with its final slash
  std::map<std::pair<std::string, std::string>, SecretEntry> secrets_;
  DeclaredState state_;
};

}  // namespace dohle::apply
