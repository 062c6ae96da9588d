#include "console/console_consuming.h"

#include <cstdio>
#include <set>
#include <utility>

#include <fmt/core.h>

namespace dohle::app::console_tool {

using client::Properties;

std::vector<Option> consumer_options(std::string_view more_properties) {
  const std::string properties_help = fmt::format(
      "key=value for the formatter: print.timestamp, print.key, print.offset, print.delivery, print.epoch, "
      "print.partition, print.headers, print.value, key.separator, line.separator, headers.separator, null.literal, "
      "key.deserializer, value.deserializer, headers.deserializer.{}",
      more_properties);
  return {{"topic", Takes::kText, "topic", "The topic to read."},
          {"consumer-property", Takes::kText, "consumer_prop", "(DEPRECATED) The same as --command-property.", true},
          {"command-property", Takes::kText, "consumer_prop", "key=value for the consumer.", true},
          {"command-config", Takes::kText, "config file", "Properties file for the consumer."},
          {"formatter", Takes::kText, "class", "The class that formats records. (default: DefaultMessageFormatter)"},
          {"property", Takes::kText, "prop", "(DEPRECATED) The same as --formatter-property.", true},
          {"formatter-property", Takes::kText, "prop", properties_help, true},
          {"formatter-config", Takes::kText, "config file", "Properties file for the formatter."},
          {"max-messages", Takes::kInt, "num_messages", "Exit after this many records."},
          {"timeout-ms", Takes::kLong, "timeout_ms", "Exit if no record arrives for this long."},
          {"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED: The server(s) to connect to."},
          {"key-deserializer", Takes::kText, "deserializer for keys", "Kafka's class that reads keys."},
          {"value-deserializer", Takes::kText, "deserializer for values", "Kafka's class that reads values."},
          {"enable-systest-events", Takes::kNothing, "", "Report shutdown on standard output."}};
}

Checked<Properties> client_properties(const ParsedOptions& options, std::string_view config_option,
                                      std::string_view property_option, std::string_view old_config_option) {
  DOHLE_ASSIGN(Properties out, unresolved_properties(options, config_option));
  std::set<std::string> groups;
  if (const auto group = options.text("group")) groups.insert(*group);
  for (const Properties& source : {out, key_values(options.all(property_option))}) {
    if (source.contains("group.id")) groups.insert(source.at("group.id"));
  }
  if (groups.size() > 1) {
    return complain_with_usage(fmt::format(
        "The group ids provided in different places (directly using '--group', via '--consumer-property', or via "
        "'--{}') do not match. Detected group ids: '{}'",
        old_config_option, join({groups.begin(), groups.end()}, "', '")));
  }
  DOHLE_ASSIGN(out, merged_properties(options, config_option, property_option));
  if (!groups.empty()) out["group.id"] = *groups.begin();
  out["bootstrap.servers"] = options.text("bootstrap-server", "");
  return out;
}

Checked<Properties> formatter_properties(const ParsedOptions& options, std::string_view property_option) {
  DOHLE_ASSIGN(Properties properties, unresolved_properties(options, "formatter-config"));
  for (const auto& [key, option] :
       {std::pair{"key.deserializer", "key-deserializer"}, std::pair{"value.deserializer", "value-deserializer"}}) {
    if (const auto name = options.text(option, ""); !name.empty()) properties[key] = name;
  }
  for (const std::string_view option : {std::string_view("property"), property_option}) {
    for (const auto& [key, value] : key_values(options.all(option))) properties[key] = value;
  }
  return properties;
}

Result<> format_record(const MessageFormatter& formatter, const client::ConsumerRecord& record, std::string& out) {
  const std::size_t before = out.size();
  if (const auto written = formatter.write(record, out); !written) {
    out.resize(before);
    return fail(Errc::kMalformed, written.error().message);
  }
  if (const std::string line = formatter.log_line(record); !line.empty()) fmt::print(stderr, "INFO {}\n", line);
  return {};
}

bool write_output(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0) return true;
  fmt::print(stderr, "Unable to write to standard out, closing consumer.\n");
  return false;
}

void report_poll_failure(std::string_view reason) {
  fmt::print(stderr, "ERROR Error processing message, terminating consumer process: {}\n", reason);
}

void report_count(std::int64_t count) { fmt::print(stderr, "Processed a total of {} messages\n", count); }

}  // namespace dohle::app::console_tool
