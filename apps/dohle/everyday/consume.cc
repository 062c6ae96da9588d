// dohle consume: prints the records of a topic.
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>
#include <utility>

#include <console/terminal_text.h>
#include <console/topic_reader.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "tools/cli/time_options.h"

namespace dohle::app {
namespace {

OptionParser consume_parser() {
  constexpr std::string_view kFormats = "auto|text|hex|integer|float";
  OptionParser parser(
      "Prints the records of a topic up to its end, decoded with their schemas. It joins no group.",
      {{"tail", Takes::kLong, "N", "Only the newest N records that match."},
       {"since", Takes::kText, "TIME", "From a time such as 1h, 2027-01-31 or 2027-01-31T09:30:00Z."},
       {"until", Takes::kText, "TIME", "Only records before this time."},
       {"partition", Takes::kInt, "N", "Only this partition. May be repeated.", true},
       {"offset", Takes::kLong, "N", "From this offset."},
       {"max-messages", Takes::kLong, "N", "Stop after N records."},
       {"follow", Takes::kNothing, "", "Wait for new records at the end."},
       {"filter", Takes::kText, "CONDITION", "Only matching records, such as 'key = \"anna\"' or 'value.total > 100'."},
       {"uncommitted", Takes::kNothing, "", "Include open and aborted transactions."},
       {"keys", Takes::kNothing, "", "Print the key and a tab before each value."},
       {"verbose", Takes::kNothing, "", "Print the time, partition, offset, key, value and headers."},
       {"json", Takes::kNothing, "", "Print whole records as JSON, which `dohle produce` reads."},
       {"raw", Takes::kNothing, "", "Do not use the Schema Registry."},
       {"key-format", Takes::kText, kFormats, "How to read keys."},
       {"value-format", Takes::kText, kFormats, "How to read values."}},
      connection_options({"bootstrap-server", "registry"}));
  return parser.with_forms("consume", {{.operands = "TOPIC"}});
}

Checked<std::optional<std::int64_t>> time_option(const ParsedOptions& options, std::string_view name) {
  const auto text = options.text(name);
  if (!text) return std::nullopt;
  if (const auto time_ms = parse_point_in_time_ms(*text, runtime::make_system_clock()->wall_ms())) return time_ms;
  return complain(
      fmt::format("--{} is '{}'; expected an age such as 90s, 1h or 7d, a date, or a time with its zone such as "
                  "2027-01-31T09:30:00+09:00.",
                  name, *text));
}

console::LineLayout layout_of(const ParsedOptions& options) {
  using enum console::LineLayout;
  if (options.has("json")) return kJson;
  if (options.has("verbose")) return kVerbose;
  return options.has("keys") ? kKeyAndValue : kValue;
}

Checked<console::ReadRequest> read_request_of(const ParsedOptions& options) {
  DOHLE_TRY(at_most_one(options, {"offset", "since"}));
  DOHLE_TRY(at_most_one(options, {"follow", "until"}));
  for (const std::string_view name : {"tail", "offset", "max-messages"}) {
    if (options.number(name, 0) < 0) return complain(fmt::format("--{} must not be negative.", name));
  }
  console::ReadRequest request{.topic = options.operands().front(),
                               .offset = options.number("offset"),
                               .tail = options.number("tail"),
                               .max_records = options.number("max-messages", INT64_MAX),
                               .follows = options.has("follow"),
                               .warns_of_decoding = !options.has("raw"),
                               .filter = options.text("filter", ""),
                               .key_format = options.text("key-format", "auto"),
                               .value_format = options.text("value-format", "auto"),
                               .layout = layout_of(options)};
  DOHLE_TRY(validate_topic_name(request.topic));
  for (const std::string& partition : options.all("partition"))
    request.partitions.insert(static_cast<std::int32_t>(parse_number(partition).value()));
  DOHLE_ASSIGN(request.since_ms, time_option(options, "since"));
  DOHLE_ASSIGN(request.until_ms, time_option(options, "until"));
  if (request.since_ms && request.until_ms && *request.until_ms <= *request.since_ms)
    return complain("--until must be later than --since.");
  return request;
}

Task<Checked<>> print_topic_records(Session session, registry::RegistryClient* registry, console::ReadRequest request) {
  int write_error = 0;
  request.write = [&write_error](std::string_view lines) {
    if (std::fwrite(lines.data(), 1, lines.size(), stdout) != lines.size()) write_error = errno;
    return write_error == 0;
  };
  request.warn = [](const std::string& sentence) { fmt::print(stderr, "Warning: {}\n", console::printable(sentence)); };
  DOHLE_CO_TRY(co_await console::read_topic(session.cluster, registry, request));
  // A reader such as `head` may leave early.
  if (write_error == 0 || write_error == EPIPE) co_return Checked<>{};
  co_return complain(fmt::format("Cannot write to standard output: {}", std::strerror(write_error)));
}

Checked<int> consume_with(const ParsedOptions& options) {
  DOHLE_ASSIGN(console::ReadRequest request, read_request_of(options));
  DOHLE_ASSIGN(PropertyMap settings, cluster_settings(options));
  settings["isolation.level"] = options.has("uncommitted") ? "read_uncommitted" : "read_committed";
  settings.insert({{"max.poll.records", "2000"}, {"fetch.max.bytes", "8388608"}});
  // A fetch that waits at the end of one partition would delay the next fetch for the others.
  if (!request.follows) settings.try_emplace("fetch.max.wait.ms", "10");
  DOHLE_ASSIGN(request.consumer, client::ConsumerConfig::from(settings));
  request.consumer.max_poll_bytes = std::size_t{1} << 20U;
  std::setvbuf(stdout, nullptr, _IONBF, 0);  // the lines come in large blocks
  return run_with_registry(settings, [&request](Session session, registry::RegistryClient* registry) {
    return print_topic_records(session, registry, request);
  });
}

}  // namespace

int run_consume(const Arguments& arguments) { return run_dohle_tool(consume_parser(), arguments, consume_with); }

}  // namespace dohle::app
