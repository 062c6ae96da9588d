// dohle produce: writes a record for each line or row. A file is checked in full first; standard input stops at its
// first failure.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/json.h>
#include <base/trim.h>
#include <client/admin.h>
#include <client/producer.h>
#include <console/record_parser.h>
#include <console/terminal_text.h>
#include <console/topic_reader.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "dohle/everyday/progress_line.h"

namespace dohle::app {
namespace {

constexpr std::size_t kInputChunkBytes = std::size_t{128} << 10U;
constexpr std::string_view kReplacedTimestamp =
    "timestamp: --keep-timestamp has no effect, because the topic has message.timestamp.type=LogAppendTime";

OptionParser produce_parser() {
  OptionParser parser(
      "Writes a record for each row of a .csv or .tsv file, each value of a .json or .jsonl file, or each\n"
      "line of standard input. It follows the topic's schema and partitioner, and recognizes the output\n"
      "of `dohle consume --json`. A file with an error writes nothing.",
      {{"key", Takes::kText, "KEY", "The key of all records."},
       {"key-separator", Takes::kText, "TEXT", "Each line is a key, this text and a value; '\\t' is a tab."},
       {"key-field", Takes::kText, "NAME", "The column or field that is the key."},
       {"key-format", Takes::kText, "text|hex|integer|int32|int64", "How to write keys that have no schema."},
       {"dry-run", Takes::kNothing, "", "Check the input, and write nothing."},
       {"format", Takes::kText, "csv|tsv|json|jsonl|lines", "Instead of the file's extension."},
       {"encoding", Takes::kText, "NAME", "The input's encoding, such as cp949 or utf-16, if not UTF-8."},
       {"delimiter", Takes::kText, "CHARACTER", "Between the cells of a row; '\\t' is a tab."},
       {"header-line", Takes::kLong, "N", "The line with the names of the columns; 0 if there is none."},
       {"columns", Takes::kText, "NAMES", "The fields, instead of the header's names; an empty one skips its column."},
       {"decimal-comma", Takes::kNothing, "", "Numbers in cells are written as 1234,50."},
       {"time-zone", Takes::kText, "NAME", "The zone of cells whose time has none, such as Asia/Seoul."},
       {"header", Takes::kText, "NAME=VALUE", "Add a header. May be repeated.", true},
       {"partition", Takes::kInt, "N", "Write to this partition, instead of that of the key."},
       {"json", Takes::kNothing, "", R"(Each line is {"key": ..., "value": ..., "headers": ...}.)"},
       {"keep-partition", Takes::kNothing, "", "Use the partition that a JSON record names."},
       {"keep-timestamp", Takes::kNothing, "", "Use the timestamp that a JSON record names."},
       {"raw", Takes::kNothing, "", "Write the input as it is, whatever the topic's format."},
       {"values", Takes::kNothing, "", "Each line is a value, even if it looks like a JSON record."},
       {"subject", Takes::kText, "NAME", "The subject of the values' schema, if not the topic's."},
       {"message", Takes::kText, "NAME", "The Protobuf message, if not the topic's or the schema's first."}},
      connection_options({"bootstrap-server", "registry"}));
  return parser.with_forms("produce", {{.operands = "TOPIC [FILE]"}});
}

// Waits for input, and returns what is available. Empty at the end.
Result<std::string> read_input_chunk() {
  std::string chunk;
  std::cin.peek();
  while (std::cin.good() && chunk.size() < kInputChunkBytes && std::cin.rdbuf()->in_avail() > 0) {
    const std::size_t size = chunk.size();
    const auto wanted = std::min<std::streamsize>(std::cin.rdbuf()->in_avail(), kInputChunkBytes);
    chunk.resize(size + static_cast<std::size_t>(wanted));
    chunk.resize(size + static_cast<std::size_t>(std::cin.readsome(&chunk[size], wanted)));
  }
  if (std::cin.bad()) return fail(Errc::kIo, "cannot read standard input");
  return chunk;
}

// "Line 3" or "Lines 3-5, 8"
std::string line_ranges_text(const std::set<std::int64_t>& lines) {
  std::string out;
  for (const std::int64_t line : lines) {
    if (!lines.contains(line - 1)) {
      out += fmt::format("{}{}", out.empty() ? "" : ", ", line);
    } else if (!lines.contains(line + 1)) {
      out += fmt::format("-{}", line);
    }
  }
  return (lines.size() == 1 ? "Line " : "Lines ") + out;
}

Checked<console::InputOptions> input_options_of(const ParsedOptions& options, const std::string& path) {
  using enum console::InputFormat;
  const std::map<std::string, console::InputFormat> formats{
      {"csv", kCsv}, {"tsv", kCsv}, {"json", kJson}, {"jsonl", kJsonLines}, {"ndjson", kJsonLines}, {"lines", kLines}};
  const std::string name =
      options.text("format", path.empty() ? "lines" : ascii_lower(path.substr(path.rfind('.') + 1)));
  if (!formats.contains(name))
    return complain("The input's format is unknown; pass --format csv, tsv, json, jsonl or lines.");
  console::InputOptions input{formats.at(name), options.text("encoding", ""), std::nullopt,
                              options.number("header-line")};
  const std::string delimiter = options.text("delimiter", name == "tsv" ? "\t" : "");
  if (delimiter.size() == 1 || delimiter == "\\t") input.delimiter = delimiter.size() == 1 ? delimiter.front() : '\t';
  if (options.has("delimiter") && !input.delimiter) return complain("--delimiter must be one character.");
  if (input.format == kCsv && options.count({"json", "keep-partition", "keep-timestamp", "key-separator"}) > 0)
    return complain("The rows of a table are values; --key-field names the column of the key.");
  if (input.format != kCsv && options.count({"delimiter", "header-line", "columns", "decimal-comma", "time-zone"}) > 0)
    return complain("--delimiter, --header-line, --columns, --decimal-comma and --time-zone need CSV or TSV.");
  if (input.header_line == 0 && !options.has("columns")) return complain("--header-line 0 needs --columns.");
  return input;
}

// What the brokers would reject.
struct TopicRules {
  std::int32_t partitions = 0;
  std::size_t max_record_bytes = SIZE_MAX;
  bool needs_keys = false;
  bool replaces_timestamps = false;
};

// Without the right to describe the topic's settings, only the brokers check them.
Task<void> read_topic_settings(client::Cluster& cluster, std::string topic, TopicRules& rules) {
  constexpr std::int8_t kTopicResource = 2;
  constexpr std::size_t kBatchOverheadBytes = 61 + 11;
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTopicResource;
  resource.resource_name = topic;
  resource.configuration_keys.reset();
  client::Admin admin(cluster);
  const auto replies = co_await admin.describe_configs(std::move(request));
  if (!replies || replies->empty() || replies->front()->results.empty()) co_return;
  for (const auto& setting : replies->front()->results.front().configs) {
    const std::string value = setting.value ? setting.value->str() : "";
    if (setting.name.str() == "cleanup.policy") rules.needs_keys = value.contains("compact");
    if (setting.name.str() == "message.timestamp.type") rules.replaces_timestamps = value == "LogAppendTime";
    if (const auto bytes = dohle::parse_number<std::size_t>(value); bytes && setting.name.str() == "max.message.bytes")
      rules.max_record_bytes = *bytes - std::min(*bytes, kBatchOverheadBytes);
  }
}

class InputProducer {
 public:
  InputProducer(const ParsedOptions& options, Session session, console::RecordParser& parser,
                client::Producer& producer, TopicRules rules)
      : options_(options), session_(session), parser_(parser), producer_(producer), rules_(rules) {
    if (options.count({"json", "keep-partition", "keep-timestamp"}) > 0) {
      has_records_ = true;
    } else if (options.count({"values", "key-separator", "key-field"}) > 0) {
      has_records_ = false;
    }
    if (separator_ == "\\t") separator_ = "\t";
  }

