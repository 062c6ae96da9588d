#include <console/record_parser.h>

#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <set>
#include <span>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/collections.h>
#include <base/exact_number.h>
#include <base/hex.h>
#include <fmt/format.h>

#include "records/field_encoding.h"
#include "records/protobuf_values.h"
#include "records/topic_sample.h"
#include "tables/record_printer.h"
#include "tables/row_encoder.h"

namespace dohle::console {
namespace {

using runtime::Task;

// A header has only the first four.
constexpr auto kLineMembers =
    std::to_array<std::string_view>({"key", "value", "key_format", "value_format", "key_schema", "value_schema",
                                     "key_size", "value_size", "headers", "topic", "partition", "offset", "timestamp"});

template <typename T>
Result<T> in_member(std::string_view name, Result<T> result) {
  if (result) return result;
  return fail(result.error().code, fmt::format("{}: {}", name, result.error().message));
}

Result<> check_members(const Json& object, std::span<const std::string_view> known) {
  if (!object.is_object()) return fail(Errc::kMalformed, R"(expected an object such as {"key": ..., "value": ...})");
  for (const auto& [name, value] : object.members()) {
    if (std::ranges::count(known, name) == 0) return fail(Errc::kMalformed, name + ": unknown member");
  }
  if (object.find("value") == nullptr) return fail(Errc::kMalformed, "value: missing; write null for no value");
  return {};
}

Result<std::string> bytes_of_base64(const Json& value) {
  const auto bytes = base64_decode(value.as_string());
  if (!value.is_string() || !bytes) return fail(Errc::kMalformed, "not valid Base64");
  return std::string(as_text(*bytes));
}

// The text of a member as it is in `object`; "null" if it is missing.
std::string_view member_text(std::string_view object, const std::string& name) {
  std::string_view text = "null";
  visit_json_members(object, [&](std::string_view one, std::string_view value) { text = one == name ? value : text; });
  return text;
}

std::string big_endian_bytes(std::uint64_t bits, std::size_t size) {
  std::string bytes(size, '\0');
  for (; size > 0; bits >>= 8U) bytes[--size] = static_cast<char>(bits);
  return bytes;
}

// As Kafka's serializers write it.
Result<std::string> number_bytes(std::string_view text, bool is_integer, std::size_t size) {
  const auto integer = is_integer ? parse_number<std::int64_t>(text) : std::nullopt;
  if (integer && size <= 8 && std::has_single_bit(size)) {
    const std::int64_t sign = *integer >> ((8 * size) - 1);
    if (sign == 0 || sign == -1) return big_endian_bytes(static_cast<std::uint64_t>(*integer), size);
  }
  if (const auto number = parse_number<float>(text); number && !is_integer && size == 4)
    return big_endian_bytes(std::bit_cast<std::uint32_t>(*number), size);
  if (const auto number = parse_number<double>(text); number && !is_integer && size == 8)
    return big_endian_bytes(std::bit_cast<std::uint64_t>(*number), size);
  return fail(Errc::kMalformed, fmt::format("'{:.100}' is not {} of {} bytes", valid_utf8(text),
                                            is_integer ? "an integer" : "a float", size));
}

template <typename Number>
Result<std::optional<Number>> optional_number(const Json& line, std::string_view name) {
  const Json& value = line.member(name);
  if (value.is_null()) return std::nullopt;
  if (value.is_integer() && value.as_integer() >= 0 && std::in_range<Number>(value.as_integer()))
    return static_cast<Number>(value.as_integer());
  return fail(Errc::kMalformed, fmt::format("{}: expected an integer that is not negative", name));
}

// Always as plain JSON: Avro's own JSON encoding would drop unknown fields, and read a decimal's digits as bytes.
Result<std::string> encode_for(const SchemaTarget& target, std::string_view text, const std::string& message) {
  const Json field = Json::object({{"format", "schema"}, {"text", text}, {"message", message}, {"plain", true}});
  DOHLE_ASSIGN(const auto bytes, encode_field(field, &target));
  return std::string(as_text(bytes));
}

// The members NAME, NAME_format, NAME_schema and NAME_size.
struct LineField {
  const Json& value;
  std::string format;
  const Json& schema;
  std::size_t size;
  std::string_view text = {};  // of `value`, as it is in the line

