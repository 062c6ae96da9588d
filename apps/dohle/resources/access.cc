// dohle users, dohle acls and dohle quotas.
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <apply/acl_pattern.h>
#include <base/ascii.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/resources/client_file.h"
#include "dohle/resources/noun.h"
#include "dohle/resources/plans.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

using AclSet = std::set<security::Acl>;

struct GrantOption {
  std::string_view name;
  std::string_view argument;
  std::string_view rule_prefix;
  std::string_view help;
};
constexpr auto kGrantOptions = std::to_array<GrantOption>({
    {"read", "TOPIC", "Read:topic:", "Allow reading the topic. A final * makes a name a prefix."},
    {"write", "TOPIC", "Write:topic:", "Allow writing to the topic."},
    {"group", "GROUP", "Read:group:", "Allow joining the group and committing its offsets."},
    {"transactional-id", "ID", "Write:transactionalId:", "Allow transactions with this id."},
    {"allow", "OPERATION:TYPE:NAME", "", "Any other ACL, such as Create:topic:shop.* or Describe:cluster."},
    {"deny", "OPERATION:TYPE:NAME", "", "The same for a denial. Each of these options may be repeated."},
});

std::vector<Option> grant_options(std::vector<Option> more) {
  for (const GrantOption& grant : kGrantOptions)
    more.push_back({grant.name, Takes::kText, grant.argument, std::string(grant.help), true});
  more.push_back(principal_option());
  return more;
}

std::vector<std::string_view> grant_names(std::vector<std::string_view> more = {}) {
  for (const GrantOption& grant : kGrantOptions) more.push_back(grant.name);
  return more;
}

// A user may be written as its principal, User:NAME, or as plans print it, user:NAME.
std::string user_named(const std::string& name) {
  return ascii_lower(name).starts_with("user:") ? name.substr(name.find(':') + 1) : name;
}

// Any other name with a colon is a principal of another type, such as Group:ops.
std::string principal_named(const std::string& name) {
  const std::string user = user_named(name);
  return user == name && name.contains(':') ? name : "User:" + user;
}

Checked<AclSet> granted_acls(const ParsedOptions& options, const std::string& principal) {
  AclSet acls;
  for (const GrantOption& grant : kGrantOptions) {
    const auto permission = grant.name == "deny" ? security::AclPermission::kDeny : security::AclPermission::kAllow;
    for (const std::string& value : options.all(grant.name)) {
      DOHLE_ASSIGN(auto acl,
                   with_context(apply::parse_acl_rule(std::string(grant.rule_prefix) + value, principal, permission),
                                fmt::format("--{} '{}'", grant.name, value)));
      acls.insert(std::move(acl));
    }
  }
  return acls;
}

// All of them if `principal` is empty.
Json acl_rows(const AclSet& acls, const std::string& principal) {
  Json rows = Json::array();
  for (const security::Acl& acl : acls) {
    if (!principal.empty() && acl.principal != principal) continue;
    rows.add(Json::object({{"principal", acl.principal},
                           {"permission", acl_name(acl.permission)},
                           {"operation", acl_name(acl.operation)},
                           {"resource_type", acl_name(acl.resource)},
                           {"pattern_type", acl_name(acl.pattern)},
                           {"resource_name", acl.name},
                           {"host", acl.host}}));
  }
  return rows;
}

// All of them if `owner` is empty.
Json quota_rows(const mirror::Quotas& quotas, const std::string& owner) {
  Json rows = Json::array();
  for (const auto& [quota, value] : quotas) {
    const mirror::QuotaEntity& entity = quota.first;
    if (!owner.empty() && apply::quota_owner(entity) != owner) continue;
    const auto name_of_type = [&entity](const std::string& type) {
      return entity.contains(type) ? Json(entity.at(type).value_or(std::string(apply::kDefaultEntityName))) : Json();
    };
    rows.add(Json::object({{"user", name_of_type("user")},
                           {"client_id", name_of_type("client-id")},
                           {"ip", name_of_type("ip")},
                           {"quota", quota.second},
                           {"value", Json::number(fmt::to_string(value))}}));
  }
  return rows;
}

Task<Answer<AclSet>> list_acls_if_enabled(Admin& admin) {
  auto acls = co_await mirror::list_acls(admin);
  if (!acls && acls.error().code == ErrorCode::kSecurityDisabled) co_return AclSet();
  co_return acls;
}

