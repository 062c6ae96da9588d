// dohle consume: prints the records of a topic.
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <console/terminal_text.h>
#include <console/topic_reader.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "dohle/everyday/progress_line.h"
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
       {"csv", Takes::kNothing, "", "Print CSV for a spreadsheet, with a column for each field of the values."},
       {"parquet", Takes::kText, "FILE", "Write the same columns to a Parquet file."},
       {"columns", Takes::kText, "FIELDS", "The columns, such as key,timestamp,value.id or key,value.*"},
       {"mask", Takes::kText, "FIELD", "Hide a field, such as value.phone or value.**.email. May be repeated.", true},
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
  if (options.has("csv")) return kCsv;
  if (options.has("parquet")) return kParquet;
  if (options.has("json")) return kJson;
  if (options.has("verbose")) return kVerbose;
  return options.has("keys") ? kKeyAndValue : kValue;
}

Checked<console::ReadRequest> read_request_of(const ParsedOptions& options) {
  DOHLE_TRY(at_most_one(options, {"offset", "since"}));
  DOHLE_TRY(at_most_one(options, {"follow", "until"}));
  DOHLE_TRY(forbid(options, "csv", {"json", "verbose", "parquet"}));
  DOHLE_TRY(forbid(options, "parquet", {"json", "verbose", "follow"}));
  DOHLE_TRY(at_most_one(options, {"keys", "columns"}));
  if (options.has("columns") && options.count({"csv", "parquet"}) == 0)
    return complain("--columns needs --csv or --parquet.");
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
                               .layout = layout_of(options),
                               .columns = options.text("columns", options.has("keys") ? "key,value.*" : "value.*"),
                               .masks = options.all("mask")};
  DOHLE_TRY(validate_topic_name(request.topic));
  for (const std::string& partition : options.all("partition"))
    request.partitions.insert(static_cast<std::int32_t>(parse_number(partition).value()));
  DOHLE_ASSIGN(request.since_ms, time_option(options, "since"));
  DOHLE_ASSIGN(request.until_ms, time_option(options, "until"));
  if (request.since_ms && request.until_ms && *request.until_ms <= *request.since_ms)
    return complain("--until must be later than --since.");
  return request;
}

// Standard output, or a file that is created with the first bytes.
class Output {
 public:
  Output(std::optional<std::string> path, bool escapes) : path_(std::move(path)), escapes_(escapes) {}

  bool write(std::string_view bytes) {
    if (path_) {
      outcome_ = with_context(write_to_file(bytes), "Cannot write " + *path_);
      return outcome_.has_value();
    }
    const std::string escaped = escapes_ ? console::printable_lines(bytes) + "\n" : "";
    if (escapes_) bytes = escaped;
    if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size()) return true;
    // A reader such as `head` may leave early.
    if (errno != EPIPE) outcome_ = complain(fmt::format("Cannot write to standard output: {}", std::strerror(errno)));
    return false;
  }
  [[nodiscard]] const Checked<>& outcome() const { return outcome_; }

 private:
  Result<> write_to_file(std::string_view bytes) {
    if (file_ == nullptr) {
      DOHLE_ASSIGN(file_, files_->open(*path_, runtime::OpenMode::kTruncate));
    }
    return file_->write_at(std::exchange(size_, size_ + bytes.size()), as_bytes(bytes));
  }

  std::optional<std::string> path_;
  bool escapes_;
  std::unique_ptr<runtime::FileSystem> files_ = runtime::make_system_files();
  runtime::FileRef file_;
  std::uint64_t size_ = 0;
  Checked<> outcome_;
};

Task<Checked<>> print_topic_records(Session session, registry::RegistryClient* registry, console::ReadRequest request,
                                    std::optional<std::string> path) {
  Output output(path, request.layout == console::LineLayout::kCsv && runtime::is_interactive());
  ProgressLine progress(session.shards.at(0).clock());
  request.write = [&output](std::string_view bytes) { return output.write(bytes); };
  request.warn = [&progress](const std::string& sentence) {
    progress.clear();
    fmt::print(stderr, "Warning: {}\n", console::printable(sentence));
  };
  // Lines may be on their way to the same terminal, through a pipe. Only a file has a position.
  if (path || (request.layout == console::LineLayout::kCsv && std::ftell(stdout) >= 0))
    request.show_progress = [&progress](std::int64_t done, std::int64_t total) {
      progress.show("Reading", done, total);
    };
  DOHLE_CO_TRY(co_await console::read_topic(session.cluster, registry, request));
  co_return output.outcome();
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
  return run_with_registry(settings, [&](Session session, registry::RegistryClient* registry) {
    return print_topic_records(session, registry, request, options.text("parquet"));
  });
}

}  // namespace

int run_consume(const Arguments& arguments) { return run_dohle_tool(consume_parser(), arguments, consume_with); }

}  // namespace dohle::app
