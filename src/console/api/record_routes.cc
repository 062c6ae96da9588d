// Records: browse, search and tail; produce and resend.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <client/producer.h>
#include <fmt/format.h>
#include <formats/record_id.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "records/partition_fetch.h"
#include "records/record_scan.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::IsolationLevel;
using runtime::Task;
using FieldBytes = std::optional<std::vector<std::uint8_t>>;
using Errors = std::map<std::int32_t, client::KafkaError>;

constexpr std::int64_t kMaxPageRecords = 1'000;
constexpr std::int64_t kDefaultFieldBytes = 16 << 10;
constexpr std::int64_t kMaxFieldBytes = 16 << 20;

Task<std::map<std::int32_t, std::int64_t>> offsets_at(Call& call, const ScanRequest& scan,
                                                      const std::vector<std::int32_t>& partitions,
                                                      std::int64_t timestamp, Errors& errors) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const std::int32_t index : partitions) {
    if (!errors.contains(index)) wanted[{scan.topic, index}] = timestamp;
  }
  std::map<std::int32_t, std::int64_t> offsets;
  if (wanted.empty()) co_return offsets;
  for (const auto& [partition, listed] : co_await call.admin().list_offsets(std::move(wanted), scan.isolation)) {
    if (!listed) errors.emplace(partition.partition, listed.error());
    if (listed && listed->offset >= 0) offsets[partition.partition] = listed->offset;
  }
  co_return offsets;
}

// The ranges of the requested partitions that are not in `scan.cursor`.
// `from` is "newest", "oldest", "offset", "time" or "tail".
Task<Answer<Cursor>> first_cursor(Call& call, const ScanRequest& scan, std::int32_t count, Errors& errors) {
  const std::string from = call.body.text_of("from", "newest");
  if (from != "newest" && from != "oldest" && from != "offset" && from != "time" && from != "tail") {
    co_return bad_request("from must be newest, oldest, offset, time or tail.");
  }
  const auto zero_unless = [&from](std::string_view mode) {
    return from == mode ? std::nullopt : std::optional<std::int64_t>(0);
  };
  DOHLE_CO_ASSIGN(const auto offset, read_integer(call.body, "offset", 0, INT64_MAX, zero_unless("offset")));
  DOHLE_CO_ASSIGN(const auto time, read_integer(call.body, "time", 0, INT64_MAX, zero_unless("time")));
  DOHLE_CO_ASSIGN(auto partitions, read_ids(call.body, "partitions"));
  for (std::int32_t index = 0; !has(call.body, "partitions") && index < count; ++index) partitions.push_back(index);
  std::erase_if(partitions, [&scan](std::int32_t index) { return scan.cursor.contains(index); });
  // Asking for a partition without a leader would wait for the time-out.
  const client::ClusterMetadata& metadata = call.monitor.cluster().metadata();
  for (const std::int32_t index : partitions) {
    const client::PartitionInfo* info = metadata.partition(scan.topic, index);
    if (info == nullptr) co_return bad_request(fmt::format("The topic has no partition {}.", index));
    if (metadata.leader_of(*info) < 0)
      errors.emplace(index, client::failure(protocol::ErrorCode::kLeaderNotAvailable).error());
  }
  const auto starts =
      co_await offsets_at(call, scan, partitions, from == "time" ? time : client::kEarliestTimestamp, errors);
  const auto ends = co_await offsets_at(call, scan, partitions, client::kLatestTimestamp, errors);
  Cursor cursor;
  for (const auto& [index, end] : ends) {
    const auto start = starts.find(index);
    if (start == starts.end()) continue;
    const OffsetRange range = from == "tail" ? OffsetRange{end, OffsetRange::kNoEnd}
                                             : OffsetRange{std::max(start->second, from == "offset" ? offset : 0), end};
    if (!range.empty()) cursor[index] = range;
  }
  co_return cursor;
}