  void reject_keys(Error reason) { key_objection_ = std::move(reason); }

  // `file` is null for standard input.
  Task<Checked<>> run(const console::InputOptions& input, runtime::FileRef file) {
    file_ = std::move(file);
    const bool is_dry_run = options_.has("dry-run");
    if (file_ != nullptr || is_dry_run) {
      const Result<> checked = co_await read_all(input, false);
      progress_.clear();
      if (!checked) co_return complain(console::printable(checked.error().message) + "\nNothing was written.");
    }
    if (is_dry_run) {
      fmt::print(stderr, "Would write {} record{} to {}.\n", checked_, checked_ == 1 ? "" : "s", topic_);
      co_return Checked<>{};
    }
    line_number_ = 0;
    is_writing_ = true;
    if (const Result<> sent = co_await read_all(input, true); !sent) input_error_ = sent.error().message;
    co_await producer_.flush();
    progress_.clear();
    if (has_stopped()) co_return complain(report());
    fmt::print(stderr, "{}\n", report());
    co_return Checked<>{};
  }

  // Ends the process, because the thread that waits for input cannot be stopped.
  Task<void> interrupt(int exit_code) {
    is_interrupted_ = true;
    co_await producer_.flush();
    progress_.clear();
    fmt::print(stderr, "{}\n", is_writing_ ? report() : "Nothing was written.");
    std::_Exit(exit_code);
  }

