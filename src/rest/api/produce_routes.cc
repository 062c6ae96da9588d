// Produce: v2, and the streams and batches of v3.
#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "api/call.h"
#include "api/record_encoding.h"
#include "clients/record_sender.h"
#include "core/json_cursor.h"

namespace dohle::rest {
namespace {

using runtime::Task;

constexpr std::size_t kMaxProduceStreams = 256;
constexpr std::size_t kMaxRecordsPerRound = 1000;  // of a stream

// An estimate: a request's data is copied once when it is converted, and once into the producer.
std::size_t v2_decoded_bytes(std::size_t json_bytes, const V2Produce& request) {
  constexpr std::size_t kRecordBytes = 512;  // its state, its callback and its entry in the response
  std::size_t bytes = 2 * json_bytes;
  for (const RecordInput& record : request.records)
    bytes += kRecordBytes + record.headers.size() * sizeof(RecordHeader);
  return bytes;
}

// The same before parsing, with a third copy in the splitter, and a report for each record that is sent at a time.
std::size_t v3_decoded_bytes(std::size_t json_bytes, std::size_t max_records = kMaxRecordsPerRound) {
  constexpr std::size_t kReportBytes = 2048;
  constexpr std::size_t kSmallRecordBytes = 32;
  return 3 * json_bytes + kReportBytes * std::min(max_records, 1 + json_bytes / kSmallRecordBytes);
}

Task<void> send_and_count(const Call& call, std::vector<OutgoingRecord>& records) {
  co_await send_records(*call.identity, call.topic, records);
  Counters& counters = call.proxy.counters;
  for (const OutgoingRecord& record : records) ++(record.result ? counters.produced_records : counters.failed_records);
}

// A schema is optional in v2 until a record needs it.
FieldEncoding v2_encoding(const EncodingSpec& spec) {
  return {spec.schema_id || !spec.schema.empty() ? &spec : nullptr, {spec.format.value_or(Format::kBinary)}};
}

void append_v2_offset(std::string& out, const Outcome<StoredRecord>& result) {
  if (result) {
    std::array<char, 128> entry{};  // formatting into a string resizes it for each part
    char* end =
        fmt::format_to(entry.data(), FMT_COMPILE(R"({{"partition":{},"offset":{},"error_code":null,"error":null}})"),
                       result->partition, result->offset);
    out.append(entry.data(), end);
    return;
  }
  // A record has only these four codes.
  const int code = result.error().code;
  const bool is_kept = code == kNotAuthenticated || code == kNotAuthorized || code == kRetriable;
  const Json entry = Json::object({{"partition", Json()},
                                   {"offset", Json()},
                                   {"error_code", is_kept ? code : kKafkaError},
                                   {"error", result.error().message}});
  out += Payload(entry).text;
}

// If no record was stored, the response has the status and members of an error as well.
Payload v2_response(const std::vector<OutgoingRecord>& records, const Encoding& key, const Encoding& value,
                    bool has_extra_fields) {
  Payload out(200, R"({"offsets":[)");
  constexpr std::size_t kEntryBytes = 72;
  out.text.reserve(kEntryBytes * (records.size() + 1));
  const ApiError* cause = nullptr;
  bool is_any_stored = false;
  for (const OutgoingRecord& record : records) {
    append_v2_offset(out.text, record.result);
    out.text += &record == &records.back() ? ']' : ',';
    is_any_stored = is_any_stored || record.result;
    if (!record.result && (cause == nullptr || cause->code == kRetriable)) cause = &record.result.error();
  }
  const auto id_of = [](const Encoding& encoding) {
    return encoding.schema_id < 0 ? Json() : Json(encoding.schema_id);
  };
  Json rest = Json::object();
  if (!is_any_stored && cause != nullptr) {
    out.status = cause->status();
    if (has_extra_fields) rest = cause->to_json();
  }
  rest.add("key_schema_id", id_of(key)).add("value_schema_id", id_of(value));
  out.text.append(",").append(rest.dump(), 1);
  return out;
}

Handled produce_v2(Call& call) {
  const std::string* content_type = call.request.find_header("Content-Type");
  const std::optional<Format> named = format_in_header(content_type);
  if (!named && (content_type == nullptr || !content_type->starts_with(kV2MediaType))) {
    co_return reject(415, "The Content-Type must name a format, as in " + media_type_of(Format::kJson));
  }
  const Format format = named.value_or(Format::kBinary);
  DOHLE_CO_ASSIGN(V2Produce request, parse_v2_produce(call.request.body, call.proxy.config.max_field_bytes()));
  request.value.format = format;
  request.key.format = request.key.format.value_or(format);
  DOHLE_CO_TRY(call.check_format(format));
  DOHLE_CO_TRY(call.check_format(*request.key.format));
  // Requests do not wait here: their bodies could take the memory that all of them wait for.
  if (!call.memory.try_resize(v2_decoded_bytes(call.request.body.size(), request))) co_return memory_exhausted();
  std::vector<OutgoingRecord> records(request.records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    OutgoingRecord& record = records[i];
    record.input = std::move(request.records[i]);
    if (!record.input.partition && call.partition >= 0) record.input.partition = call.partition;
  }
  FieldEncoding key = v2_encoding(request.key);
  FieldEncoding value = v2_encoding(request.value);
  if (const Outcome<> encoded = co_await encode_records(call, records, key, value); !encoded) {
    const int code = encoded.error().code;
    if (code != kNotAuthorized && code != kTopicNotFound) co_return std::unexpected(encoded.error());
    // The same response as without a new schema.
    for (OutgoingRecord& record : records) record.result = std::unexpected(encoded.error());
  }
  co_await send_and_count(call, records);
  co_return v2_response(records, key.encoding, value.encoding, call.proxy.config.has_extra_fields);
}

// Confluent's reports have 400 for all of these.
ApiError report_error(ApiError error) {
  if (error.code == kTooLarge || error.code == kInvalidBody || error.code == kConversionFailed) {
    error.code = kBadRequest;
  }
  return error;
}

Json field_report(const Encoding& encoding, Bytes bytes) {
  Json report = Json::object({{"type", ascii_upper(format_name(encoding.format))}, {"size", std::ssize(bytes)}});
  if (encoding.schema == nullptr) return report;
  report.add("subject", encoding.subject).add("schema_id", encoding.schema_id);
  return report.add("schema_version", encoding.schema_version);
}

// Adds the key and value to the record's report.
Task<Outcome<>> prepare_v3_record(const Call& call, std::string_view json, OutgoingRecord& out, Json& report) {
  Proxy& proxy = call.proxy;
  if (json.size() > proxy.config.max_v3_record_bytes) {
    co_return reject(kTooLarge,
                     fmt::format("A record is larger than {} bytes of JSON", proxy.config.max_v3_record_bytes));
  }
  DOHLE_CO_TRY(proxy.access.admit_v3_record(json.size(), proxy.now_ms()));
  const bool is_batch = call.route.path.ends_with(":batch");
  DOHLE_CO_ASSIGN(V3Record parsed, parse_v3_record(json, proxy.config.max_field_bytes(), is_batch));
  out.input = std::move(parsed.record);
  FieldEncoding key{out.input.key.empty() ? nullptr : &parsed.key};
  FieldEncoding value{out.input.value.empty() ? nullptr : &parsed.value};
  DOHLE_CO_TRY(co_await encode_records(call, std::span(&out, 1), key, value));
  if (const auto bytes = out.key()) report.add("key", field_report(key.encoding, *bytes));
  if (const auto bytes = out.value()) report.add("value", field_report(value.encoding, *bytes));
  co_return Outcome<>();
}

// The delivery report of each record.
Task<std::vector<Outcome<Json>>> produce_v3_records(const Call& call, const std::vector<std::string_view>& texts) {
  std::vector<OutgoingRecord> records(texts.size());
  std::vector<Json> fields(texts.size(), Json::object());
  Outcome<> prepared;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    // In an outage of the registry, the other records do not wait for it again.
    const bool is_outage = !prepared && prepared.error().code == kRetriable;
    if (!is_outage) prepared = co_await prepare_v3_record(call, texts[i], records[i], fields[i]);
    if (!prepared) records[i].result = std::unexpected(report_error(prepared.error()));
  }
  co_await send_and_count(call, records);
  std::vector<Outcome<Json>> reports;
  reports.reserve(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    const Outcome<StoredRecord>& stored = records[i].result;
    if (!stored) {
      reports.emplace_back(std::unexpected(stored.error()));
      continue;
    }
    Json& report = fields[i].add("cluster_id", call.parameter("cluster")).add("topic_name", call.topic);
    report.add("partition_id", stored->partition).add("offset", stored->offset);
    reports.emplace_back(std::move(report.add("timestamp", format_timestamp(stored->timestamp_ms))));
  }
  co_return reports;
}

// Produces the complete records in `splitter`, and sends their reports. Fails if the stream must end.
Task<Outcome<>> drain_stream(const Call& call, JsonSplitter& splitter) {
  for (;;) {
    std::vector<std::string_view> texts;
    Outcome<std::string_view> next;
    while (texts.size() < kMaxRecordsPerRound && (next = splitter.next()) && !next->empty()) texts.push_back(*next);
    if (!texts.empty()) {
      std::string lines;
      for (auto answers = co_await produce_v3_records(call, texts); Outcome<Json>& report : answers) {
        lines += Payload(report ? report->add("error_code", 200) : report.error().to_json()).text + "\r\n";
      }
      if (!co_await call.stream.write(kJsonMediaType, std::move(lines))) co_return reject(kBadRequest, "Disconnected");
    }
    if (!next) co_return std::unexpected(next.error());
    if (next->empty()) co_return Outcome<>();
  }
}

// Records that arrive while others are on their way to Kafka wait in the socket, and form the next round.
Task<Outcome<>> run_produce_stream(const Call& call) {
  const std::int64_t end_ms = call.proxy.now_ms() + call.proxy.config.max_stream_duration_ms;
  JsonSplitter splitter(call.proxy.config.max_v3_record_bytes);
  const std::string& body = call.request.body;  // empty if it is chunked
  if (!body.empty() && !call.memory.try_resize(v3_decoded_bytes(body.size()))) co_return memory_exhausted();
  splitter.feed(body);
  for (;;) {
    DOHLE_CO_TRY(co_await drain_stream(call, splitter));
    const std::size_t pending_bytes = splitter.shrink();
    call.memory.resize(pending_bytes);
    const Result<std::string> part = co_await call.stream.read();
    if (!part) co_return reject(kBadRequest, "Invalid stream: " + part.error().message);
    if (part->empty()) break;
    if (call.proxy.is_stopping) co_return reject(kUnavailable, "The proxy is shutting down");
    if (call.proxy.now_ms() >= end_ms) co_return reject(408, "The stream has reached its maximum duration");
    call.memory.resize(pending_bytes + part->size());
    DOHLE_CO_TRY(co_await call.proxy.identities.check_again(call.request));
    DOHLE_CO_TRY(co_await call.wait_for_memory(call.memory, v3_decoded_bytes(call.memory.bytes())));
    splitter.feed(*part);
  }
  if (splitter.is_inside_object()) co_return reject(kBadRequest, "The body ends inside a record");
  co_return Outcome<>();
}

Handled produce_v3_stream(Call& call) {
  const bool is_chunked = call.request.find_header("Transfer-Encoding") != nullptr;
  std::optional<runtime::Gate::Pass> pass;
  if (is_chunked) pass.emplace(call.proxy.produce_streams.enter());
  if (is_chunked && call.proxy.produce_streams.count() > kMaxProduceStreams) {
    co_return reject(kUnavailable, fmt::format("The proxy serves at most {} produce streams", kMaxProduceStreams));
  }
  const Outcome<> ended = co_await run_produce_stream(call);
  if (!call.stream.has_begun() && (ended || ended.error().code != kTooLarge)) {
    co_return std::unexpected(ended ? ApiError(kInvalidPayload, "The request has no record") : ended.error());
  }
  if (!ended) co_await call.stream.write(kJsonMediaType, report_error(ended.error()).to_json().dump() + "\r\n");
  co_return Payload();
}

Handled produce_v3_batch(Call& call) {
  DOHLE_CO_ASSIGN(const auto entries, parse_v3_batch(call.request.body, call.proxy.config.max_batch_entries));
  if (!call.memory.try_resize(v3_decoded_bytes(call.request.body.size(), entries.size()))) co_return memory_exhausted();
  const std::vector<std::string_view> texts = to_vector(entries, &BatchEntry::json);
  Json successes = Json::array();
  Json failures = Json::array();
  auto answers = co_await produce_v3_records(call, texts);
  for (std::size_t i = 0; Outcome<Json>& report : answers) {
    Json entry = report ? std::move(*report) : report.error().to_json();
    entry.add("id", entries[i++].id);
    (report ? successes : failures).add(std::move(entry));
  }
  co_return Json::object({{"successes", std::move(successes)}, {"failures", std::move(failures)}});
}

}  // namespace

