// kafka-delegation-tokens: makes, renews, ends and shows delegation tokens.
#include <base/base64.h>
#include <base/collections.h>
#include <fmt/chrono.h>
#include <fmt/core.h>
#include <protocol/messages/create_delegation_token_request.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <protocol/messages/expire_delegation_token_request.h>
#include <protocol/messages/renew_delegation_token_request.h>

#include "cli/admin_calls.h"
#include "security/acl_options.h"
#include "tools.h"

namespace dohle::app {

namespace {

OptionParser parser() {
  return {"This tool helps to create, renew, expire, or describe delegation tokens.",
          {{"bootstrap-server", Takes::kText, "", "The brokers to connect to, host:port, separated by commas."},
           {"command-config", Takes::kText, "", "Properties file for the admin client: how it authenticates."},
           {"create", Takes::kNothing, "", "Create a token."},
           {"renew", Takes::kNothing, "", "Renew a token."},
           {"expire", Takes::kNothing, "", "Expire a token."},
           {"describe", Takes::kNothing, "", "Show tokens."},
           {"owner-principal", Takes::kOptionalText, "", "The token owner, as User:name.", true},
           {"renewer-principal", Takes::kOptionalText, "", "A principal that may also renew the token.", true},
           {"max-life-time-period", Takes::kLong, "",
            "The maximum lifetime in milliseconds; -1: the broker's default."},
           {"renew-time-period", Takes::kLong, "", "Milliseconds until it expires; -1: the broker's default."},
           {"expiry-time-period", Takes::kLong, "", "Milliseconds until it expires; -1: at once."},
           {"hmac", Takes::kOptionalText, "", "The token's HMAC, in base64."}}};
}

std::string date(std::int64_t ms) {
  return fmt::format("{:%Y-%m-%dT%H:%M}", fmt::localtime(static_cast<std::time_t>(ms / 1000)));
}

std::string shown(const Names& principals) { return "[" + join(principals, ", ") + "]"; }

constexpr auto kPrincipalText = [](const auto& of) { return of.principal_type.str() + ":" + of.principal_name.str(); };

void add_principals(auto& rows, const Names& principals) {
  for (const auto& [type, name] : to_vector(principals, security::split_principal)) rows.push_back({type, name});
}

void print_row(const auto&... cells) {
  fmt::print("\n{:<15} {:<30} {:<15} {:<15} {:<25} {:<15} {:<15} {:<15}\n", cells...);
}

void print_header() {
  print_row("TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE");
}

void print_token(const auto& token, const Names& renewers, auto... timestamps_ms) {
  print_row(token.token_id.get(), base64_encode(token.hmac.get()), kPrincipalText(token),
            token.token_requester_principal_type.str() + ":" + token.token_requester_principal_name.str(),
            shown(renewers), date(timestamps_ms)...);
}

Task<Checked<>> create(Admin& admin, const ParsedOptions& options, const Names& owners, const Names& renewers) {
  const std::int64_t lifetime_ms = options.number("max-life-time-period", -1);
  fmt::print("Calling create token operation with renewers :{} , max-life-time-period :{}\n", shown(renewers),
             lifetime_ms);
  protocol::CreateDelegationTokenRequest request;
  request.max_lifetime_ms = lifetime_ms;
  request.owner_principal_type.reset();
  request.owner_principal_name.reset();
  if (!owners.empty()) {
    request.owner_principal_type = security::split_principal(owners.front()).type;
    request.owner_principal_name = security::split_principal(owners.front()).name;
  }
  add_principals(request.renewers, renewers);
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  const auto& token = answer.body;
  fmt::print("Created delegation token with tokenId : {}\n", token.token_id.get());
  print_header();
  print_token(token, renewers, token.issue_timestamp_ms, token.expiry_timestamp_ms, token.max_timestamp_ms);
  co_return Checked<>{};
}

template <typename Request>
Task<Checked<>> change_expiry(Admin& admin, std::string_view verb, Request request) {
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  fmt::print("Completed {} operation. New expiry date : {}", verb, date(answer->expiry_timestamp_ms));
  co_return Checked<>{};
}

Task<Checked<>> describe(Admin& admin, const Names& owners) {
  if (owners.empty()) {
    fmt::print("Calling describe token operation for current user.\n");
  } else {
    fmt::print("Calling describe token operation for owners: {}\n", shown(owners));
  }
  protocol::DescribeDelegationTokenRequest request;
  add_principals(*request.owners, owners);
  if (owners.empty()) request.owners.reset();
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  fmt::print("Total number of tokens : {}", answer->tokens.size());
  print_header();
  for (const auto& token : answer->tokens) {
    const Names renewers = to_vector(token.renewers, kPrincipalText);
    print_token(token, renewers, token.issue_timestamp, token.expiry_timestamp, token.max_timestamp);
  }
  co_return Checked<>{};
}

Checked<> check(const ParsedOptions& options) {
  if (options.count({"create", "renew", "expire", "describe"}) != 1) {
    return complain_with_usage("Command must include exactly one action: --create, --renew, --expire or --describe");
  }
  DOHLE_TRY(require(options, {"bootstrap-server", "command-config"}));
  if (options.has("create")) DOHLE_TRY(require(options, {"max-life-time-period"}));
  if (options.has("renew")) DOHLE_TRY(require(options, {"hmac", "renew-time-period"}));
  if (options.has("expire")) DOHLE_TRY(require(options, {"hmac", "expiry-time-period"}));
  DOHLE_TRY(forbid(options, "create", {"hmac", "renew-time-period", "expiry-time-period"}));
  DOHLE_TRY(
      forbid(options, "renew", {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"}));
  DOHLE_TRY(forbid(options, "expire", {"max-life-time-period", "renew-time-period", "owner-principal"}));
  return forbid(options, "describe", {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"});
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto owners, parse_each(options.all("owner-principal"), parse_principal));
  DOHLE_ASSIGN(const auto renewers, parse_each(options.all("renewer-principal"), parse_principal));
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  const std::string hmac_text = options.text("hmac", "");
  const auto hmac = base64_decode(hmac_text);
  if (!hmac) return complain("The HMAC is not valid base64: " + hmac_text);
  return run_admin(properties, [&](Admin& admin) {
    if (options.has("create")) return create(admin, options, owners, renewers);
    if (options.has("describe")) return describe(admin, owners);
    const bool renews = options.has("renew");
    const std::string_view verb = renews ? "renew" : "expire";
    const std::int64_t period_ms = options.number(renews ? "renew-time-period" : "expiry-time-period", -1);
    fmt::print("Calling {0} token operation with hmac :{1} , {0}-time-period :{2}\n", verb, hmac_text, period_ms);
    if (renews) return change_expiry(admin, verb, protocol::RenewDelegationTokenRequest{*hmac, period_ms});
    return change_expiry(admin, verb, protocol::ExpireDelegationTokenRequest{*hmac, period_ms});
  });
}

}  // namespace

int run_delegation_tokens(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