  static LineField read(const Json& object, const std::string& name) {
    return {object.member(name), object.text_of(name + "_format"), object.member(name + "_schema"),
            static_cast<std::size_t>(object.integer_of(name + "_size", 8))};
  }

  [[nodiscard]] Result<ParsedRecord::Field> without_schema() const {
    if (value.is_null()) return std::nullopt;
    if (format.empty() || format == "text") return value.is_string() ? value.as_string() : value.dump();
    if (format == "json") return text.empty() ? value.dump() : std::string(text);
    if (format == "integer" || format == "float") return number_bytes(text, format == "integer", size);
    if (format == "base64") return bytes_of_base64(value);
    if (format != "hex")
      return fail(Errc::kMalformed,
                  fmt::format("cannot write the format '{}'; use text, json, base64, hex, integer or float", format));
    auto bytes = hex_decode(value.as_string());
    if (!value.is_string() || !bytes) return fail(Errc::kMalformed, "not valid hex");
    return bytes;
  }

  // A list of {"key": ..., "value": ...}, or an object.
  static Result<> read_headers(const Json& headers, ParsedRecord& record) {
    if (!headers.is_null() && !headers.is_array() && !headers.is_object())
      return fail(Errc::kMalformed, "expected a list or an object");
    std::vector<Json> items = headers.items();
    for (const auto& [name, text] : headers.members()) items.push_back(Json::object({{"key", name}, {"value", text}}));
    for (const Json& header : items) {
      DOHLE_TRY(check_members(header, std::span(kLineMembers).first(4)));
      DOHLE_ASSIGN(const auto name, read(header, "key").without_schema());
      if (!name) return fail(Errc::kMalformed, "a header has no key");
      DOHLE_ASSIGN(auto bytes, in_member(*name, read(header, "value").without_schema()));
      record.headers.emplace_back(*name, std::move(bytes));
    }
    return {};
  }
};

// Null for another language, or for none.
const registry::ProtobufSchema* protobuf_file(const registry::ParsedSchema* schema) {
  return schema != nullptr && schema->type() == "PROTOBUF" ? static_cast<const registry::ProtobufSchema*>(schema)
                                                           : nullptr;
}

struct KnownSchema {
  registry::RegisteredSchema schema;  // `parsed` is null for none
  std::string checksum;
};

// What the keys or the values of the topic have to be.
struct PartFormat : KnownSchema {
  std::string message;
  bool has_subject = false;
  bool needs_tag = false;  // although `schema` may not be known
  std::string objection;   // why text cannot be written as it is, if there is no schema
};

}  // namespace

std::vector<records::Header> ParsedRecord::header_views() const {
  return to_vector(headers, [](const auto& header) {
    return records::Header{header.first, header.second ? std::optional(as_bytes(*header.second)) : std::nullopt};
  });
}

bool is_record_line(std::string_view line) {
  const Json json = parse_json(line).value_or(Json());
  const auto has = [&json](std::string_view name) { return json.find(name) != nullptr; };
  return has("value") && (has("value_format") || (has("key") && json.member("headers").is_array()));
}

class RecordParser::Impl {
 public:
  Impl(registry::RegistryClient* registry, ParserOptions options) : registry_(registry), options_(std::move(options)) {}

  // Without a schema in the registry, `parsed` is null.
  Task<Result<const KnownSchema*>> find_schema(SchemaTag tag) {
    const std::pair key(tag.part, std::string(tag.id));
    if (const KnownSchema* known = find_or_null(schemas_, key)) co_return known;
    DOHLE_CO_ASSIGN(KnownSchema found, co_await look_up(tag.part, tag));
    co_return &schemas_.emplace(key, std::move(found)).first->second;
  }

  Task<Result<const PartFormat*>> format_of(RecordPart part) {
    std::optional<PartFormat>& known = formats_.at(std::to_underlying(part));
    if (known) co_return &*known;
    DOHLE_CO_ASSIGN(KnownSchema latest, co_await look_up(part, std::nullopt));
    PartFormat format{std::move(latest)};
    format.has_subject = format.schema.parsed != nullptr;
    if (part == RecordPart::kValue && !options_.subject.empty() && !format.has_subject)
      co_return fail(Errc::kNotFound, fmt::format("--subject {} needs a registry that has it", options_.subject));
    if (!options_.is_raw) DOHLE_CO_TRY(co_await follow_records(part, format));
    if (part == RecordPart::kValue && !options_.message.empty()) format.message = options_.message;
    co_return &known.emplace(std::move(format));
  }

