// The parts of kafka-console-consumer and kafka-console-share-consumer that are the same.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/tool.h"
#include "console/message_formatter.h"

namespace dohle::app::console_tool {

inline constexpr std::string_view kDefaultFormatter = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";
inline constexpr std::string_view kOptionDeprecated =
    "Option --{} is deprecated and will be removed in a future version. Use --{} instead.";

// The options that both tools have. `more_properties` extends the help of --formatter-property.
[[nodiscard]] std::vector<Option> consumer_options(std::string_view more_properties);

// The consumer's properties from the file and the pairs of these two options, with --bootstrap-server and --group.
// All group ids that are given must agree; `old_config_option` is named in that error.
[[nodiscard]] Checked<client::Properties> client_properties(const ParsedOptions& options,
                                                            std::string_view config_option,
                                                            std::string_view property_option,
                                                            std::string_view old_config_option);
[[nodiscard]] Checked<client::Properties> formatter_properties(const ParsedOptions& options,
                                                               std::string_view property_option);

// Appends the record's line to `out`, or nothing.
[[nodiscard]] Result<> format_record(const MessageFormatter& formatter, const client::ConsumerRecord& record,
                                     std::string& out);
// Writes and flushes standard output. Reports a failure and returns false.
[[nodiscard]] bool write_output(std::string_view text);
void report_poll_failure(std::string_view reason = "org.apache.kafka.common.errors.TimeoutException");
void report_count(std::int64_t count);

}  // namespace dohle::app::console_tool
