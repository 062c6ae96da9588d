// Records: browse, search and tail; produce, edit and resend.
#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <client/producer.h>
#include <console/secrets.h>
#include <fmt/format.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "api/service_topics.h"
#include "records/field_encoding.h"
#include "records/masks.h"
#include "records/partition_fetch.h"
#include "records/record_scan.h"
#include "records/schema_values.h"
#include "records/topic_sample.h"
#include "tables/csv_writer.h"
#include "tables/export_step.h"

namespace dohle::console {
namespace {

using client::Answer;
using client::IsolationLevel;
using runtime::Task;
using ListedOffsets = std::map<std::int32_t, client::ListedOffset>;
using Errors = std::map<std::int32_t, client::KafkaError>;

constexpr std::int64_t kMaxPageRecords = 1'000;
constexpr std::int64_t kMaxExportStepRecords = 20'000;
constexpr std::int64_t kDefaultFieldBytes = 16 << 10;
constexpr std::int64_t kMaxFieldBytes = 16 << 20;

// What the first step of a search learns about the partitions.
struct Survey {
  Errors errors;
  Cursor uncommitted;    // the offsets that open transactions hold back
  ListedOffsets newest;  // the record with the highest timestamp
};

Task<ListedOffsets> offsets_at(Call& call, const std::string& topic, const std::vector<std::int32_t>& partitions,
                               std::int64_t timestamp, IsolationLevel isolation, Errors& errors) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const std::int32_t index : partitions) {
    if (!errors.contains(index)) wanted[{topic, index}] = timestamp;
  }
  ListedOffsets offsets;
  if (wanted.empty()) co_return offsets;
  for (const auto answers = co_await call.admin().list_offsets(std::move(wanted), isolation);
       const auto& [partition, listed] : answers) {
    if (!listed) errors.emplace(partition.partition, listed.error());
    if (listed && listed->offset >= 0) offsets[partition.partition] = *listed;
  }
  co_return offsets;
}

// Gives the merge the timestamps at which a backward search begins.
Task<void> find_newest(Call& call, const ScanRequest& scan, Cursor& cursor, Survey& survey) {
  Errors ignored = survey.errors;  // the lookup only saves reading
  survey.newest = co_await offsets_at(call, scan.topic, map_keys(cursor), client::kMaxTimestamp,
                                      IsolationLevel::kReadUncommitted, ignored);
  for (const auto& [index, newest] : survey.newest) cursor.at(index).next_timestamp_ms = newest.timestamp;
}

// The ranges of the requested partitions that are not in `scan.cursor`.
// `from` is "newest", "oldest", "offset", "time" or "tail".
Task<Answer<Cursor>> first_cursor(Call& call, const ScanRequest& scan, std::int32_t count, Survey& survey) {
  Errors& errors = survey.errors;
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
  const auto starts = co_await offsets_at(call, scan.topic, partitions,
                                          from == "time" ? time : client::kEarliestTimestamp, scan.isolation, errors);
  // The high watermarks come first, so that records written in between are not taken for uncommitted ones.
  const auto written = co_await offsets_at(call, scan.topic, partitions, client::kLatestTimestamp,
                                           IsolationLevel::kReadUncommitted, errors);
  ListedOffsets ends = written;
  if (scan.isolation == IsolationLevel::kReadCommitted)
    ends = co_await offsets_at(call, scan.topic, partitions, client::kLatestTimestamp, scan.isolation, errors);
  Cursor cursor;
  for (const auto& [index, end] : ends) {
    if (const auto high = written.find(index); high != written.end() && high->second.offset > end.offset)
      survey.uncommitted[index] = {end.offset, high->second.offset};
    const auto start = starts.find(index);
    if (start == starts.end()) continue;
    OffsetRange range{std::max(start->second.offset, from == "offset" ? offset : 0), end.offset};
    if (from == "time") range.next_timestamp_ms = start->second.timestamp;
    if (from == "tail") range = {end.offset, OffsetRange::kNoEnd};
    if (!range.empty()) cursor[index] = range;
  }
  if (scan.is_newest_first && !has(call.body, "endTime")) co_await find_newest(call, scan, cursor, survey);
  co_return cursor;
}