RouteTable produce_routes() {
  const std::string common = R"("headers?": [{"name": "string", "value?": "string"}], "timestamp?": "string")";
  const std::string v2_body = R"({"records": [{"key?": "any", "value?": "any", "partition?": "int32", )" + common +
                              R"(}], "key_format?": )" DOHLE_REST_FORMATS R"(, "key_schema?": "string",
      "key_schema_id?": "int32", "value_schema?": "string", "value_schema_id?": "int32"})";
  const std::string v2_offsets = R"({"offsets": [{"partition?": "int32", "offset?": "int64", "error_code?": "int32",
      "error?": "string"}], "key_schema_id?": "int32", "value_schema_id?": "int32"})";
  const std::string field = R"({"type?": "BINARY|JSON|STRING|AVRO|JSONSCHEMA|PROTOBUF", "data?": "any",
      "subject?": "string", "subject_name_strategy?": "TOPIC_NAME|RECORD_NAME|TOPIC_RECORD_NAME",
      "schema?": "string", "schema_id?": "int32", "schema_version?": "int32"})";
  const std::string record = fmt::format(R"("partition_id?": "int32", {0}, "key?": {1}, "value?": {1})", common, field);
  const std::string report = fmt::format(
      R"("cluster_id?": "string", "topic_name?": "string", "partition_id?": "int32",
      "offset?": "int64", "timestamp?": "string", "key?": {0}, "value?": {0})",
      R"({"type": "string", "size": "int32", "subject?": "string", "schema_id?": "int32", "schema_version?": "int32"})");
  return {
      {"POST", "/topics/{topic_name}", "api.v2.produce-to-topic.", "Produce records to a topic", produce_v2, 200,
       v2_offsets, v2_body, "", BodyUse::kUnparsed},
      {"POST", "/topics/{topic_name}/partitions/{partition}", "api.v2.produce-to-partition.",
       "Produce records to a partition", produce_v2, 200, v2_offsets, v2_body, "", BodyUse::kUnparsed},
      {"POST", "/v3/clusters/{cluster}/topics/{topic}/records", "api.v3.produce.produce-to-topic",
       "Produce one record, or a stream of concatenated records, each with a report", produce_v3_stream, 200,
       R"({"error_code": "int32", "message?": "string", )" + report + "}", "{" + record + "}", "", BodyUse::kUnparsed},
      {"POST", "/v3/clusters/{cluster}/topics/{topic}/records:batch", "api.v3.batch-produce.produce-to-topic",
       "Produce a batch of records", produce_v3_batch, 207,
       R"({"failures": [{"id": "string", "error_code": "int32", "message": "string"}], "successes": [{"id": "string", )" +
           report + "}]}",
       R"({"entries": [{"id": "string", )" + record + "}]}", "", BodyUse::kUnparsed}};
}

}  // namespace dohle::rest