 private:
  [[nodiscard]] bool has_stopped() const { return is_interrupted_ || !failures_.empty() || !input_error_.empty(); }

  [[nodiscard]] std::string report() const {
    std::map<std::int64_t, std::string> by_first_line;
    for (const auto& [message, lines] : failures_)
      by_first_line[*lines.begin()] = fmt::format("{}: {}\n", line_ranges_text(lines), console::printable(message));
    if (!input_error_.empty()) by_first_line[INT64_MAX] = console::printable(input_error_) + "\n";
    return fmt::format("{}Wrote {} record{} to {}{}.", join(map_values(by_first_line), ""), written_,
                       written_ == 1 ? "" : "s", topic_,
                       has_stopped() ? fmt::format(", and stopped after line {}", line_number_) : "");
  }

  Result<std::string> read_chunk(std::uint64_t position) const {
    if (file_ == nullptr) return read_input_chunk();
    std::string chunk(kInputChunkBytes, '\0');
    const auto size = file_->read_at(position, {reinterpret_cast<std::uint8_t*>(chunk.data()), chunk.size()});
    if (!size)
      return fail(Errc::kIo,
                  fmt::format("Cannot read the file: {}. Give a pipe as standard input.", size.error().message));
    chunk.resize(*size);
    return chunk;
  }

  Task<Result<>> read_all(const console::InputOptions& options, bool sends) {
    constexpr std::size_t kTypedInputBytes = 4096;
    DOHLE_CO_ASSIGN(const auto input, console::RecordInput::open(options));
    const auto size = static_cast<std::int64_t>(file_ == nullptr ? 0 : file_->size().value_or(0));
    std::uint64_t position = 0;
    for (bool is_last = false; !is_last && !has_stopped();) {
      DOHLE_CO_ASSIGN(const std::string chunk,
                      co_await runtime::run_on(*thread_, [this, position] { return read_chunk(position); }));
      is_last = chunk.empty();
      position += chunk.size();
      input->add(chunk);
      DOHLE_CO_TRY(co_await take_items(*input, sends));
      // A rejection must not go unnoticed until the next line arrives.
      if (chunk.size() < kTypedInputBytes) co_await producer_.flush();
      if (file_ != nullptr) progress_.show(sends ? "Writing" : "Checking", static_cast<std::int64_t>(position), size);
    }
    co_return Result<>{};
  }

