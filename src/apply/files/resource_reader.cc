#include "files/resource_reader.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/edit_distance.h>
#include <fmt/ranges.h>
#include <security/ip_address.h>

#include "files/vocabulary.h"

namespace dohle::apply {
namespace {

bool has_annotation(const Field& resource, std::string_view key, std::string_view value) {
  return ascii_lower(resource["metadata"]["annotations"][key].text_or("")) == value;
}

}  // namespace

void ResourceReader::read(std::string_view file, std::string_view bytes) {
  directory_ = file.substr(0, file.rfind('/') + 1);
  const auto done = read_yaml(bytes, [&](const YamlNode& node) { read_resource(Field(node, file, *diagnostics_)); });
  if (!done) diagnostics_->errors.push_back(fmt::format("{}:{}: {}", file, done.error().line, done.error().message));
}

DeclaredState ResourceReader::finish() && {
  for (auto& [user, password] : state_.passwords) {
    const SecretEntry* entry = find_or_null(secrets_, std::pair(password.secret, password.key));
    if (entry == nullptr) continue;
    if (!entry->error.empty()) diagnostics_->errors.push_back(entry->error);
    password.value = entry->value;
  }
  return std::move(state_);
}

void ResourceReader::read_resource(const Field& resource) {
  struct Kind {
    std::string_view name;
    std::string_view api_prefix;
    void (ResourceReader::*read)(const Field&);
  };
  static constexpr std::array kKinds{
      Kind{"KafkaTopic", kStrimziGroup, &ResourceReader::read_topic},
      Kind{"KafkaUser", kStrimziGroup, &ResourceReader::read_user},
      Kind{"KafkaConnector", kStrimziGroup, &ResourceReader::read_connector},
      Kind{"KafkaSchema", kDohleApiVersion, &ResourceReader::read_schema},
      Kind{"KafkaPrincipal", kDohleApiVersion, &ResourceReader::read_principal},
      Kind{"KafkaQuota", kDohleApiVersion, &ResourceReader::read_quota},
      Kind{"KafkaClusterConfig", kDohleApiVersion, &ResourceReader::read_cluster_config},
  };
  const std::string name = resource["kind"].text();
  if (name.empty()) return;
  if (name == "Secret") return read_secret(resource);
  if (name.ends_with("List")) {
    for (const Field& item : resource["items"].items()) read_resource(item);
    return;
  }
  const std::string version = resource["apiVersion"].text_or("");
  const Kind* kind = find_by(kKinds, &Kind::name, name);
  if (kind == nullptr) {
    // Skipping a misspelt resource would make --prune remove what it declares.
    const auto is_similar = [&name](const Kind& known) { return edit_distance(name, known.name) <= 2; };
    const bool is_mistake = (name != "KafkaConnect" && std::ranges::any_of(kKinds, is_similar)) ||
                            version == kDohleApiVersion ||
                            (version.starts_with(kStrimziGroup) && !name.starts_with("Kafka"));
    if (!is_mistake) return resource["kind"].warn(name + " is not applied");
    return resource["kind"].reject(fmt::format("must be one of {}", fmt::join(to_vector(kKinds, &Kind::name), ", ")));
  }
  if (!version.starts_with(kind->api_prefix)) {
    return resource["apiVersion"].reject(fmt::format("of a {} must begin with {}", name, kind->api_prefix));
  }
  const Field label = resource["metadata"]["labels"]["strimzi.io/cluster"];
  if (!is_selected(label, name == "KafkaConnector" ? connect_ : kafka_)) return;
  resource.allow_only({"apiVersion", "kind", "metadata", "spec", "status"});
  resource["metadata"].allow_only({"name", "namespace", "labels", "annotations", "finalizers", "ownerReferences", "uid",
                                   "generation", "generateName", "resourceVersion", "creationTimestamp",
                                   "managedFields", "selfLink", "clusterName"});
  (this->*kind->read)(resource);
}

bool ResourceReader::is_selected(const Field& label, LabelFilter& filter) {
  const std::string cluster = label.text_or("");
  if (cluster.empty()) return true;
  if (!filter.selected.empty()) {
    if (cluster != filter.selected && filter.seen.try_emplace(cluster, label.location()).second) {
      label.warn(fmt::format("is {}; all resources with this label are skipped", cluster));
    }
    return cluster == filter.selected;
  }
  if (!filter.seen.empty() && !filter.seen.contains(cluster)) {
    const auto& [other, location] = *filter.seen.begin();
    label.reject(fmt::format("is {}, but {} in {}; choose one with {}", cluster, other, location, filter.option));
  }
  filter.seen.try_emplace(cluster, label.location());
  return true;
}

void ResourceReader::declare(const Field& field, const std::string& name) {
  const auto [first, is_new] = state_.locations.try_emplace(name, field.location());
  if (!is_new) field.reject(fmt::format("declares {} again, after {}", name, first->second));
}

bool ResourceReader::is_managed(const Field& resource, const std::string& owner) {
  if (has_annotation(resource, "strimzi.io/managed", "false") ||
      has_annotation(resource, "strimzi.io/pause-reconciliation", "true")) {
    resource["metadata"]["annotations"].warn(fmt::format("exclude {}, which is neither changed nor pruned", owner));
    state_.unmanaged.insert(owner);
    return false;
  }
  return true;
}

PropertyMap ResourceReader::read_settings(const Field& config, const std::string& owner) {
  PropertyMap settings;
  for (const std::string& key : config.keys()) {
    const Field value = config[key];
    settings[key] = value.setting_value();
    state_.locations[setting_name(owner, key)] = value.location();
  }
  return settings;
}

void ResourceReader::read_topic(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only({"topicName", "partitions", "replicas", "config"});
  const Field name_field = spec["topicName"].is_set() ? spec["topicName"] : resource["metadata"]["name"];
  const std::string name = name_field.text();
  if (name.empty()) return;
  if (const Result<> valid = validate_topic_name(name); !valid) {
    return name_field.reject("is not valid: " + valid.error().message);
  }
  if (mirror::is_broker_topic(name)) return name_field.warn(name + " is not applied: the brokers manage this topic");
  const std::string owner = topic_owner(name);
  declare(name_field, owner);
  if (!is_managed(resource, owner)) return;
  if (has_annotation(resource, "dohle/create-only", "true")) state_.create_only.insert(owner);
  state_.topics[name] = {spec["partitions"].count(INT32_MAX), spec["replicas"].count(INT16_MAX),
                         read_settings(spec["config"], owner)};
}

void ResourceReader::read_user(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only({"authentication", "authorization", "quotas", "template"});
  std::string name = resource["metadata"]["name"].text();
  if (name.empty()) return;
  const Field authentication = spec["authentication"];
  authentication.allow_only({"type", "password", "validityDays", "renewalDays"});
  const Field type = authentication["type"];
  std::vector<std::string_view> mechanisms;
  if (authentication.is_set()) {
    mechanisms = to_vector(type.is_list() ? type.items() : std::vector{type},
                           [](const Field& item) { return item.choice(kAuthenticationTerms); });
  }
  if (std::erase(mechanisms, "") > 0) {
    name.insert(0, "CN=");
    if (ascii_lower(type.text()) == "tls") type.warn("tls issues no certificate; the user needs one for " + name);
  }
  for (const Field& unused : {spec["template"], authentication["validityDays"], authentication["renewalDays"]}) {
    if (unused.is_set()) unused.warn("is not applied: no Secret or certificate is generated");
  }
  declare(resource["metadata"]["name"], user_owner(name));
  if (!is_managed(resource, user_owner(name))) return;

  for (const std::string_view mechanism : mechanisms) state_.credentials.emplace(name, mechanism);
  if (!mechanisms.empty()) {
    read_password(authentication["password"], name);
  } else if (authentication["password"].is_set()) {
    authentication["password"].reject("needs a SCRAM type");
  }
  const Field authorization = spec["authorization"];
  authorization.allow_only({"type", "acls"});
  if (authorization["type"].text_or("simple") != "simple") authorization["type"].reject("must be simple");
  read_acls(authorization["acls"], "User:" + name);
  if (spec["quotas"].is_set()) read_quotas(spec["quotas"], {{"user", name}});
}

void ResourceReader::read_password(const Field& password, const std::string& user) {
  // Strimzi generates a Secret with these names.
  state_.passwords[user] = {user, "password"};
  if (!password.is_set()) return;
  const Field reference = password["valueFrom"]["secretKeyRef"];
  if (!reference.is_set()) return password.reject("needs valueFrom.secretKeyRef, with the name and key of a Secret");
  password.allow_only({"valueFrom"});
  password["valueFrom"].allow_only({"secretKeyRef"});
  reference.allow_only({"name", "key", "optional"});
  state_.passwords[user] = {reference["name"].text(), reference["key"].text(),
                            reference["optional"].text_or("false") != "true"};
}

void ResourceReader::read_acls(const Field& rules, const std::string& principal) {
  for (const Field& rule : rules.items()) {
    rule.allow_only({"resource", "operations", "operation", "host", "type"});
    const Field resource = rule["resource"];
    resource.allow_only({"type", "name", "patternType"});
    security::Acl acl{.resource = resource["type"].choice(kResourceTerms),
                      .pattern = resource["patternType"].choice(kPatternTerms, "literal"),
                      .principal = principal,
                      .host = rule["host"].text_or("*"),
                      .permission = rule["type"].choice(kPermissionTerms, "allow")};
    if (acl.resource == security::AclResource::kCluster) {
      acl.name = security::kClusterResourceName;
      acl.pattern = security::AclPattern::kLiteral;
    } else {
      acl.name = resource["name"].text();
    }
    if (acl.name.ends_with('*') && (acl.name.size() > 1 || acl.pattern == security::AclPattern::kPrefixed)) {
      resource["name"].warn("has a * that is not a wildcard; use the literal name \"*\", or a prefix without it");
    }
    if (acl.host.empty() || (acl.host.contains('/') && !security::IpNetwork::parse(acl.host))) {
      rule["host"].reject("must be \"*\", an IP address or a CIDR block");
    } else if (acl.host != security::kWildcard && !acl.host.contains('/') && !security::IpAddress::parse(acl.host)) {
      constexpr const char* kProblem = "is not an IP address, so the ACL matches no client";
      if (acl.permission == security::AclPermission::kDeny) {
        rule["host"].reject(kProblem);
      } else {
        rule["host"].warn(kProblem);
      }
    }
    std::vector<Field> operations = rule["operations"].items();
    if (rule["operation"].is_set()) operations.push_back(rule["operation"]);
    if (operations.empty()) rule["operations"].reject("needs at least one operation");
    for (const Field& operation : operations) {
      acl.operation = operation.choice(kOperationTerms);
      state_.acls.insert(acl);
    }
  }
}

void ResourceReader::read_quotas(const Field& quotas, const mirror::QuotaEntity& entity) {
  declare(quotas, entity_text(entity));
  quotas.allow_only(to_vector(kQuotaTerms, &Term<std::string_view>::first));
  for (const auto& [term, key] : kQuotaTerms) {
    if (!quotas[term].is_set()) continue;
    const double value = parse_number<double>(quotas[term].setting_value()).value_or(-1);
    if (!std::isfinite(value) || value < 0) quotas[term].reject("must be a positive number");
    state_.quotas[{entity, std::string(key)}] = value;
  }
}

void ResourceReader::read_principal(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only({"principal", "acls"});
  const std::string principal = spec["principal"].text_or("");
  if (security::split_principal(principal).name.empty()) {
    return spec["principal"].reject("must have the form Type:name, such as Group:ops");
  }
  declare(spec["principal"], principal_owner(principal));
  if (is_managed(resource, principal_owner(principal))) read_acls(spec["acls"], principal);
}

void ResourceReader::read_quota(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only({"user", "clientId", "ip", "quotas"});
  mirror::QuotaEntity entity;
  for (const auto& [term, type] : kEntityTerms) {
    if (!spec[term].is_set()) continue;
    const std::string name = spec[term].text();
    entity[std::string(type)] = name == kDefaultEntityName ? std::nullopt : std::optional(name);
  }
  if (entity.empty()) return spec.reject("needs user, clientId or ip");
  if (is_managed(resource, quota_owner(entity))) read_quotas(spec["quotas"], entity);
}

void ResourceReader::read_cluster_config(const Field& resource) {
  resource["spec"].allow_only({"config"});
  declare(resource["kind"], kClusterOwner);
  if (is_managed(resource, kClusterOwner)) state_.defaults = read_settings(resource["spec"]["config"], kClusterOwner);
}

void ResourceReader::read_connector(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only(
      {"class", "tasksMax", "version", "config", "state", "pause", "autoRestart", "listOffsets", "alterOffsets"});
  const std::string name = resource["metadata"]["name"].text();
  if (name.empty()) return;
  const Field label = resource["metadata"]["labels"]["strimzi.io/cluster"];
  if (label.is_set() && !kafka_.selected.empty() && connect_.selected.empty()) {
    label.reject(
        "names a Connect cluster, which may belong to another Kafka cluster; choose one with --strimzi-connect");
  }
  declare(resource["metadata"]["name"], connector_owner(name));
  if (!is_managed(resource, connector_owner(name))) return;
  for (const char* unused : {"autoRestart", "listOffsets", "alterOffsets"}) {
    if (spec[unused].is_set()) spec[unused].warn("is not applied");
  }
  PropertyMap settings = read_settings(spec["config"], connector_owner(name));
  settings["name"] = name;
  settings["connector.class"] = spec["class"].text();
  if (spec["tasksMax"].is_set()) settings["tasks.max"] = std::to_string(spec["tasksMax"].count(INT32_MAX));
  if (spec["version"].is_set()) settings["connector.plugin.version"] = spec["version"].text();
  const bool is_paused = ascii_lower(spec["pause"].text_or("")) == "true";
  Connector connector{Json::object(),
                      std::string(spec["state"].choice(kConnectorStateTerms, is_paused ? "paused" : "running"))};
  for (const auto& [key, value] : settings) connector.config.add(key, value);
  state_.connectors[name] = std::move(connector);
}

void ResourceReader::read_schema(const Field& resource) {
  const Field spec = resource["spec"];
  spec.allow_only({"subject", "type", "schema", "file", "references", "compatibility"});
  const Field name_field = spec["subject"].is_set() ? spec["subject"] : resource["metadata"]["name"];
  const std::string name = name_field.text();
  if (name.empty()) return;
  declare(name_field, subject_owner(name));
  if (!is_managed(resource, subject_owner(name))) return;
  Subject& subject = state_.subjects[name];
  if (spec["schema"].is_set()) subject.schema = spec["schema"].text();
  if (spec["file"].is_set()) {
    const std::string path = spec["file"].text();
    subject.file = path.starts_with('/') ? path : directory_ + path;
  }
  if (spec["type"].is_set()) subject.type = spec["type"].choice(kSchemaTypeTerms);
  subject.compatibility = ascii_upper(spec["compatibility"].text_or(""));
  for (const Field& reference : spec["references"].items()) {
    reference.allow_only({"name", "subject", "version"});
    if (!reference["version"].is_set()) reference["version"].reject("is required");
    subject.references.add(Json::object({{"name", reference["name"].text()},
                                         {"subject", reference["subject"].text()},
                                         {"version", reference["version"].count(INT32_MAX)}}));
  }
  const bool has_schema = spec["schema"].is_set() || spec["file"].is_set();
  if (spec["schema"].is_set() && spec["file"].is_set()) spec.reject("has both schema and file");
  if (!has_schema && subject.compatibility.empty()) spec.reject("needs schema, file or compatibility");
  if (has_schema && name == kDefaultEntityName) spec.reject("of the defaults can have only a compatibility");
}

void ResourceReader::read_secret(const Field& resource) {
  const std::string name = resource["metadata"]["name"].text();
  std::map<std::string, SecretEntry> entries;
  for (const std::string& key : resource["data"].keys()) {
    const Field field = resource["data"][key];
    std::string encoded = field.text_or("");
    std::erase(encoded, '\n');
    if (const auto decoded = base64_decode(encoded)) {
      entries[key].value.assign(decoded->begin(), decoded->end());
    } else {
      entries[key].error = located(field.location(), "the password is not valid base64");
    }
  }
  for (const std::string& key : resource["stringData"].keys()) entries[key] = {resource["stringData"][key].text_or("")};
  for (auto& [key, entry] : entries) {
    if (resource["sops"].is_set()) entry.error = located(resource.location(), "this Secret is encrypted with SOPS");
    SecretEntry& first = secrets_.try_emplace({name, key}, entry).first->second;
    if (first.value != entry.value) {
      first.error = located(resource.location(), fmt::format("another Secret {} has a different {}", name, key));
    }
  }
}

}  // namespace dohle::apply