// The SCRAM mechanisms of each user that has a password or an ACL.
Task<Answer<std::map<std::string, Names>>> list_mechanisms(Admin& admin, const AclSet& acls) {
  DOHLE_CO_ASSIGN(const auto credentials, co_await mirror::list_scram_users(admin));
  std::map<std::string, Names> users;
  for (const auto& [name, mechanism] : credentials) users[name].push_back(mechanism);
  for (const security::Acl& acl : acls) {
    if (acl.principal.starts_with("User:")) users.try_emplace(user_named(acl.principal));
  }
  co_return users;
}

Task<Checked<>> list_users(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const AclSet acls, co_await list_acls_if_enabled(*call.admin));
  DOHLE_CO_ASSIGN(const auto users, co_await list_mechanisms(*call.admin, acls));
  call.print(Json::array_of(users, [&acls](const auto& user) {
    return Json::object({{"name", user.first},
                         {"mechanisms", Json::array_of(user.second)},
                         {"acl_count", std::ranges::count(acls, "User:" + user.first, &security::Acl::principal)}});
  }));
  co_return Checked<>{};
}

Task<Checked<>> show_user(const VerbCall& call) {
  const std::string name = user_named(call.operand());
  DOHLE_CO_ASSIGN(const AclSet acls, co_await list_acls_if_enabled(*call.admin));
  DOHLE_CO_ASSIGN(const auto users, co_await list_mechanisms(*call.admin, acls));
  DOHLE_CO_ASSIGN(const auto all_quotas, co_await mirror::list_quotas(*call.admin));
  const Json quotas = quota_rows(all_quotas, apply::user_owner(name));
  if (!users.contains(name) && quotas.items().empty())
    co_return complain(fmt::format("The user {} does not exist.", name));
  call.print(Json::object({{"name", name},
                           {"mechanisms", Json::array_of(find_or(users, name))},
                           {"acls", acl_rows(acls, "User:" + name)},
                           {"quotas", quotas}}));
  co_return Checked<>{};
}

// Gives a user a generated password. The file is written first, so that no password is in force without it.
Task<Checked<>> put_user(const VerbCall& call) {
  const std::string name = user_named(call.operand());
  const bool is_new = call.options.verb() == "create";
  if (name.empty() || name.contains('*')) co_return complain("A user's name cannot be empty or have a *.");
  if (!is_new && !call.options.has("new-password"))
    co_return complain("Pass --new-password. `dohle acls` and `dohle quotas` change what a user may do.");
  auto declared = edit_of({name}, apply::user_owner, is_new ? Intent::kCreate : Intent::kAlter);
  DOHLE_CO_ASSIGN(declared.acls, granted_acls(call.options, "User:" + name));
  DOHLE_CO_ASSIGN(const ClientFile file, co_await prepare_client_file(call, name));
  declared.passwords[name] = {.value = file.password, .is_generated = true};
  declared.credentials.insert(file.credential);
  // The old password must not go on working with the other mechanism.
  DOHLE_CO_ASSIGN(const auto credentials, co_await mirror::list_scram_users(*call.admin));
  for (const apply::Credential& credential : credentials) {
    if (credential.first == name) declared.credentials.insert(credential);
  }
  const auto write = [&file] { return write_client_file(file); };
  DOHLE_CO_ASSIGN(const apply::Plan plan, co_await carry_out(call, std::move(declared), write));
  print_plan(call, plan);
  co_return Checked<>{};
}

Task<Checked<>> delete_users(const VerbCall& call) {
  return change(call, edit_of(to_vector(call.options.operands(), user_named), apply::user_owner, Intent::kDelete));
}

Task<Checked<>> list_acl_rows(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const AclSet acls, co_await mirror::list_acls(*call.admin));
  call.print(acl_rows(acls, call.options.operands().empty() ? "" : principal_named(call.operand())));
  co_return Checked<>{};
}

Task<Checked<>> change_acls(const VerbCall& call) {
  DOHLE_CO_ASSIGN(AclSet acls, granted_acls(call.options, principal_named(call.operand())));
  if (acls.empty())
    co_return complain(fmt::format("Pass at least one of --{}.", join(grant_names(), ", --", std::identity())));
  apply::DeclaredState declared;
  (call.options.verb() == "create" ? declared.acls : declared.edit.emplace().removed_acls) = std::move(acls);
  co_return co_await change(call, std::move(declared));
}