// For masks_of_topic(). They are read for each request, because a new connector writes dead letters at once.
Task<std::optional<Json>> connector_settings(Monitor& monitor) {
  if (monitor.config().masks.empty() || monitor.config().connect.urls.empty()) co_return Json::object();
  const std::chrono::milliseconds timeout(scaled_timeout_ms(monitor.cluster().config(), 3'000));
  const auto response = co_await monitor.connect_api().send({.target = "/connectors?expand=info", .timeout = timeout});
  if (!response || response->status != 200) co_return std::nullopt;
  auto connectors = parse_json(response->body);
  if (!connectors || !connectors->is_object()) co_return std::nullopt;
  co_return std::move(*connectors);
}

RecordView view_of_topic(Call& call, const std::string& topic, const std::optional<Json>& connectors,
                         Search search = {}) {
  const std::vector<MaskConfig>& masks = call.monitor.config().masks;
  // Connect's status topic has the errors of all connectors.
  const auto with_hidden_traces = +[](const Json& value) { return with_hidden_errors(with_hidden_secrets(value)); };
  return {std::move(search),
          {masks_of_topic(masks, topic, connectors, call.monitor.mask_usage()),
           masks.empty() ? with_hidden_secrets : with_hidden_traces},
          {call.monitor.registry(), topic}};
}

Answer<std::vector<NamedPath>> read_columns(const Json& body) {
  // The page adds the timestamp, partition, offset and key to the columns of an export.
  const std::size_t max_columns = has(body, "format") ? 24 : 20;
  DOHLE_ASSIGN(const auto texts, read_array(body, "columns"));
  if (texts.size() > max_columns) return bad_request("A search has at most 20 columns.");
  std::vector<NamedPath> columns;
  for (const Json& text : texts) {
    auto path = parse_field_path(text.as_string(), PathUse::kRead);
    if (!path) return bad_request(fmt::format("The column {} is not valid: {}", text.dump(), path.error().message));
    columns.push_back({text.as_string(), std::move(*path)});
  }
  return columns;
}

Answer<Search> read_search(const Json& body) {
  DOHLE_ASSIGN(const auto field_bytes, read_integer(body, "maxFieldBytes", 1, kMaxFieldBytes, kDefaultFieldBytes));
  DOHLE_ASSIGN(const auto end_time, read_integer(body, "endTime", 0, INT64_MAX, -1));
  DOHLE_ASSIGN(const auto time, read_integer(body, "time", 0, INT64_MAX, 0));
  DOHLE_ASSIGN(const auto parts, read_names(body, "searchIn"));
  for (const std::string& part : parts) {
    if (part != "key" && part != "value" && part != "headers")
      return bad_request("searchIn may hold key, value and headers.");
  }
  const auto key_format = parse_field_format(body.text_of("keyFormat", "auto"));
  const auto value_format = parse_field_format(body.text_of("valueFormat", "auto"));
  if (!key_format || !value_format)
    return bad_request("keyFormat and valueFormat must be auto, text, hex, integer or float.");
  const auto text = TextSearch::make(body.text_of("search"), flag(body, "regex"), flag(body, "matchCase"));
  if (!text) return bad_request("The search is not a valid regular expression: " + text.error().message);
  const auto filter = FieldFilter::parse(body.text_of("filter"));
  if (!filter) return bad_request("The filter is not valid " + valid_utf8(filter.error().message));
  const auto is_searched = [&](std::string_view part) { return parts.empty() || std::ranges::count(parts, part) > 0; };
  Search search{.text = *text,
                .in_key = is_searched("key"),
                .in_value = is_searched("value"),
                .in_headers = is_searched("headers"),
                .filter = *filter,
                .start_time_ms = body.text_of("from") == "time" ? std::optional(time) : std::nullopt,
                .end_time_ms = end_time < 0 ? std::nullopt : std::optional(end_time),
                .key_format = *key_format,
                .value_format = *value_format,
                .max_field_bytes = static_cast<std::size_t>(field_bytes),
                .is_plain = flag(body, "plain")};
  DOHLE_ASSIGN(const auto columns, read_columns(body));
  search.columns = to_vector(columns, &NamedPath::path);
  return search;
}

// For a search from the newest record: the partitions with an unread record that belongs on this page, but is followed
// by older ones.
Task<Json> unordered_partitions(Call& call, const Survey& survey, const ScanResult& result) {
  // The records of several producers are always slightly out of order.
  constexpr std::int64_t kToleranceMs = 1'000;
  Json partitions = Json::array();
  if (result.matches.empty()) co_return partitions;
  const std::int64_t oldest_ms = std::ranges::min_element(result.matches, {}, &Match::timestamp_ms)->timestamp_ms;
  const std::vector<std::int32_t> unread = map_keys(result.cursor);
  Errors failed = survey.errors;
  const ListedOffsets newer = co_await offsets_at(call, call.parameter("topic"), unread,
                                                  saturating_sum(std::max<std::int64_t>(oldest_ms, 0), kToleranceMs),
                                                  IsolationLevel::kReadUncommitted, failed);
  for (const auto& [index, range] : result.cursor) {
    for (const ListedOffsets* listed : {&newer, &survey.newest}) {
      const auto found = listed->find(index);
      if (found == listed->end() || found->second.offset >= range.to || found->second.timestamp <= oldest_ms) continue;
      partitions.add(index);
      break;
    }
  }
  co_return partitions;
}

Json open_transactions(const Cursor& uncommitted) {
  Json rows = Json::array();
  for (const auto& [index, range] : uncommitted)
    rows.add(object({{"partition", index}, {"offset", exact(range.from)}, {"offsets", exact(range.to - range.from)}}));
  return rows;
}

// For the audit log; null if there is no match.
Json shown_records(const std::vector<Match>& matches) {
  std::map<std::int32_t, std::vector<std::int64_t>> offsets;
  for (const Match& match : matches) offsets[match.partition].push_back(match.offset);
  Json rows = Json::array();
  for (const auto& [partition, shown] : offsets) {
    const auto [first, last] = std::ranges::minmax(shown);
    rows.add(object({{"partition", partition}, {"first", first}, {"last", last}, {"records", std::ssize(shown)}}));
  }
  return matches.empty() ? Json() : object({{"partitions", std::move(rows)}});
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

// Null for a search that returns records.
Answer<std::unique_ptr<ExportStep>> read_export(const Json& body, const RecordView& view) {
  if (!has(body, "format")) return nullptr;
  if (body.text_of("format") == "jsonl") return std::make_unique<ExportStep>(view);
  if (body.text_of("format") != "csv") return bad_request("format must be jsonl or csv.");
  DOHLE_ASSIGN(const auto columns, read_columns(body));
  if (columns.empty()) return bad_request("The format csv needs columns, such as key and value.*");
  return std::make_unique<ExportStep>(view, columns, body.member("members").items());
}

// What a step has read, and why records may be missing.
Answer<Json> step_summary(Survey& survey, ScanResult& result, const std::map<std::string, bool>& filter_fields) {
  survey.errors.merge(result.errors);
  survey.uncommitted.merge(result.uncommitted);
  Json failures = Json::array();
  for (const auto& [partition, error] : survey.errors) {
    if (error.code == protocol::ErrorCode::kTopicAuthorizationFailed) return std::unexpected(error);
    failures.add(object({{"partition", partition}, {"message", error.message}}));
  }
  Json fields = Json::array();
  for (const auto& [name, is_found] : filter_fields) fields.add(object({{"name", name}, {"found", is_found}}));
  return object({{"offsetsAfter", remaining_offsets(result.cursor)},
                 {"scannedRecords", result.scanned_records},
                 {"scannedBytes", result.scanned_bytes},
                 {"errors", std::move(failures)},
                 {"openTransactions", open_transactions(survey.uncommitted)},
                 {"hasSkippedDeleted", result.has_skipped_deleted},
                 {"filterFields", std::move(fields)},
                 {"filterError", result.filter_error.empty() ? Json() : Json(valid_utf8(result.filter_error))}});
}

Reply search_records(Call& call) {
  DOHLE_CO_ASSIGN(Search search, read_search(call.body));
  std::map<std::string, bool> filter_fields;
  search.found_paths = &filter_fields;
  const std::optional<Json> connectors = co_await connector_settings(call.monitor);
  RecordView view = view_of_topic(call, call.parameter("topic"), connectors, std::move(search));
  DOHLE_CO_ASSIGN(const std::unique_ptr<ExportStep> file, read_export(call.body, view));
  DOHLE_CO_ASSIGN(const auto limit,
                  read_integer(call.body, "limit", 1, file ? kMaxExportStepRecords : kMaxPageRecords, 50));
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
  Survey survey;
  // Each step of a tail retries the partitions whose end it could not find.
  if (!has(call.body, "cursor") || call.body.text_of("from") == "tail") {
    DOHLE_CO_ASSIGN(Cursor added, co_await first_cursor(call, scan, count, survey));
    scan.cursor.merge(added);
  }
  const Json before = remaining_offsets(scan.cursor);
  const bool is_newest_first = scan.is_newest_first;
  if (file) scan.describe = [&file](const auto& record) { return Json(file->line_of(record)).dump(); };
  ScanResult result = co_await scan_records(call.monitor.cluster(), view, std::move(scan));
  DOHLE_CO_ASSIGN(Json page, step_summary(survey, result, filter_fields));
  const Result<Json> layout = file ? file->finish() : Json();
  if (!layout) co_return error_body(400, "NOT_A_TABLE", layout.error().message);
  Json unordered = Json::array();
  if (is_newest_first && !file) unordered = co_await unordered_partitions(call, survey, result);
  const std::string& registry_error = view.schemas().registry_error();
  page.add("cursor", result.cursor.empty() ? Json() : Json(to_text(SavedCursor{topic_id, count, result.cursor})));
  page.add("offsetsBefore", before).add("unorderedPartitions", std::move(unordered));
  page.add("registryError", registry_error.empty() ? Json() : Json(registry_error));
  page.add("hasAllMasks", !connectors).add("file", *layout).add(file ? "records" : "lines", Json::array());
  call.result = shown_records(result.matches);
  Rows matches;
  for (const Match& match : result.matches) matches.add_text(match.json);
  co_return Body(matches.finish(file ? "lines" : "records", page));
}

// For the lists of the page, which have no CSV writer of their own.
Reply write_csv(Call& call) {
  std::string text;
  for (const Json& cells : call.body.member("rows").items()) {
    CsvRowWriter row(text);
    for (const Json& cell : cells.items()) row.add_json(cell.dump());
    row.finish();
  }
  co_return Body(object({{"text", text}}));
}

// By "schemaId", or the latest version of "subject".
Task<Answer<registry::RegisteredSchema>> requested_schema(Call& call, const Json& field) {
  registry::RegistryClient* registry = call.monitor.registry();
  if (registry == nullptr) co_return bad_request("The cluster has no schema.registry.url.");
  const std::string subject = field.text_of("subject");
  DOHLE_CO_ASSIGN(const auto id, read_integer(field, "schemaId", 1, INT32_MAX, 0));
  DOHLE_CO_TRY(co_await check_schema_rights(call, id, subject));
  const auto schema =
      co_await (id > 0 ? registry->schema(static_cast<std::int32_t>(id), subject) : registry->latest(subject));
  if (!schema) co_return bad_request("Failed to get the schema: " + schema.error().message);
  co_return *schema;
}

Reply record_template(Call& call) {
  DOHLE_CO_TRY(co_await check_service_rights(call, Effect::kReads));
  DOHLE_CO_ASSIGN(const auto schema, co_await requested_schema(call, call.body));
  const auto example = make_template(*schema.parsed, call.body.text_of("message"));
  if (!example) co_return bad_request("There is no template: " + example.error().message);
  co_return Body(object({{"schemaId", schema.id},
                         {"schemaType", schema.parsed->type()},
                         {"messages", Json::array_of(example->messages)},
                         {"message", example->message.empty() ? Json() : Json(example->message)},
                         {"text", example->text}}));
}

// A record to send: the parts in the request's body, and for the others those of the record that is resent.
class RecordDraft {
 public:
  // `source` is null for a new record, and otherwise outlives the draft.
  RecordDraft(Call& call, SchemaSource& schemas, const client::ConsumerRecord* source)
      : call_(call), schemas_(schemas), source_(source) {
    if (source != nullptr) record_ = *source;
  }

  Task<Answer<client::ConsumerRecord>> build() {
    if (has(call_.body, "headers")) {
      for (const Json& header : call_.body.find("headers")->items()) DOHLE_CO_TRY(co_await add_header(header));
      record_.headers = headers_;
    }
    if (const Json* key = call_.body.find("key")) {
      DOHLE_CO_ASSIGN(record_.key, co_await encode(*key, RecordPart::kKey));
    }
    if (const Json* value = call_.body.find("value")) {
      DOHLE_CO_ASSIGN(record_.value, co_await encode(*value, RecordPart::kValue));
    }
    co_return record_;
  }

  // Whether a part from the request contains the text of a mask.
  [[nodiscard]] bool has_mask_text() const { return has_mask_text_; }

 private:
  Task<Answer<>> add_header(const Json& given) {
    records::Header header;
    if (source_ != nullptr && has(given, "source")) {
      DOHLE_CO_ASSIGN(const auto index, read_integer(given, "source", 0, std::ssize(source_->headers) - 1));
      header = source_->headers[static_cast<std::size_t>(index)];
    }
    if (has(given, "key")) header.key = given.find("key")->as_string();
    if (const Json* value = given.find("value")) {
      DOHLE_CO_ASSIGN(header.value, co_await encode(*value, std::nullopt));
    }
    headers_.push_back(header);
    co_return Answer<>{};
  }

  // The schema is the one that a header names, or the field, or else the edited record.
  Task<Answer<SchemaTarget>> target_of(const Json& field, std::optional<RecordPart> part) {
    SchemaTarget target{.header = part ? serde::find_schema_tag(*part, {}, record_.headers) : std::nullopt};
    std::optional<Bytes> before;
    if (source_ != nullptr && part) before = *part == RecordPart::kKey ? source_->key : source_->value;
    const auto old_tag = before ? serde::find_schema_tag(*part, *before, source_->headers) : std::nullopt;
    const bool names_schema = has(field, "schemaId") || has(field, "subject");
    if (names_schema || (!target.header && !old_tag)) {
      DOHLE_CO_ASSIGN(target.schema, co_await requested_schema(call_, field));
    }
    if (const auto tag = target.header || names_schema ? target.header : old_tag) {
      co_await schemas_.load(*tag);
      const auto& schema = schemas_.find(*tag);
      if (!schema) co_return bad_request(schema.error().message);
      if (names_schema && schema->id != target.schema.id)
        co_return bad_request(fmt::format("The header __{}_schema_id names another schema.", part_name(*part)));
      target.schema = *schema;
    }
    if (!old_tag) co_return target;
    co_await schemas_.load(*old_tag);
    const auto& old_schema = schemas_.find(*old_tag);
    if (!old_schema && old_schema.error().code != Errc::kNotFound) co_return bad_request(old_schema.error().message);
    if (old_schema && old_schema->id == target.schema.id && old_schema->parsed->type() == target.schema.parsed->type())
      target.original = old_tag->body(*target.schema.parsed, *before, owned_.emplace_back());
    co_return target;
  }

  Task<Answer<std::optional<Bytes>>> encode(const Json& field, std::optional<RecordPart> part) {
    if (field.is_null()) co_return std::optional<Bytes>();
    std::optional<SchemaTarget> target;
    if (field.text_of("format") == "schema") {
      DOHLE_CO_ASSIGN(target, co_await target_of(field, part));
    }
    auto bytes = encode_field(field, target ? &*target : nullptr);
    if (!bytes && bytes.error().code == Errc::kInvalidRecord) {
      // The cause names the fields of a schema that the user was free to choose.
      const auto may_read_schemas = co_await check_service_rights(call_, Effect::kReads);
      if (!may_read_schemas) co_return bad_request("The value does not match its schema.");
    }
    if (!bytes) co_return bad_request(bytes.error().message);
    has_mask_text_ = has_mask_text_ || as_text(*bytes).contains(kMaskText);
    co_return std::optional<Bytes>(owned_.emplace_back(std::move(*bytes)));
  }

  Call& call_;
  SchemaSource& schemas_;
  const client::ConsumerRecord* source_;
  client::ConsumerRecord record_;
  std::vector<records::Header> headers_;
  std::deque<std::vector<std::uint8_t>> owned_;
  bool has_mask_text_ = false;
};

// Without a partition in the request, a record that keeps its topic and key also keeps its partition: its producer may
// have used another partitioner.
Reply send_record(Call& call, std::string topic, const client::ConsumerRecord* source) {
  RecordView view = view_of_topic(call, topic, co_await connector_settings(call.monitor));
  RecordDraft draft(call, view.schemas(), source);
  DOHLE_CO_ASSIGN(const client::ConsumerRecord parts, co_await draft.build());
  // The topic may have been taken for an application's, if it is empty.
  if (!call.administers(topic) && is_service_record(parts.key, parts.value)) co_return service_topic_denial();
  if (draft.has_mask_text() && view.has_masks(parts))
    co_return bad_request(fmt::format("{} is a mask, not a value. Enter the value itself.", kMaskText));
  client::ProducerRecord record{.topic = topic, .key = parts.key, .value = parts.value, .headers = parts.headers};
  const auto text_of = [](const std::optional<Bytes>& key) {
    return key ? std::optional(as_text(*key)) : std::nullopt;
  };
  const bool stays = source != nullptr && source->topic == topic && text_of(source->key) == text_of(parts.key);
  DOHLE_CO_ASSIGN(const std::int32_t count, co_await count_partitions(call, topic));
  DOHLE_CO_ASSIGN(const auto partition,
                  read_integer(call.body, "partition", 0, count - 1, stays ? source->partition : -1));
  if (partition >= 0) record.partition = static_cast<std::int32_t>(partition);
  client::ProducerConfig config;
  if (record.key && !record.partition && count > 1) {
    const auto sample = co_await sample_topic(call.monitor.cluster(), topic, count);
    const bool is_known = sample && !sample->key_hashes.empty();
    if (is_known) config.key_hash = sample->key_hashes.front();
    if (!is_known && !record.value)
      co_return bad_request("The partition of this key is unknown, so the tombstone may miss it. Choose a partition.");
  }
  config.linger_ms = 0;
  config.max_request_size = kMaxFieldBytes;
  config.max_block_ms = config.delivery_timeout_ms = call.monitor.cluster().config().default_api_timeout_ms;
  client::Producer producer(call.monitor.cluster(), std::move(config));
  const auto sent = co_await producer.send_and_wait(record);
  co_await producer.close(0);
  if (!sent && sent.error().code == protocol::ErrorCode::kInvalidRecord && source != nullptr && view.has_masks(parts)) {
    co_return client::failure(
        protocol::ErrorCode::kInvalidRecord,
        "The broker rejected the record as invalid. The reason is hidden, because it may quote a masked field.");
  }
  if (!sent) co_return std::unexpected(sent.error());
  const Json position =
      object({{"topic", record.topic}, {"partition", sent->partition.partition}, {"offset", exact(sent->offset)}});
  call.details = position.dump();
  co_return Body(position.dump(), 201);
}

Reply produce_record(Call& call) {
  if (call.body.find("value") == nullptr) co_return bad_request("value is required; null writes a tombstone.");
  co_return co_await send_record(call, call.parameter("topic"), nullptr);
}

// The parts that the request does not replace never pass through the browser, so they arrive unchanged.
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
  RecordView view = view_of_topic(call, source.topic, co_await connector_settings(call.monitor));
  if (view.has_masks(records[0])) co_await view.load_schemas(records[0]);
  // Another topic, key or header could take the hidden fields out of the reach of their masks.
  const bool is_edited =
      call.body.find("key") != nullptr || call.body.find("value") != nullptr || has(call.body, "headers");
  if ((is_edited || target != source.topic) && view.is_masked(records[0]))
    co_return bad_request(
        "A record with masked fields can be resent only unchanged, and to its own topic. Fields that its schema does "
        "not declare count as masked.");
  co_return co_await send_record(call, target, &records[0]);
}

}  // namespace

void add_record_routes(Api& api) {
  // A field from a search can be sent back as it is.
  constexpr std::string_view kField = R"({"format":"","text":"","subject":"","schemaId":0,"message":"","plain":true,
      "size":0,"truncated":true,"masked":true,"schemaType":"","error":""})";
  api.add("POST", "/topics/{topic}/records/search", Effect::kReads, search_records,
          R"({"from":"","offset":0,"time":0,"partitions":[0],"search":"","regex":true,"matchCase":true,"searchIn":[""],
              "uncommitted":true,"keyFormat":"","valueFormat":"","limit":0,"maxFieldBytes":0,"cursor":"",
              "filter":"","endTime":0,"columns":[""],"plain":true,"export":true,"format":"","members":[""]})");
  api.add("POST", "/csv", Effect::kReads, write_csv, R"({"rows":[[null]]})");
  api.add("POST", "/record-template", Effect::kReads, record_template, R"({"subject":"","schemaId":0,"message":""})");
  api.add("POST", "/topics/{topic}/records", Effect::kChanges, produce_record,
          fmt::format(R"({{"partition":0,"key":{0},"value":{0},"headers":[{{"key":"","value":{0}}}]}})", kField));
  api.add("POST", "/topics/{topic}/records/{partition}/{offset}/resend", Effect::kChanges, resend_record,
          fmt::format(R"({{"topic":"","partition":0,"key":{0},"value":{0},
                          "headers":[{{"source":0,"key":"","value":{0}}}]}})",
                      kField));
}

}  // namespace dohle::console