  [[nodiscard]] Result<std::string> encode_text(RecordPart part, const PartFormat& format,
                                                std::string_view text) const {
    if (format.schema.parsed == nullptr) {
      if (part == RecordPart::kKey && options_.key_format != "auto") return encode_key_by_option(text);
      if (!format.objection.empty()) return fail(Errc::kInvalidRequest, format.objection);
      return std::string(text);
    }
    auto bytes = encode_for({.schema = format.schema}, text, format.message);
    // A string needs no quotes.
    if (!bytes && !looks_like_json(text)) {
      if (auto quoted = encode_for({.schema = format.schema}, Json(text).dump(), format.message)) return quoted;
    }
    return bytes;
  }

  Task<Result<std::string>> key_of_value(std::string_view json) {
    DOHLE_CO_ASSIGN(const PartFormat* format, co_await format_of(RecordPart::kKey));
    const std::string_view token = member_text(json, options_.key_field);
    if (token == "null") co_return fail(Errc::kMalformed, fmt::format("the value has no field {}", options_.key_field));
    std::string buffer;
    if (format->schema.parsed == nullptr)
      co_return encode_text(RecordPart::kKey, *format, json_string_contents(token, buffer));
    if (has_fields(*format->schema.parsed)) buffer = fmt::format("{{{}:{}}}", Json(options_.key_field).dump(), token);
    co_return encode_text(RecordPart::kKey, *format, buffer.empty() ? token : buffer);
  }

  Task<Result<ParsedRecord::Field>> parse_part(RecordPart part, LineField field, const ParsedRecord& record) {
    if (field.value.is_null()) co_return std::nullopt;
    DOHLE_CO_ASSIGN(const PartFormat* format, co_await format_of(part));
    if (field.format == "schema" || (field.format == "base64" && !field.schema.is_null() && registry_ != nullptr))
      co_return co_await encode_with_named_schema(part, field, *format, record);
    if (field.format.empty() && format->schema.parsed != nullptr)
      co_return encode_for({.schema = format->schema}, field.value.dump(), format->message);
    DOHLE_CO_ASSIGN(auto bytes, field.without_schema());
    if (field.format.empty()) co_return encode_text(part, *format, *bytes);
    const bool needs_tag = format->needs_tag || format->schema.parsed != nullptr;
    if (!needs_tag || serde::find_schema_tag(part, as_bytes(*bytes), record.header_views())) co_return bytes;
    co_return fail(
        Errc::kInvalidRequest,
        fmt::format("it has no schema, but the topic has one; remove {}_format to encode it, or pass --raw to "
                    "write it as it is",
                    part_name(part)));
  }

  Task<Result<>> begin_table(RecordInput::Header header) {
    if (!options_.key_field.empty()) {
      key_column_ =
          static_cast<std::size_t>(std::ranges::find(header.names, options_.key_field) - header.names.begin());
      if (key_column_ == header.names.size())
        co_return fail(Errc::kNotFound,
                       fmt::format("Line {}: the header has no column {}", header.line, options_.key_field));
    }
    for (const RecordPart part : {RecordPart::kValue, RecordPart::kKey}) {
      const bool is_key = part == RecordPart::kKey;
      if (is_key && !key_column_) break;
      DOHLE_CO_ASSIGN(const PartFormat* format, in_member(part_name(part), co_await format_of(part)));
      if (is_key && (format->schema.parsed == nullptr || !has_fields(*format->schema.parsed))) break;
      if (format->schema.parsed == nullptr && !format->objection.empty())
        co_return fail(Errc::kInvalidRequest, "value: " + format->objection);
      DOHLE_CO_TRY(
          in_member(part_name(part), registry::check_no_write_rule(format->schema.id, format->schema.write_rule)));
      std::vector<std::string> names(header.names.size());
      for (std::size_t at = 0; at < names.size(); ++at)
        names[at] = !is_key || at == key_column_ ? header.names[at] : "";
      DOHLE_CO_ASSIGN((is_key ? key_encoder_ : value_encoder_),
                      RowEncoder::make({format->schema, format->message, time_zone_, options_.has_decimal_comma}, names,
                                       header.line, is_key ? std::nullopt : key_column_));
    }
    co_return Result<>{};
  }

