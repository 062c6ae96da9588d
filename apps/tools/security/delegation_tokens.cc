// kafka-delegation-tokens: makes, renews, ends and shows delegation tokens.
#include <array>

#include <base/base64.h>
#include <fmt/chrono.h>
#include <fmt/core.h>
#include <protocol/messages/create_delegation_token_request.h>
#include <protocol/messages/create_delegation_token_response.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <protocol/messages/describe_delegation_token_response.h>
#include <protocol/messages/expire_delegation_token_request.h>
#include <protocol/messages/expire_delegation_token_response.h>
#include <protocol/messages/renew_delegation_token_request.h>
#include <protocol/messages/renew_delegation_token_response.h>

#include "cli/admin_calls.h"
#include "security/principals.h"
#include "tools.h"

namespace dohle::app {

using client::Admin;
using runtime::Task;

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

void print_row(const std::array<std::string, 8>& row) {
  constexpr std::array<int, 8> kWidths = {15, 30, 15, 15, 25, 15, 15, 15};
  fmt::print("\n");
  for (std::size_t i = 0; i < row.size(); ++i) fmt::print("{}{:<{}}", i == 0 ? "" : " ", row.at(i), kWidths.at(i));
  fmt::print("\n");
}

void print_header() {
  print_row({"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
}

Task<Checked<>> create(Admin& admin, const ParsedOptions& options, const std::vector<Principal>& owners,
                       const std::vector<Principal>& renewers) {
  const std::int64_t lifetime_ms = options.number("max-life-time-period", -1);
  fmt::print("Calling create token operation with renewers :{} , max-life-time-period :{}\n", shown(renewers),
             lifetime_ms);
  protocol::CreateDelegationTokenRequest request;
  request.max_lifetime_ms = lifetime_ms;
  request.owner_principal_type.reset();
  request.owner_principal_name.reset();
  if (!owners.empty()) {
    request.owner_principal_type = owners.front().type;
    request.owner_principal_name = owners.front().name;
  }
  for (const Principal& renewer : renewers) request.renewers.push_back({Text(renewer.type), Text(renewer.name), {}});
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  const auto& token = answer.body;
  const std::string owner = fmt::format("{}:{}", token.principal_type.get(), token.principal_name.get());
  const std::string requester =
      fmt::format("{}:{}", token.token_requester_principal_type.get(), token.token_requester_principal_name.get());
  fmt::print("Created delegation token with tokenId : {}\n", token.token_id.get());
  print_header();
  print_row({token.token_id.str(), base64_encode(token.hmac.get()), owner, requester, shown(renewers),
             date(token.issue_timestamp_ms), date(token.expiry_timestamp_ms), date(token.max_timestamp_ms)});
  co_return Checked<>{};
}

template <typename Request>
Task<Checked<>> change_expiry(Admin& admin, std::string_view verb, Request request) {
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  fmt::print("Completed {} operation. New expiry date : {}", verb, date(answer->expiry_timestamp_ms));
  co_return Checked<>{};
}

Task<Checked<>> describe(Admin& admin, const std::vector<Principal>& owners) {
  if (owners.empty()) {
    fmt::print("Calling describe token operation for current user.\n");
  } else {
    fmt::print("Calling describe token operation for owners: {}\n", shown(owners));
  }
  protocol::DescribeDelegationTokenRequest request;
  if (owners.empty()) request.owners.reset();
  for (const Principal& owner : owners) request.owners->push_back({Text(owner.type), Text(owner.name), {}});
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await admin.call(std::move(request))));
  fmt::print("Total number of tokens : {}", answer->tokens.size());
  print_header();
  for (const auto& token : answer->tokens) {
    std::vector<Principal> renewers;
    for (const auto& one : token.renewers) renewers.push_back({one.principal_type.str(), one.principal_name.str()});
    print_row(
        {token.token_id.str(), base64_encode(token.hmac.get()),
         fmt::format("{}:{}", token.principal_type.get(), token.principal_name.get()),
         fmt::format("{}:{}", token.token_requester_principal_type.get(), token.token_requester_principal_name.get()),
         shown(renewers), date(token.issue_timestamp), date(token.expiry_timestamp), date(token.max_timestamp)});
  }
  co_return Checked<>{};
}

Checked<> check(const ParsedOptions& options) {
  if (options.count({"create", "renew", "expire", "describe"}) != 1) {
    return complain_with_usage("Command must include exactly one action: --create, --renew, --expire or --describe");
  }
  using Names = std::vector<std::string_view>;
  const std::array<std::pair<std::string_view, Names>, 3> needed = {{{"create", {"max-life-time-period"}},
                                                                     {"renew", {"hmac", "renew-time-period"}},
                                                                     {"expire", {"hmac", "expiry-time-period"}}}};
  const std::array<std::pair<std::string_view, Names>, 4> forbidden = {
      {{"create", {"hmac", "renew-time-period", "expiry-time-period"}},
       {"renew", {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"}},
       {"expire", {"renew", "max-life-time-period", "renew-time-period", "owner-principal"}},
       {"describe", {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"}}}};
  if (auto there = require(options, {"bootstrap-server", "command-config"}); !there) return there;
  for (const auto& [action, names] : needed) {
    if (!options.has(action)) continue;
    if (auto there = require(options, names); !there) return there;
  }
  for (const auto& [action, names] : forbidden) {
    if (auto alone = forbid(options, action, names); !alone) return alone;
  }
  return {};
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto owners, parse_principals(options.all("owner-principal")));
  DOHLE_ASSIGN(const auto renewers, parse_principals(options.all("renewer-principal")));
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  const std::string hmac_text = options.text("hmac", "");
  const auto hmac = base64_decode(hmac_text);
  if (!hmac) return complain("The HMAC is not valid base64: " + hmac_text);
  return run_admin(properties, [&](Admin& admin) {
    if (options.has("create")) return create(admin, options, owners, renewers);
    if (options.has("describe")) return describe(admin, owners);
    if (options.has("renew")) {
      const std::int64_t period_ms = options.number("renew-time-period", -1);
      fmt::print("Calling renew token operation with hmac :{} , renew-time-period :{}\n", hmac_text, period_ms);
      protocol::RenewDelegationTokenRequest request;
      request.hmac = *hmac;
      request.renew_period_ms = period_ms;
      return change_expiry(admin, "renew", std::move(request));
    }
    const std::int64_t period_ms = options.number("expiry-time-period", -1);
    fmt::print("Calling expire token operation with hmac :{} , expire-time-period :{}\n", hmac_text, period_ms);
    protocol::ExpireDelegationTokenRequest request;
    request.hmac = *hmac;
    request.expiry_time_period_ms = period_ms;
    return change_expiry(admin, "expire", std::move(request));
  });
}

}  // namespace

int run_delegation_tokens(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