Answer<RecordView> read_view(Call& call) {
  DOHLE_ASSIGN(const auto field_bytes, read_integer(call.body, "maxFieldBytes", 1, kMaxFieldBytes, kDefaultFieldBytes));
  DOHLE_ASSIGN(const auto parts, read_names(call.body, "searchIn"));
  for (const std::string& part : parts) {
    if (part != "key" && part != "value" && part != "headers")
      return bad_request("searchIn may hold key, value and headers.");
  }
  const auto key_format = parse_field_format(call.body.text_of("keyFormat", "auto"));
  const auto value_format = parse_field_format(call.body.text_of("valueFormat", "auto"));
  if (!key_format || !value_format)
    return bad_request("keyFormat and valueFormat must be auto, text, hex, integer or float.");
  const auto is_searched = [&](std::string_view part) { return parts.empty() || std::ranges::count(parts, part) > 0; };
  const Search search{call.body.text_of("search"),
                      flag(call.body, "regex"),
                      flag(call.body, "matchCase"),
                      is_searched("key"),
                      is_searched("value"),
                      is_searched("headers"),
                      *key_format,
                      *value_format};
  return RecordView::make(search, call.monitor.registry(), static_cast<std::size_t>(field_bytes));
}

// Null for a tail.
Json remaining_offsets(const Cursor& cursor) {
  std::int64_t remaining = 0;
  for (const auto& [partition, range] : cursor) {
    if (range.to == OffsetRange::kNoEnd) return {};
    remaining = saturating_sum(remaining, range.to - range.from);
  }
  return exact(remaining);
}

// A tail of all partitions reads those that were added since its last step from their beginning.
Answer<Cursor> resumed_cursor(const Call& call, const Uuid& topic_id, std::int32_t count) {
  const std::string from = call.body.text_of("from", "newest");
  auto saved = parse_cursor(call.body.text_of("cursor"));
  const auto is_open = [](const auto& entry) { return entry.second.to == OffsetRange::kNoEnd; };
  if (saved && saved->topic_id != topic_id)
    return bad_request("The topic has been deleted and re-created. Start the search again.");
  if (!saved || std::ssize(saved->unread) > count || (from == "newest" && std::ranges::any_of(saved->unread, is_open)))
    return bad_request("cursor is not one that this search returned.");
  if (from == "tail" && !has(call.body, "partitions")) {
    for (std::int32_t index = saved->partitions; index < count; ++index)
      saved->unread[index] = {0, OffsetRange::kNoEnd};
  }
  return std::move(saved->unread);
}

Reply search_records(Call& call) {
  DOHLE_CO_ASSIGN(RecordView view, read_view(call));
  DOHLE_CO_ASSIGN(const auto limit, read_integer(call.body, "limit", 1, kMaxPageRecords, 50));
  ScanRequest scan{
      .topic = call.parameter("topic"),
      .is_newest_first = call.body.text_of("from", "newest") == "newest",
      .limit = static_cast<std::size_t>(limit),
      .isolation = flag(call.body, "uncommitted") ? IsolationLevel::kReadUncommitted : IsolationLevel::kReadCommitted};
  DOHLE_CO_ASSIGN(const std::int32_t count, co_await count_partitions(call, scan.topic));
  const Uuid topic_id = call.monitor.cluster().metadata().topic(scan.topic)->id;
  if (has(call.body, "cursor")) {
    DOHLE_CO_ASSIGN(scan.cursor, resumed_cursor(call, topic_id, count));
  }
  Errors errors;
  // Each step of a tail retries the partitions whose end it could not find.
  if (!has(call.body, "cursor") || call.body.text_of("from") == "tail") {
    DOHLE_CO_ASSIGN(Cursor added, co_await first_cursor(call, scan, count, errors));
    scan.cursor.merge(added);
  }
  const Json before = remaining_offsets(scan.cursor);
  ScanResult result = co_await scan_records(call.monitor.cluster(), view, std::move(scan));
  errors.merge(result.errors);
  Json failures = Json::array();
  for (const auto& [partition, error] : errors) {
    if (error.code == protocol::ErrorCode::kTopicAuthorizationFailed) co_return std::unexpected(error);
    failures.add(object({{"partition", partition}, {"message", error.message}}));
  }
  Rows records;
  for (const Match& match : result.matches) records.add_text(match.json);
  co_return Body(records.finish(
      "records",
      object({{"cursor", result.cursor.empty() ? Json() : Json(to_text(SavedCursor{topic_id, count, result.cursor}))},
              {"offsetsBefore", before},
              {"offsetsAfter", remaining_offsets(result.cursor)},
              {"scannedRecords", result.scanned_records},
              {"scannedBytes", result.scanned_bytes},
              {"errors", std::move(failures)},
              {"registryError", view.registry_error().empty() ? Json() : Json(view.registry_error())}})));
}