  Task<Result<>> take_items(console::RecordInput& input, bool sends) {
    const auto in_line = [this](const Error& error) {
      return fail(error.code, fmt::format("Line {}: {}", line_number_, error.message));
    };
    while (!has_stopped()) {
      DOHLE_CO_ASSIGN(const auto item, input.next());
      if (!item) break;
      line_number_ = item->line;
      if (item->row == nullptr) {
        if (const Result<> parsed = co_await parse_line(item->text); !parsed) co_return in_line(parsed.error());
      } else {
        if (!std::exchange(has_table_, true)) DOHLE_CO_TRY(co_await begin_table(input.header()));
        DOHLE_CO_TRY(parser_.parse_row(*item->row, record_));
      }
      const auto headers = record_.header_views();
      const auto bytes = [](const auto& field) { return field ? std::optional(as_bytes(*field)) : std::nullopt; };
      const client::ProducerRecord record{
          topic_, record_.partition, record_.timestamp_ms, bytes(record_.key), bytes(record_.value), headers};
      if (const Result<> valid = check(record); !valid) co_return in_line(valid.error());
      ++checked_;
      if (!sends) continue;
      newest_timestamp_ms_ = std::max(newest_timestamp_ms_, record_.timestamp_ms.value_or(-1));
      client::Producer::Callback on_result = [this, line = line_number_,
                                              has_timestamp = record_.timestamp_ms.has_value()](const auto& result) {
        count(line, has_timestamp, result);
      };
      std::optional<Answer<>> taken = producer_.send_now(record, on_result);
      if (!taken) taken = co_await producer_.send(record, std::move(on_result));
      if (!*taken) co_return in_line({Errc::kInvalidRecord, describe(taken->error())});
    }
    co_return Result<>{};
  }

  // A user who may write to no topic is denied a producer id, which Kafka reports as an error of the cluster.
  [[nodiscard]] std::string describe(const client::KafkaError& error) const {
    const bool is_denied = error.code == protocol::ErrorCode::kClusterAuthorizationFailed ||
                           error.code == protocol::ErrorCode::kTopicAuthorizationFailed;
    return is_denied ? fmt::format("no permission; this needs the Write ACL on the topic {}", topic_) : error.message;
  }

  void count(std::int64_t line, bool has_timestamp, const Answer<client::RecordMetadata>& result) {
    if (result) {
      ++written_;
      // For a retried batch, Kafka returns its newest timestamp, so only a later one is the broker's.
      if (has_timestamp && result->timestamp_ms > newest_timestamp_ms_)
        failures_[std::string(kReplacedTimestamp)].insert(line);
    } else {
      failures_[(result.error().is_retriable() ? "possibly not written: " : "") + describe(result.error())].insert(
          line);
    }
  }

  [[nodiscard]] Result<> check(const client::ProducerRecord& record) const {
    if (record.partition && (*record.partition < 0 || *record.partition >= rules_.partitions))
      return fail(Errc::kNotFound,
                  fmt::format("partition: the topic has 0 to {}, not {}", rules_.partitions - 1, *record.partition));
    if (record.key && !record.partition && key_objection_) return fail(*key_objection_);
    if (record_.timestamp_ms && rules_.replaces_timestamps)
      return fail(Errc::kInvalidRecord, std::string(kReplacedTimestamp));
    if (!record.key && rules_.needs_keys)
      return fail(Errc::kInvalidRecord, "key: a compacted topic needs one; see --key-field");
    std::size_t size = record.key.value_or(Bytes()).size() + record.value.value_or(Bytes()).size();
    for (const records::Header& header : record.headers)
      size += header.key.size() + header.value.value_or(Bytes()).size() + 2;
    if (size > rules_.max_record_bytes)
      return fail(Errc::kRecordTooLarge, fmt::format("its {} bytes exceed the topic's max.message.bytes", size));
    if (const Answer<> fits = producer_.check(record); !fits) return fail(Errc::kRecordTooLarge, fits.error().message);
    return {};
  }

  Task<Result<>> begin_table(console::RecordInput::Header header) {
    if (header.has_title || (options_.has("columns") && !options_.has("header-line"))) {
      fmt::print(stderr, "The header is in line {} ({}){}.\n", header.line,
                 console::printable(join(header.names, ", ", std::identity())),
                 header.has_title ? "; the lines above it are skipped" : "");
    }
    Names names;
    if (const auto list = options_.text("columns")) {
      for (const auto name : std::views::split(*list, ',')) names.emplace_back(trimmed(std::string_view(name)));
      while (header.names.size() > names.size() && header.names.back().empty())
        header.names = header.names.first(header.names.size() - 1);
      if (names.size() != header.names.size())
        co_return fail(Errc::kMalformed, fmt::format("Line {}: it has {} columns, but --columns has {}", header.line,
                                                     header.names.size(), names.size()));
      for (std::size_t at = 0; at < names.size(); ++at) {
        if (header.names[at].empty()) names[at].clear();  // rows may end before it
      }
      header.names = names;
    }
    DOHLE_CO_TRY(co_await parser_.begin_table(header));
    co_return co_await apply_options(key_);
  }