Checked<mirror::QuotaEntity> quota_entity(const ParsedOptions& options) {
  mirror::QuotaEntity entity;
  for (const char* type : {"user", "client-id", "ip"}) {
    auto name = options.text(type);
    if (name && std::string_view(type) == "user") name = user_named(*name);
    if (name == "") return complain(fmt::format("--{} is empty.", type));
    if (name) entity[type] = *name == apply::kDefaultEntityName ? std::nullopt : name;
  }
  if (entity.empty()) return complain("Pass --user, --client-id or --ip.");
  return entity;
}

Task<Checked<>> list_quota_rows(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto quotas, co_await mirror::list_quotas(*call.admin));
  call.print(quota_rows(quotas, ""));
  co_return Checked<>{};
}

Task<Checked<>> set_quota_values(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto entity, quota_entity(call.options));
  DOHLE_CO_ASSIGN(const PropertyMap values, parse_assignments(call.options.operands()));
  if (values.empty() && !call.options.has("unset")) co_return complain("Pass KEY=VALUE or --unset.");
  apply::DeclaredState declared;
  for (const auto& [key, text] : values) {
    const double value = dohle::parse_number<double>(text).value_or(-1);
    if (!std::isfinite(value) || value <= 0) co_return complain(key + " must be a positive number.");
    declared.quotas[{entity, key}] = value;
  }
  apply::Edit& edit = declared.edit.emplace();
  for (const std::string& key : call.options.all("unset")) edit.removed_quotas.emplace(entity, key);
  co_return co_await change(call, std::move(declared));
}

Task<Checked<>> delete_quotas(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto entity, quota_entity(call.options));
  DOHLE_CO_ASSIGN(const auto quotas, co_await mirror::list_quotas(*call.admin));
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  for (const auto& [quota, value] : quotas) {
    if (quota.first == entity) edit.removed_quotas.insert(quota);
  }
  if (edit.removed_quotas.empty())
    co_return complain(fmt::format("There is no quota for {}.", apply::entity_text(entity)));
  co_return co_await change(call, std::move(declared));
}

}  // namespace

int manage_users(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages users with SCRAM passwords. A password is generated, and appears only in the user's file.",
       .options = grant_options(
           {{"output", Takes::kText, "FILE", "The new file for its settings. Default: NAME.properties."},
            {"sasl-server", Takes::kText, "HOST:PORT", "The brokers for that file, if yours do not take SCRAM logins."},
            {"new-password", Takes::kNothing, "", "Replace the password, and write a new file."}}),
       .verbs = {{{"list", "", "List the users that have a password or an ACL."}, list_users},
                 {{"show", "USER", "Show its mechanisms, ACLs and quotas."}, show_user},
                 {{"create", "NAME", "Create a user, and write its client.properties.",
                   grant_names({"output", "sasl-server"})},
                  put_user,
                  kPlanned},
                 {{"set", "USER", "Give it a --new-password.", {"new-password", "output", "sasl-server"}},
                  put_user,
                  kPlanned},
                 {{"delete", "USER...", "Delete users with their ACLs and quotas."}, delete_users, kPlanned}}},
      arguments);
}

int manage_acls(const Arguments& arguments) {
  return run_noun({.about = "Manages ACLs. USER is a name, or a principal such as Group:ops.",
                   .options = grant_options({}),
                   .verbs = {{{"list", "[USER]", "List the ACLs."}, list_acl_rows},
                             {{"create", "USER", "Add the ACLs of the options.", grant_names()}, change_acls, kPlanned},
                             {{"delete", "USER", "Remove them.", grant_names()}, change_acls, kPlanned}},
                   .kafka_tool = run_acls},
                  arguments);
}

int manage_quotas(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages quotas: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate\n"
                "and, for addresses, connection_creation_rate. A rate may have a unit, as in producer_byte_rate=10MiB.",
       .options = {{"user", Takes::kText, "USER", "The user, or '<default>' for each that has no quota."},
                   {"client-id", Takes::kText, "ID", "The client id, or '<default>'."},
                   {"ip", Takes::kText, "ADDRESS", "The address, or '<default>'."},
                   unset_option()},
       .verbs = {{{"list", "", "List the quotas."}, list_quota_rows},
                 {{"set",
                   "[KEY=VALUE...]",
                   "Change those of a --user, --client-id or --ip.",
                   {"user", "client-id", "ip", "unset"}},
                  set_quota_values,
                  kPlanned},
                 {{"delete", "", "Remove all of them.", {"user", "client-id", "ip"}}, delete_quotas, kPlanned}}},
      arguments);
}

}  // namespace dohle::app