Answer<FieldBytes> bytes_of_hex(std::string hex) {
  std::erase_if(hex, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  std::vector<std::uint8_t> bytes(hex.size() / 2);
  bool is_valid = hex.size() % 2 == 0;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const char* const digits = hex.data() + (2 * at);
    is_valid &= std::from_chars(digits, digits + 2, bytes[at], 16).ptr == digits + 2;
  }
  if (!is_valid) return bad_request("Hex needs two digits, 0 to f, for each byte.");
  return bytes;
}

// Null, or {"format": "text" | "json" | "hex" | "schema", "text": ..., "subject" or "schemaId": ...}.
Task<Answer<FieldBytes>> encode_field(Call& call, const Json* field) {
  if (field == nullptr || field->is_null()) co_return FieldBytes();
  if (!has(*field, "text") || !field->find("text")->is_string())
    co_return bad_request("A key, value or header needs a text.");
  const std::string format = field->text_of("format", "text");
  const std::string text = field->text_of("text");
  if (format == "hex") co_return bytes_of_hex(text);
  if (format != "text" && format != "json" && format != "schema")
    co_return bad_request("format must be text, json, hex or schema.");
  const auto json = format == "text" ? Json() : parse_json(text);
  if (!json) co_return bad_request("The text is not valid JSON: " + json.error().message);
  if (format != "schema") co_return FieldBytes(std::in_place, text.begin(), text.end());
  registry::RegistryClient* registry = call.monitor.registry();
  if (registry == nullptr) co_return bad_request("The cluster has no schema.registry.url.");
  const std::string subject = field->text_of("subject");
  DOHLE_CO_ASSIGN(const auto id, read_integer(*field, "schemaId", 1, INT32_MAX, 0));
  const auto schema =
      co_await (id > 0 ? registry->schema(static_cast<std::int32_t>(id), subject) : registry->latest(subject));
  if (!schema) co_return bad_request("Failed to get the schema: " + schema.error().message);
  const auto encoded = schema->parsed->encode(*json);
  if (!encoded) {
    // The cause names the fields of a schema that the user was free to choose.
    const bool may_read_schemas = (co_await check_service_rights(call, Effect::kReads)).has_value();
    co_return bad_request("The value does not match its schema" +
                          (may_read_schemas ? ": " + encoded.error().message : "."));
  }
  std::vector<std::uint8_t> bytes = registry::id_prefix(schema->id);
  bytes.insert(bytes.end(), encoded->begin(), encoded->end());
  co_return FieldBytes(std::move(bytes));
}

Reply send_record(Call& call, client::ProducerRecord record) {
  DOHLE_CO_ASSIGN(const std::int32_t count, co_await count_partitions(call, std::string(record.topic)));
  DOHLE_CO_ASSIGN(const auto partition, read_integer(call.body, "partition", 0, count - 1, -1));
  if (partition >= 0) record.partition = static_cast<std::int32_t>(partition);
  client::ProducerConfig config;
  config.linger_ms = 0;
  config.max_request_size = kMaxFieldBytes;
  config.max_block_ms = config.delivery_timeout_ms = call.monitor.cluster().config().default_api_timeout_ms;
  client::Producer producer(call.monitor.cluster(), std::move(config));
  const auto sent = co_await producer.send_and_wait(record);
  co_await producer.close(0);
  if (!sent) co_return std::unexpected(sent.error());
  const Json position =
      object({{"topic", record.topic}, {"partition", sent->partition.partition}, {"offset", exact(sent->offset)}});
  call.details = position.dump();
  co_return Body(position.dump(), 201);
}