  void guess_format(std::string_view line) {
    has_records_ = console::is_record_line(line);
    const Json json = parse_json(line).value_or(Json());
    const auto has = [&json](std::string_view name) { return json.find(name) != nullptr; };
    if (!has("key") || !has("value") || has("value_format")) return;
    fmt::print(stderr, "Warning: Reading each line as {}. Pass --json for records or --values for values.\n",
               *has_records_ ? "a record with a key and a value" : "one value, including its members key and value");
  }

  Task<Result<>> parse_line(std::string_view line) {
    if (!has_records_ && (line == "{" || line == "["))
      co_return fail(
          Errc::kMalformed,
          "indented JSON; pass --format json, put each record on one line as `jq -c` does, or pass --values");
    if (!has_records_) guess_format(line);
    std::optional<std::string_view> key = key_;
    if (separator_) {
      const auto end = line.find(*separator_);
      if (end == std::string_view::npos) co_return fail(Errc::kMalformed, "key: the line has no key separator");
      key = line.substr(0, end);
      line.remove_prefix(end + separator_->size());
    }
    record_ = {};
    if (*has_records_) {
      DOHLE_CO_ASSIGN(record_, co_await parser_.parse_json_line(line));
    } else {
      DOHLE_CO_ASSIGN(record_.value, co_await parser_.encode_text(serde::RecordPart::kValue, line));
    }
    if (has_key_field_) {
      DOHLE_CO_ASSIGN(record_.key, co_await parser_.key_of_value(line));
    }
    co_return co_await apply_options(key);
  }

  Task<Result<>> apply_options(std::optional<std::string_view> key) {
    if (key) {
      DOHLE_CO_ASSIGN(record_.key, co_await parser_.encode_text(serde::RecordPart::kKey, *key));
    }
    for (const std::string& header : headers_)
      record_.headers.emplace_back(header.substr(0, header.find('=')), header.substr(header.find('=') + 1));
    if (!options_.has("keep-partition")) record_.partition = options_.int32("partition");
    if (!options_.has("keep-timestamp")) record_.timestamp_ms.reset();
    co_return Result<>{};
  }