  [[nodiscard]] Result<> parse_row(const CsvRow& row, ParsedRecord& record) const {
    DOHLE_TRY(value_encoder_->encode(row, record.value ? *record.value : record.value.emplace()));
    if (!key_column_) return {};
    const std::string_view text = row.text(*key_column_);
    if (text.empty()) return cell_error(row.line(), *key_column_, options_.key_field, "the key is empty");
    if (key_encoder_) return key_encoder_->encode(row, record.key.emplace());
    // A cell is not JSON, so a string keeps its quotes and brackets.
    const PartFormat& format = *formats_.front();
    Result<std::string> key = fail(Errc::kMalformed);
    const bool is_rounded = format.schema.parsed != nullptr && is_rounded_integer(*format.schema.parsed, text);
    if (format.schema.parsed != nullptr && (is_rounded || !ExactNumber::parse(text)))
      key = encode_for({.schema = format.schema}, Json(text).dump(), format.message);
    if (!key && is_rounded)
      return cell_error(row.line(), *key_column_, options_.key_field,
                        fmt::format("key: {:.100} may have been rounded; save the integer with all its digits", text));
    if (!key) key = encode_text(RecordPart::kKey, format, text);
    if (!key) return cell_error(row.line(), *key_column_, options_.key_field, "key: " + key.error().message);
    record.key = std::move(*key);
    return {};
  }

 private:
  friend class RecordParser;

  // Without a tag, the latest of the subject.
  Task<Result<KnownSchema>> look_up(RecordPart part, std::optional<SchemaTag> tag) {
    if (registry_ == nullptr) co_return KnownSchema();
    const bool is_named = part == RecordPart::kValue && !options_.subject.empty();
    const std::string subject = is_named ? options_.subject : fmt::format("{}-{}", options_.topic, part_name(part));
    const auto found = co_await (tag ? registry_->schema(*tag, subject) : registry_->latest(subject));
    if (found) co_return KnownSchema{*found, schema_checksum(*found->parsed)};
    if (found.error().code == Errc::kNotFound) co_return KnownSchema();
    co_return fail(found.error().code, fmt::format("cannot get the schema of {}: {}", subject, found.error().message));
  }

  [[nodiscard]] const PartSample& sample_of(RecordPart part) const {
    static const PartSample kNone;
    if (!sample_) return kNone;
    return part == RecordPart::kKey ? sample_->keys : sample_->values;
  }

  // A few records of another format, such as those that a script has written by mistake, do not count.
  Task<Result<>> follow_records(RecordPart part, PartFormat& format) {
    const PartSample& sample = sample_of(part);
    const std::string_view name = part_name(part);
    const std::string_view remedy = part == RecordPart::kKey ? "--key-format" : "--raw";
    if (!sample_) {
      format.objection = fmt::format(
          "cannot read the topic to find its format and partitioner ({}); this needs the Read ACL. Without it, pass "
          "--raw for values without a schema, and for keys --key-format text --command-property "
          "partitioner=murmur2_random",
          sample_.error().message);
    }
    if (2 * sample.binary > sample.count)
      format.objection = fmt::format("the topic's {}s are not text; pass {}", name, remedy);
    if (2 * sample.tagged <= sample.count || (format.has_subject && format.schema.parsed->type() != "PROTOBUF"))
      co_return Result<>{};
    std::set<std::string> types;
    const KnownSchema* newest = nullptr;
    for (const auto& [id, bodies] : sample.bodies) {
      DOHLE_CO_ASSIGN(const KnownSchema* known, co_await find_schema({.part = part, .id = id}));
      const registry::ParsedSchema* parsed = known->schema.parsed.get();
      if (parsed == nullptr) break;  // numbers may begin like ids
      if (newest == nullptr || known->schema.id > newest->schema.id) newest = known;
      for (const std::string& body : bodies) {
        Bytes rest = as_bytes(body);
        const registry::ProtobufSchema* file = protobuf_file(parsed);
        types.insert(file == nullptr ? parsed->name() : take_message_name(*file, rest).value_or(parsed->name()));
      }
    }
    if (!format.has_subject && types.size() == 1) static_cast<KnownSchema&>(format) = *newest;
    const registry::ProtobufSchema* file = protobuf_file(format.schema.parsed.get());
    if (file != nullptr && types.size() == 1 && file->find_message(*types.begin()) != nullptr)
      format.message = *types.begin();
    const bool may_be_numbers = sample.sizes == std::set<std::size_t>{8} && newest == nullptr;
    format.needs_tag = !may_be_numbers;
    if (types.size() > 1) {
      // Which message a line is cannot be known either.
      if (file != nullptr && part == RecordPart::kValue && options_.message.empty()) format.schema = {};
      format.objection =
          fmt::format("the topic has the types {}; choose one with --subject or --message", fmt::join(types, ", "));
    } else {
      format.objection =
          fmt::format("the topic's {}s begin with schema ids; pass {} --registry, or {} to write without a schema",
                      name, registry_ == nullptr ? "their" : "the right", remedy);
    }
    co_return Result<>{};
  }