Reply produce_record(Call& call) {
  if (call.body.find("value") == nullptr) co_return bad_request("value is required; null writes a tombstone.");
  DOHLE_CO_ASSIGN(const FieldBytes key, co_await encode_field(call, call.body.find("key")));
  DOHLE_CO_ASSIGN(const FieldBytes value, co_await encode_field(call, call.body.find("value")));
  DOHLE_CO_ASSIGN(const auto given, read_array(call.body, "headers"));
  std::vector<std::pair<std::string, FieldBytes>> owned;
  for (const Json& header : given) {
    DOHLE_CO_ASSIGN(FieldBytes bytes, co_await encode_field(call, header.find("value")));
    owned.emplace_back(header.text_of("key"), std::move(bytes));
  }
  const auto view = [](const FieldBytes& bytes) { return bytes ? std::optional(Bytes(*bytes)) : std::nullopt; };
  std::vector<records::Header> headers;
  headers.reserve(owned.size());
  for (const auto& [name, bytes] : owned) headers.push_back({name, view(bytes)});
  co_return co_await send_record(
      call, {.topic = call.parameter("topic"), .key = view(key), .value = view(value), .headers = headers});
}

// The bytes never pass through the browser, so they arrive unchanged.
Reply resend_record(Call& call) {
  const TopicPartition source{call.parameter("topic"),
                              parse_number<std::int32_t>(call.parameter("partition")).value_or(-1)};
  const std::int64_t offset = parse_number<std::int64_t>(call.parameter("offset")).value_or(-1);
  const std::string target = call.body.text_of("topic", source.topic);
  const auto missing = client::failure(protocol::ErrorCode::kResourceNotFound, "There is no record at that offset.");
  DOHLE_CO_TRY(co_await count_partitions(call, source.topic));
  client::Cluster& cluster = call.monitor.cluster();
  const client::PartitionInfo* info = cluster.metadata().partition(source.topic, source.partition);
  if (info == nullptr || offset < 0) co_return missing;
  if (info->leader < 0) co_return client::failure(protocol::ErrorCode::kLeaderNotAvailable);
  DOHLE_CO_ASSIGN(auto fetched, co_await fetch_partitions(cluster, info->leader, {{source, offset}},
                                                          {1, IsolationLevel::kReadUncommitted}));
  if (fetched.empty()) co_return missing;
  DOHLE_CO_ASSIGN(const FetchedPartition partition, std::move(fetched.begin()->second));
  client::ConsumerRecords records;
  DOHLE_CO_TRY(partition.records->take(1, records));
  if (records.empty() || records[0].offset != offset) co_return missing;
  co_return co_await send_record(
      call, {.topic = target, .key = records[0].key, .value = records[0].value, .headers = records[0].headers});
}

}  // namespace

void add_record_routes(Api& api) {
  constexpr std::string_view kField = R"({"format":"","text":"","subject":"","schemaId":0})";
  api.add("POST", "/topics/{topic}/records/search", Effect::kReads, search_records,
          R"({"from":"","offset":0,"time":0,"partitions":[0],"search":"","regex":true,"matchCase":true,"searchIn":[""],
              "uncommitted":true,"keyFormat":"","valueFormat":"","limit":0,"maxFieldBytes":0,"cursor":""})");
  api.add("POST", "/topics/{topic}/records", Effect::kChanges, produce_record,
          fmt::format(R"({{"partition":0,"key":{0},"value":{0},"headers":[{{"key":"","value":{0}}}]}})", kField));
  api.add("POST", "/topics/{topic}/records/{partition}/{offset}/resend", Effect::kChanges, resend_record,
          R"({"topic":"","partition":0})");
}

}  // namespace dohle::console
