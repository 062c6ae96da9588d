// kafka-acls: adds, removes and lists ACLs.
#include <algorithm>
#include <cstdio>
#include <iostream>

#include <base/property_lists.h>
#include <fmt/core.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <security/ip_address.h>

#include "cli/admin_calls.h"
#include "security/acl_options.h"
#include "tools.h"

namespace dohle::app {

namespace {

const AclTarget kAnyTarget{AclResource::kAny, "", AclPattern::kAny};

OptionParser parser() {
  return {"This tool helps to manage acls on kafka.",
          {{"bootstrap-server", Takes::kText, "server to connect to", "The brokers to connect to."},
           {"bootstrap-controller", Takes::kText, "controller to connect to", "The controllers to connect to."},
           {"command-config", Takes::kOptionalText, "command-config", "Properties file for the admin client."},
           {"topic", Takes::kText, "topic", "A topic; * for all.", true},
           {"cluster", Takes::kNothing, "", "The cluster itself."},
           {"group", Takes::kText, "group", "A group; * for all.", true},
           {"transactional-id", Takes::kText, "transactional-id", "A transactional id; * for all.", true},
           {"idempotent", Takes::kNothing, "", "With --producer: idempotent writes without a transactional id."},
           {"delegation-token", Takes::kText, "delegation-token", "A delegation token; * for all.", true},
           {"user-principal", Takes::kText, "user-principal",
            "A user principal, as the resource for token operations.", true},
           {"resource-pattern-type", Takes::kText, "",
            "literal or prefixed; to list and remove also any, or match for all patterns that apply to the name."},
           {"add", Takes::kNothing, "", "Add entries."},
           {"remove", Takes::kNothing, "", "Remove entries."},
           {"list", Takes::kNothing, "", "Show entries."},
           json_option(),
           {"operation", Takes::kText, "", "Read, Write, Create, Delete, Alter, Describe, All ...", true},
           {"allow-principal", Takes::kText, "allow-principal",
            "The principal to allow, as User:name; User:* for all.", true},
           {"deny-principal", Takes::kText, "deny-principal",
            "The principal to deny; a deny overrides an allow.", true},
           {"principal", Takes::kOptionalText, "principal", "With --list: only the ACLs of these principals.", true},
           {"allow-host", Takes::kText, "allow-host", "The host to allow. (default: all)", true},
           {"deny-host", Takes::kText, "deny-host", "The host to deny. (default: none)", true},
           {"producer", Takes::kNothing, "", "What a producer needs: write, describe and create."},
           {"consumer", Takes::kNothing, "", "What a consumer needs: read and describe, and read of the group."},
           {"force", Takes::kNothing, "", "Do not ask for confirmation."}}};
}

// DescribeAcls and DeleteAcls have the same filter. Without `entry` it matches all entries of the target.
template <typename Filter>
Filter filter_of(const AclTarget& target, const AclEntry* entry = nullptr) {
  return {.resource_type_filter = std::to_underlying(target.type),
          .resource_name_filter = target == kAnyTarget ? std::nullopt : std::optional(target.name),
          .pattern_type_filter = std::to_underlying(target.pattern),
          .principal_filter = entry == nullptr ? std::nullopt : std::optional(entry->principal),
          .host_filter = entry == nullptr ? std::nullopt : std::optional(entry->host),
          .operation = std::to_underlying(entry == nullptr ? AclOperation::kAny : entry->operation),
          .permission_type = std::to_underlying(entry == nullptr ? AclPermission::kAny : entry->permission)};
}

Task<Answer<Acls>> describe(Admin& admin, const AclTarget& target) {
  auto request = filter_of<protocol::DescribeAclsRequest>(target);
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  Acls out;
  for (const auto& resource : answer.body.resources) {
    auto& entries = out[{static_cast<AclResource>(resource.resource_type), resource.resource_name.str(),
                         static_cast<AclPattern>(resource.pattern_type)}];
    for (const auto& acl : resource.acls) {
      entries.insert({acl.principal.str(), acl.host.str(), static_cast<AclOperation>(acl.operation),
                      static_cast<AclPermission>(acl.permission_type)});
    }
  }
  co_return out;
}

std::string lines(const std::set<AclEntry>& entries) { return "\t" + join(entries, "\n\t", &AclEntry::text); }

Task<Checked<>> add(Admin& admin, const Acls& acls) {
  for (const auto& [target, entries] : acls) {
    DOHLE_CO_ASSIGN(auto existing, co_await describe(admin, target));
    protocol::CreateAclsRequest request;
    std::set<AclEntry> fresh;
    for (const AclEntry& entry : entries) {
      if (existing[target].contains(entry)) {
        fmt::print("Acl (pattern={}, entry={}) already exists.\n", target.text(), entry.text());
        continue;
      }
      fresh.insert(entry);
      auto& creation = request.creations.emplace_back();
      creation.resource_type = static_cast<std::int8_t>(target.type);
      creation.resource_name = target.name;
      creation.resource_pattern_type = static_cast<std::int8_t>(target.pattern);
      creation.principal = entry.principal;
      creation.host = entry.host;
      creation.operation = static_cast<std::int8_t>(entry.operation);
      creation.permission_type = static_cast<std::int8_t>(entry.permission);
    }
    if (fresh.empty()) continue;
    fmt::print("Adding ACLs for resource `{}`: \n {}\n\n", target.text(), lines(fresh));
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
    DOHLE_CO_TRY(check_items(answer.body.results));
  }
  co_return Checked<>();
}

bool confirmed(const ParsedOptions& options, const std::string& question) {
  if (options.has("force")) return true;
  fmt::print("{}\n", question);
  std::fflush(stdout);
  std::string line;
  return std::getline(std::cin, line) && (line == "y" || line == "Y");
}

Task<Checked<>> remove(Admin& admin, const ParsedOptions& options, const Acls& acls) {
  for (const auto& [target, entries] : acls) {
    const std::string question =
        entries.empty()
            ? fmt::format("Are you sure you want to delete all ACLs for resource filter `{}`? (y/n)", target.text())
            : fmt::format("Are you sure you want to remove ACLs: \n {}\n from resource filter `{}`? (y/n)",
                          lines(entries), target.text());
    if (!confirmed(options, question)) continue;
    protocol::DeleteAclsRequest request;
    using Filter = protocol::DeleteAclsRequest::DeleteAclsFilter;
    for (const AclEntry& entry : entries) request.filters.push_back(filter_of<Filter>(target, &entry));
    if (entries.empty()) request.filters.push_back(filter_of<Filter>(target));
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
    DOHLE_CO_TRY(check_items(answer.body.filter_results));
  }
  co_return Checked<>();
}

void print(const Acls& acls, const std::string* only) {
  for (auto [target, shown] : acls) {
    std::erase_if(shown, [&](const AclEntry& entry) { return only != nullptr && entry.principal != *only; });
    if (shown.empty()) continue;
    fmt::print("Current ACLs for resource `{}`:\n{}\n\n", target.text(), lines(shown));
  }
}

Json acls_json(const Acls& acls, const Names& principals) {
  Json out = Json::array();
  for (const auto& [target, entries] : acls) {
    for (const AclEntry& entry : entries) {
      if (!principals.empty() && std::ranges::count(principals, entry.principal) == 0) continue;
      out.add(Json::object({{"resource_type", acl_name(target.type)},
                            {"resource_name", target.name},
                            {"pattern_type", acl_name(target.pattern)},
                            {"principal", entry.principal},
                            {"host", entry.host},
                            {"operation", acl_name(entry.operation)},
                            {"permission", acl_name(entry.permission)}}));
    }
  }
  return out;
}

Task<Checked<>> list(Admin& admin, std::set<AclTarget> targets, const Names& principals, bool as_json) {
  Acls all;
  if (targets.empty()) targets.insert(kAnyTarget);
  for (const AclTarget& target : targets) {
    DOHLE_CO_ASSIGN(auto found, co_await describe(admin, target));
    for (auto& [resource, entries] : found) all[resource].merge(entries);
  }
  if (as_json) {
    print_json(acls_json(all, principals));
    co_return Checked<>();
  }
  if (principals.empty()) print(all, nullptr);
  for (const std::string& principal : principals) {
    fmt::print("ACLs for principal `{}`\n", principal);
    print(all, &principal);
  }
  co_return Checked<>();
}

Checked<> check(const ParsedOptions& options) {
  const auto wrong = [](std::string message) { return complain_with_usage(std::move(message)); };
  const auto servers = options.count({"bootstrap-server", "bootstrap-controller"});
  if (servers == 2) return wrong("Only one of --bootstrap-server or --bootstrap-controller must be specified");
  if (servers == 0) return wrong("One of --bootstrap-server or --bootstrap-controller must be specified");
  if (options.count({"add", "remove", "list"}) != 1) {
    return wrong("Command must include exactly one action: --list, --add, --remove. ");
  }
  DOHLE_TRY(forbid(options, "list",
                   {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"}));
  for (const std::string_view role : {"producer", "consumer"}) {
    DOHLE_TRY(forbid(options, role, {"operation", "deny-principal", "deny-host"}));
  }
  for (const std::string& text : options.all("deny-host")) {
    const std::string_view host = trimmed_setting(text);
    if (!options.has("add") || host == security::kWildcard || host.contains('/') || security::IpAddress::parse(host))
      continue;
    return complain(fmt::format("--deny-host {} is not an IP address, so the ACL would deny nobody.", host));
  }
  if (options.has("principal") && !options.has("list")) {
    return wrong("The --principal option is only available if --list is set");
  }
  if (options.has("producer") && !options.has("topic")) return wrong("With --producer you must specify a --topic");
  if (options.has("idempotent") && !options.has("producer")) {
    return wrong("The --idempotent option is only available if --producer is set");
  }
  const bool has_more = !options.has("producer") && options.count({"cluster", "transactional-id"}) > 0;
  if (options.has("consumer") && (options.count({"topic", "group"}) != 2 || has_more)) {
    return wrong(
        "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should "
        "be specified.");
  }
  return {};
}

int fail_with(const Complaint& failure) {
  fmt::print("Error while executing ACL command: {}\n", failure.message);
  return 1;
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_TRY(check_json_option(options));
  const bool as_json = options.has("json");
  DOHLE_ASSIGN(const auto pattern, acl_pattern(options));
  if (options.has("add") && pattern != AclPattern::kLiteral && pattern != AclPattern::kPrefixed) {
    return complain_with_usage(fmt::format("A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                                           pattern == AclPattern::kAny ? "ANY" : "MATCH"));
  }
  const auto acls = options.has("list") ? Acls() : acls_of(options, pattern);
  if (!acls && acls.error().with_usage) return std::unexpected(acls.error());
  if (!acls) return fail_with(acls.error());
  if (options.has("add") && std::ranges::any_of(*acls, [](const auto& row) { return row.second.empty(); })) {
    return complain_with_usage("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  }
  const auto principals = parse_each(options.all("principal"), parse_principal);
  if (!principals) return as_json ? exit_with(principals.error().message) : fail_with(principals.error());
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  const auto targets = acl_targets(options, pattern);
  const auto act = [&](Admin& admin) {
    if (options.has("add")) return add(admin, *acls);
    return options.has("remove") ? remove(admin, options, *acls) : list(admin, targets, *principals, as_json);
  };
  return run_admin(properties, act, as_json ? nullptr : fail_with);
}

}  // namespace

int run_acls(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
