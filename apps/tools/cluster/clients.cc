// dohle clients: who writes and reads each topic. The text output is derived from the JSON output.
#include <algorithm>
#include <string>

#include <base/log_text.h>
#include <base/quantity_text.h>
#include <client/client_listing.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "cli/tool.h"
#include "tools.h"

namespace dohle::app {
namespace {

OptionParser clients_parser() {
  return {"Lists the applications that have used the cluster during the last day, the busiest first.",
          {{"bootstrap-server", Takes::kText, "host:port,...", "REQUIRED: The brokers to connect to."},
           {"topic", Takes::kText, "name", "List only the clients of this topic."},
           {"user", Takes::kText, "name", "List only the clients of this principal, such as alice or User:alice."},
           {"json", Takes::kNothing, "", "Print the list as JSON."},
           {"command-config", Takes::kText, "file", "Properties file for the admin client."}}};
}

// Clients choose their names, which must not control the terminal.
void print_escaped_line(std::string_view line) { fmt::print("{}\n", log::single_line(line)); }

std::string client_traffic_text(const Json& usage) {
  const std::string kind = usage.text_of("kind");
  if (kind != "write" && kind != "read") return "";
  std::string out = fmt::format("{}/s, {} in total, ", size_text(usage.member("bytes_per_second").as_integer()),
                                size_text(usage.member("bytes").as_integer()));
  if (kind == "read") return out;
  const std::int64_t acks = usage.integer_of("acks", 0);
  out += fmt::format("acks={}, ", acks < 0 ? "all" : std::to_string(acks));
  if (usage.member("mean_batch_bytes").is_null()) return out;
  return out + fmt::format("compression {}, mean batch {}, ", usage.text_of("compression", "unknown"),
                           size_text(usage.member("mean_batch_bytes").as_integer()));
}

std::string_view client_error_label(const Json& error) {
  if (error.member("keeps_failing").as_bool()) return "KEEPS FAILING";
  return error.member("missing_topic").as_bool() ? "MISSING TOPIC" : "last error";
}

void print_client_resource(const Json& usage, bool is_measured, std::int64_t now_ms) {
  std::string line = fmt::format("  {:<5} {}", usage.text_of("kind"), usage.text_of("name"));
  if (is_measured) {
    line += fmt::format(": {}seen {} ago", client_traffic_text(usage),
                        duration_text(now_ms - usage.integer_of("last_seen_ms", 0)));
  }
  print_escaped_line(line);
  if (const std::string failures = usage.text_of("recent_failures"); !failures.empty())
    fmt::print("        RECENT FAILURES: {}\n", failures);
  const Json& error = usage.member("error");
  if (error.is_null()) return;
  fmt::print("        {}: {} in {}, {} ago; failed requests: {}\n", client_error_label(error), error.text_of("name"),
             error.text_of("request"), duration_text(now_ms - error.integer_of("time_ms", 0)),
             error.integer_of("count", 0));
}

void print_listed_client(const Json& each, std::int64_t now_ms) {
  const bool is_measured = each.member("measured").as_bool();
  std::string line = fmt::format("{}, client id {}, from {}", is_measured ? each.text_of("principal") : "Group member",
                                 each.member("client_id").dump(), each.text_of("address"));
  if (const std::string software = each.text_of("software_name"); !software.empty()) {
    line += fmt::format(", {} {}", software, each.text_of("software_version"));
  }
  if (const std::int64_t ms = each.integer_of("throttle_ms", 0); ms > 0) {
    line += fmt::format(", throttled for {} ms in total", ms);
  }
  print_escaped_line(line);
  for (const Json& usage : each.member("resources").items()) print_client_resource(usage, is_measured, now_ms);
  fmt::print("\n");
}

void print_client_listing(const client::ClientListing& listing) {
  const Json json = client::listing_to_json(listing);
  const auto gaps = client::listing_gaps(listing);
  for (const Json& each : json.member("clients").items()) print_listed_client(each, listing.time_ms);
  for (const Json& login : json.member("failed_logins").items())
    print_escaped_line("FAILED LOGINS: " + login.as_string());
  if (listing.clients.empty() && gaps.empty()) fmt::print("No matching client was seen in the following periods.\n");
  for (const client::ObservingBroker& broker : listing.brokers) {
    if (broker.coverage != client::BrokerCoverage::kWatching) continue;
    const std::int64_t since_ms = std::max<std::int64_t>(listing.time_ms - broker.watching_ms, 0);
    fmt::print("Broker {} has been watching since {:%Y-%m-%d %H:%M:%S} UTC ({}).\n", broker.id,
               fmt::gmtime(since_ms / 1000), duration_text(broker.watching_ms));
  }
  if (!gaps.empty()) fmt::print("The list is incomplete:\n");
  for (const std::string& gap : gaps) print_escaped_line("  " + gap);
}

Task<int> show_clients(Admin& admin, client::ClientQuery query, bool as_json) {
  query.timeout_ms = admin.cluster().config().request_timeout_ms;
  const auto listing = co_await client::list_clients(admin, query);
  if (!listing) co_return exit_with("Failed to list the clients: " + listing.error().message);
  if (as_json) {
    fmt::print("{}\n", client::listing_to_json(*listing).dump());
  } else {
    print_client_listing(*listing);
  }
  if (query.topic && listing->clients.empty()) {
    // A request for this topic alone would list the tool itself with an error.
    const auto refreshed = co_await admin.refresh_metadata();
    if (refreshed && admin.cluster().metadata().topic(*query.topic) == nullptr) {
      co_return exit_with(fmt::format("The topic '{}' was not found.", *query.topic));
    }
  }
  co_return 0;
}

}  // namespace

int run_clients(const Arguments& arguments) {
  return run_dohle_tool(clients_parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(require(options, {"bootstrap-server"}));
    const client::ClientQuery query{.topic = options.text("topic"), .user = options.text("user")};
    if (query.topic == "" || query.user == "") return complain("--topic and --user must not be empty.");
    DOHLE_ASSIGN(const auto properties, admin_properties(options));
    return with_admin(properties, [&](Admin& admin) { return show_clients(admin, query, options.has("json")); });
  });
}

}  // namespace dohle::app
