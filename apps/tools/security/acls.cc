// kafka-acls: adds, removes and lists ACLs.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <iterator>

#include <fmt/core.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_acls_response.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/delete_acls_response.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_acls_response.h>

#include "cli/admin_calls.h"
#include "security/acl_options.h"
#include "security/principals.h"
#include "tools.h"

namespace dohle::app {

using client::Admin;
using client::Answer;
using runtime::Task;

namespace {

constexpr std::int8_t kMatchAny = 1;  // of every kind of filter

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

Task<Answer<Acls>> describe(Admin& admin, const AclTarget* target) {
  protocol::DescribeAclsRequest request;
  request.resource_type_filter = target == nullptr ? kMatchAny : static_cast<std::int8_t>(target->type);
  request.pattern_type_filter = target == nullptr ? kMatchAny : static_cast<std::int8_t>(target->pattern);
  request.resource_name_filter.reset();
  if (target != nullptr) request.resource_name_filter = target->name;
  request.principal_filter.reset();
  request.host_filter.reset();
  request.operation = kMatchAny;
  request.permission_type = kMatchAny;
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  DOHLE_CO_TRY(check_item(answer.body));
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

std::string lines(const std::set<AclEntry>& entries) {
  std::vector<std::string> out;
  for (const AclEntry& entry : entries) out.push_back("\t" + entry.text());
  return join(out, "\n");
}

Task<Checked<>> add(Admin& admin, const Acls& acls) {
  for (const auto& [target, entries] : acls) {
    DOHLE_CO_ASSIGN(const auto existing, co_await describe(admin, &target));
    const auto known = existing.find(target);
    protocol::CreateAclsRequest request;
    std::set<AclEntry> fresh;
    for (const AclEntry& entry : entries) {
      if (known != existing.end() && known->second.contains(entry)) {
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

protocol::DeleteAclsRequest::DeleteAclsFilter filter_of(const AclTarget& target, const AclEntry* entry) {
  protocol::DeleteAclsRequest::DeleteAclsFilter out;
  out.resource_type_filter = static_cast<std::int8_t>(target.type);
  out.resource_name_filter = target.name;
  out.pattern_type_filter = static_cast<std::int8_t>(target.pattern);
  out.principal_filter.reset();
  out.host_filter.reset();
  out.operation = kMatchAny;
  out.permission_type = kMatchAny;
  if (entry == nullptr) return out;
  out.principal_filter = entry->principal;
  out.host_filter = entry->host;
  out.operation = static_cast<std::int8_t>(entry->operation);
  out.permission_type = static_cast<std::int8_t>(entry->permission);
  return out;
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
    for (const AclEntry& entry : entries) request.filters.push_back(filter_of(target, &entry));
    if (entries.empty()) request.filters.push_back(filter_of(target, nullptr));
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
    DOHLE_CO_TRY(check_items(answer.body.filter_results));
  }
  co_return Checked<>();
}

void print(const Acls& acls, const Principal* only) {
  for (const auto& [target, entries] : acls) {
    std::set<AclEntry> shown;
    std::ranges::copy_if(entries, std::inserter(shown, shown.end()),
                         [&](const AclEntry& entry) { return only == nullptr || entry.principal == only->text(); });
    if (shown.empty()) continue;
    fmt::print("Current ACLs for resource `{}`:\n{}\n\n", target.text(), lines(shown));
  }
}

Task<Checked<>> list(Admin& admin, const std::set<AclTarget>& targets, const std::vector<Principal>& principals) {
  Acls all;
  std::vector<const AclTarget*> asked;
  for (const AclTarget& target : targets) asked.push_back(&target);
  if (asked.empty()) asked.push_back(nullptr);
  for (const AclTarget* target : asked) {
    DOHLE_CO_ASSIGN(auto found, co_await describe(admin, target));
    for (auto& [resource, entries] : found) all[resource].merge(entries);
  }
  if (principals.empty()) print(all, nullptr);
  for (const Principal& principal : principals) {
    fmt::print("ACLs for principal `{}`\n", principal.text());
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

int fail_with(std::string_view why) {
  fmt::print("Error while executing ACL command: {}\n", why);
  return 1;
}
Checked<int> fail_with(const Complaint& why) {
  if (why.with_usage) return std::unexpected(why);
  return fail_with(why.message);
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto pattern, acl_pattern(options));
  if (options.has("add") && pattern != AclPattern::kLiteral && pattern != AclPattern::kPrefixed) {
    return complain_with_usage(fmt::format("A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                                           pattern == AclPattern::kAny ? "ANY" : "MATCH"));
  }
  Acls acls;
  if (!options.has("list")) {
    auto asked = acls_of(options, pattern);
    if (!asked) return fail_with(asked.error());
    acls = std::move(*asked);
    if (options.has("add") && std::ranges::any_of(acls, [](const auto& row) { return row.second.empty(); })) {
      return complain_with_usage(
          "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
    }
  }
  const auto principals = parse_principals(options.all("principal"));
  if (!principals) return fail_with(principals.error());
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  const auto targets = acl_targets(options, pattern);
  const auto act = [&](Admin& admin) {
    if (options.has("add")) return add(admin, acls);
    return options.has("remove") ? remove(admin, options, acls) : list(admin, targets, *principals);
  };
  return run_admin(properties, act, [](const Complaint& failure) { return fail_with(failure.message); });
}

}  // namespace

int run_acls(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