  [[nodiscard]] Result<std::string> encode_key_by_option(std::string_view text) const {
    const std::string& format = options_.key_format;
    if (format == "text") return std::string(text);
    if (format == "hex") {
      if (auto bytes = hex_decode(text)) return std::move(*bytes);
      return fail(Errc::kMalformed, "not valid hex");
    }
    if (format != "integer") return number_bytes(text, true, format == "int32" ? 4 : 8);
    const PartSample& keys = sample_of(RecordPart::kKey);
    if (!sample_ || keys.sizes.size() > 1 || (keys.count > 0 && keys.binary == 0))
      return fail(Errc::kInvalidRequest,
                  "the topic's keys do not show the size of an integer; pass --key-format int32 or int64");
    return number_bytes(text, true, keys.sizes.empty() ? 8 : *keys.sizes.begin());
  }

  [[nodiscard]] Result<> check_fits_topic(RecordPart part, const PartFormat& format, const KnownSchema& named) const {
    const registry::ParsedSchema* own = format.schema.parsed.get();
    const registry::ParsedSchema& other = *named.schema.parsed;
    const bool is_plain = own == nullptr && sample_of(part).count > 0 && sample_of(part).tagged == 0;
    if (!is_plain &&
        (own == nullptr || (own->type() == other.type() && (!format.has_subject || own->name() == other.name()))))
      return {};
    return fail(Errc::kInvalidRequest,
                fmt::format("its schema is not that of the topic; remove {0}_format and {0}_schema to convert it, or "
                            "copy its bytes with --raw on both commands",
                            part_name(part)));
  }

  Task<Result<ParsedRecord::Field>> encode_with_named_schema(RecordPart part, const LineField& field,
                                                             const PartFormat& latest, const ParsedRecord& record) {
    if (registry_ == nullptr)
      co_return fail(Errc::kInvalidConfig, "its schema needs a Schema Registry; to copy bytes, use `consume --raw`");
    DOHLE_CO_ASSIGN(const auto id, optional_number<std::int32_t>(field.schema, "id"));
    const std::string prefix = serde::id_prefix(id.value_or(0));
    const auto headers = record.header_views();
    const auto tag = serde::find_schema_tag(part, as_bytes(prefix), headers);
    const bool is_in_header = tag && tag->is_in_header;
    const std::string message = field.schema.text_of("message", latest.message);
    const KnownSchema* named = nullptr;
    if (tag) {
      DOHLE_CO_ASSIGN(named, co_await find_schema(*tag));
    }
    if (!tag || named->schema.parsed == nullptr ||
        named->checksum != field.schema.text_of("checksum", named->checksum)) {
      // The record comes from another registry, whose ids mean nothing here.
      if (is_in_header)
        co_return fail(Errc::kNotFound, "this registry does not have the schema that the record's header names");
      if (latest.schema.parsed == nullptr ||
          (field.format != "schema" && latest.checksum != field.schema.text_of("checksum"))) {
        co_return fail(Errc::kNotFound, fmt::format("its schema is not in this registry; register it as {}-{}",
                                                    options_.topic, part_name(part)));
      }
      named = &latest;
    }
    DOHLE_CO_TRY(check_fits_topic(part, latest, *named));
    if (field.format == "schema")
      co_return encode_for({.schema = named->schema, .header = is_in_header ? tag : std::nullopt}, field.text, message);
    DOHLE_CO_ASSIGN(std::string bytes, bytes_of_base64(field.value));
    if (!is_in_header && bytes.starts_with(prefix)) bytes.replace(0, prefix.size(), serde::id_prefix(named->schema.id));
    co_return bytes;
  }