  const ParsedOptions& options_;
  Session session_;
  console::RecordParser& parser_;
  client::Producer& producer_;
  TopicRules rules_;
  std::string topic_ = options_.operands().front();
  std::optional<std::string> key_ = options_.text("key");
  std::optional<std::string> separator_ = options_.text("key-separator");
  bool has_key_field_ = options_.has("key-field");
  Names headers_ = options_.all("header");
  std::optional<Error> key_objection_;
  std::unique_ptr<runtime::IoThread> thread_ = session_.shards.make_io_thread("input");
  ProgressLine progress_{session_.shards.at(0).clock()};
  runtime::FileRef file_;
  std::optional<bool> has_records_;  // as JSON, instead of values; unless an option says so, the first line decides
  bool has_table_ = false;
  console::ParsedRecord record_;
  std::int64_t line_number_ = 0;
  std::int64_t checked_ = 0;
  std::int64_t written_ = 0;
  std::int64_t newest_timestamp_ms_ = -1;                   // of those that were sent
  std::map<std::string, std::set<std::int64_t>> failures_;  // line numbers by message
  std::string input_error_;
  bool is_writing_ = false;  // the check has ended
  bool is_interrupted_ = false;
};

struct ProduceJob {
  const ParsedOptions& options;
  console::InputOptions input;
  runtime::FileRef file;
  client::ProducerConfig config;
  bool names_partitioner = false;
};

Task<Checked<>> produce_input(Session session, registry::RegistryClient* registry, ProduceJob job, StopSignal& signal) {
  signal.handler = [&signal] { std::_Exit(signal.exit_code()); };
  const ParsedOptions& options = job.options;
  const std::string& topic = options.operands().front();
  DOHLE_CO_ASSIGN(auto parser, console::RecordParser::make(registry, {.topic = topic,
                                                                      .subject = options.text("subject", ""),
                                                                      .message = options.text("message", ""),
                                                                      .key_format = options.text("key-format", "auto"),
                                                                      .key_field = options.text("key-field", ""),
                                                                      .time_zone = options.text("time-zone", ""),
                                                                      .has_decimal_comma = options.has("decimal-comma"),
                                                                      .is_raw = options.has("raw")}));
  TopicRules rules;
  DOHLE_CO_ASSIGN(rules.partitions, co_await console::look_up_topic(session.cluster, topic));
  co_await parser.inspect_topic(session.cluster, rules.partitions);
  if (job.file != nullptr || options.count({"dry-run", "keep-timestamp"}) > 0)
    co_await read_topic_settings(session.cluster, topic, rules);
  if (job.config.compression.type != records::CompressionType::kNone) rules.max_record_bytes = SIZE_MAX;
  const Result<client::KeyHash> hash =
      job.names_partitioner || rules.partitions == 1 ? job.config.key_hash : parser.key_hash();
  job.config.key_hash = hash.value_or(job.config.key_hash);
  if (job.file == nullptr && runtime::is_interactive())
    fmt::print(stderr, "Type one record on each line, and end with Ctrl-D.\n");
  client::Producer producer(session.cluster, std::move(job.config));
  InputProducer input(options, session, parser, producer, rules);
  if (!hash) input.reject_keys(hash.error());
  signal.handler = [&] { runtime::spawn(input.interrupt(signal.exit_code())); };
  Checked<> outcome = co_await input.run(job.input, job.file);
  signal.handler = nullptr;
  co_await producer.close();
  co_return outcome;
}

Checked<int> produce_with(const ParsedOptions& options) {
  DOHLE_TRY(validate_topic_name(options.operands().front()));
  DOHLE_TRY(forbid(options, "key-separator", {"key", "json", "keep-partition", "keep-timestamp"}));
  DOHLE_TRY(forbid(options, "key-field", {"key", "key-separator", "json", "keep-partition", "keep-timestamp"}));
  DOHLE_TRY(forbid(options, "raw", {"subject", "message"}));
  DOHLE_TRY(forbid(options, "values", {"json", "keep-partition", "keep-timestamp"}));
  DOHLE_TRY(at_most_one(options, {"partition", "keep-partition"}));
  if (options.text("key-separator") == "") return complain("--key-separator must not be empty.");
  for (const std::string& header : options.all("header")) {
    if (!header.contains('=')) return complain(fmt::format("--header is '{}'; expected NAME=VALUE.", header));
  }
  DOHLE_ASSIGN(PropertyMap settings, cluster_settings(options));
  settings.erase("transactional.id");
  settings.try_emplace("max.request.size", "33554432");  // the topic's limit decides
  DOHLE_ASSIGN(const auto config, client::ProducerConfig::from(settings));
  if (config.acks == 0)
    return complain("With acks=0, rejected records go unnoticed; pass --command-property acks=all.");
  const std::string path = options.operands().size() < 2 || options.operands()[1] == "-" ? "" : options.operands()[1];
  ProduceJob job{.options = options, .config = config};
  job.names_partitioner =
      settings.contains("partitioner") || config.partitioner_round_robin || config.partitioner_ignore_keys;
  DOHLE_ASSIGN(job.input, input_options_of(options, path));
  const auto files = runtime::make_system_files();
  if (!path.empty()) {
    DOHLE_ASSIGN(job.file, with_context(files->open(path, runtime::OpenMode::kRead), "Cannot read " + path));
  }
  std::ios::sync_with_stdio(false);
  StopSignal signal;
  const auto work = [&](Session session, registry::RegistryClient* registry) {
    return produce_input(session, registry, job, signal);
  };
  return run_with_registry(settings, work, &signal);
}

}  // namespace

int run_produce(const Arguments& arguments) { return run_dohle_tool(produce_parser(), arguments, produce_with); }

}  // namespace dohle::app