  registry::RegistryClient* registry_;
  ParserOptions options_;
  std::optional<absl::TimeZone> time_zone_;
  client::Answer<TopicSample> sample_;
  std::map<std::pair<RecordPart, std::string>, KnownSchema> schemas_;  // by SchemaTag::id
  std::array<std::optional<PartFormat>, 2> formats_;
  std::optional<std::size_t> key_column_;
  std::optional<RowEncoder> key_encoder_;
  std::optional<RowEncoder> value_encoder_;
};

RecordParser::RecordParser(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RecordParser::RecordParser(RecordParser&&) noexcept = default;
RecordParser::~RecordParser() = default;

Result<RecordParser> RecordParser::make(registry::RegistryClient* registry, ParserOptions options) {
  constexpr auto kKeyFormats = std::to_array<std::string_view>({"auto", "text", "hex", "integer", "int32", "int64"});
  if (std::ranges::count(kKeyFormats, options.key_format) == 0)
    return fail(Errc::kInvalidConfig, "The key formats are auto, text, hex, integer, int32 and int64.");
  auto impl = std::make_unique<Impl>(registry, std::move(options));
  if (const std::string& zone = impl->options_.time_zone;
      !zone.empty() && !absl::LoadTimeZone(zone, &impl->time_zone_.emplace()))
    return fail(Errc::kInvalidConfig,
                fmt::format("--time-zone is '{}'; expected a name such as UTC or Asia/Seoul.", zone));
  return RecordParser(std::move(impl));
}

Task<void> RecordParser::inspect_topic(client::Cluster& cluster, std::int32_t partitions) {
  impl_->sample_ = co_await sample_topic(cluster, impl_->options_.topic, partitions);
}

Result<client::KeyHash> RecordParser::key_hash() const {
  const client::Answer<TopicSample>& sample = impl_->sample_;
  if (sample && !sample->key_hashes.empty()) return sample->key_hashes.front();
  return fail(
      Errc::kInvalidRequest,
      fmt::format("key: {}; pass --partition, or --command-property partitioner=murmur2_random for Java's or "
                  "consistent_random for librdkafka's",
                  sample
                      ? "no known partitioner has placed all of the topic's keys, perhaps because partitions were added"
                      : fmt::format("cannot read the topic to find its partitioner ({})", sample.error().message)));
}

Task<Result<std::string>> RecordParser::encode_text(RecordPart part, std::string_view text) {
  DOHLE_CO_ASSIGN(const PartFormat* format, in_member(part_name(part), co_await impl_->format_of(part)));
  co_return in_member(part_name(part), impl_->encode_text(part, *format, text));
}

Task<Result<std::string>> RecordParser::key_of_value(std::string_view json) {
  co_return in_member("key", co_await impl_->key_of_value(json));
}

Task<Result<ParsedRecord>> RecordParser::parse_json_line(std::string_view line) {
  if (line.contains('\0')) co_return fail(Errc::kMalformed, "not valid JSON: it has a zero byte");
  DOHLE_CO_ASSIGN(const Json json, in_member("not valid JSON", parse_json(line)));
  DOHLE_CO_TRY(check_members(json, kLineMembers));
  ParsedRecord record;
  DOHLE_CO_ASSIGN(record.partition, optional_number<std::int32_t>(json, "partition"));
  DOHLE_CO_ASSIGN(record.timestamp_ms, optional_number<std::int64_t>(json, "timestamp"));
  DOHLE_CO_TRY(in_member("headers", LineField::read_headers(json.member("headers"), record)));
  for (const RecordPart part : {RecordPart::kKey, RecordPart::kValue}) {
    const std::string name(part_name(part));
    LineField field = LineField::read(json, name);
    field.text = member_text(line.substr(line.find('{')), name);
    DOHLE_CO_ASSIGN((part == RecordPart::kKey ? record.key : record.value),
                    in_member(name, co_await impl_->parse_part(part, field, record)));
  }
  co_return record;
}

Task<Result<>> RecordParser::begin_table(RecordInput::Header header) { return impl_->begin_table(header); }

Result<> RecordParser::parse_row(const CsvRow& row, ParsedRecord& record) const {
  return impl_->parse_row(row, record);
}

}  // namespace dohle::console
