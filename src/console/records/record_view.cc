#include "records/record_view.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/topic_name.h>
#include <fmt/format.h>

#include "records/internal_topics.h"
#include "records/json_text.h"
#include "records/masks.h"
#include "records/protobuf_values.h"
#include "records/schema_values.h"

namespace dohle::console {
namespace {

constexpr std::array kRecordParts{RecordPart::kKey, RecordPart::kValue};

const std::optional<Bytes>& bytes_of(const client::ConsumerRecord& record, RecordPart part) {
  return part == RecordPart::kKey ? record.key : record.value;
}

FieldPath::Root root_of(RecordPart part) {
  return part == RecordPart::kKey ? FieldPath::Root::kKey : FieldPath::Root::kValue;
}

}  // namespace

// A key, a value or the value of a header, as the user may see it.
struct RecordView::Content {
  Bytes bytes;
  std::string_view format;  // as the API names it; empty: the bytes are shown as they are
  SchemaValue decoded;      // its text is set if there is a format
  const registry::RegisteredSchema* schema = nullptr;
  SchemaTag tag;
  bool has_masks = false;
  bool is_masked = false;

  [[nodiscard]] std::string_view text() const { return format.empty() ? as_text(bytes) : decoded.text; }
  [[nodiscard]] bool is_json() const { return format == "schema" || looks_like_json(text()); }

  // A decoder's error may quote the bytes, so it is replaced.
  void hide(std::string reason = {}) {
    decoded = {.text = std::string(kMaskText), .error = std::move(reason)};
    format = "text";
    schema = nullptr;
    is_masked = true;
  }

  // What cannot be decoded completely may contain a masked field, and is hidden as a whole.
  void mask(const std::vector<PartMask>& masks, std::string_view topic, Json (*hide_secrets)(const Json&),
            const DeclaredNames& declared = {}) {
    if (masks.empty() && hide_secrets == nullptr) return;
    has_masks = true;
    const auto note_match = [topic](const PartMask& one) {
      if (one.usage != nullptr) (*one.usage)[std::string(topic)] = true;
    };
    if (std::ranges::any_of(masks, &PartMask::is_whole)) {
      for (const PartMask& one : masks) {
        if (one.is_whole()) note_match(one);
      }
      return hide();
    }
    if (text().empty()) return;
    // The parser would stop at a zero byte.
    const auto json = read_json_tree(text(), {}, RepeatedKeys::kKeepAll);
    if (!decoded.error.empty())
      return hide("Masks apply to its fields, but its schema is missing or does not decode all of it.");
    if (!json || text().contains('\0')) return hide("Masks apply to its fields, but it is not valid JSON.");
    Json masked = *json;
    if (hide_secrets != nullptr) {
      static const PathStep kSessionKey{.name = "key"};
      bool has_key = false;
      masked = with_mask(hide_secrets(masked), {&kSessionKey, 1}, {}, has_key);
    }
    for (const PartMask& one : masks) {
      bool has_matched = false;
      masked = with_mask(masked, one.steps, declared, has_matched);
      if (has_matched) note_match(one);
    }
    if (masked == *json) return;
    decoded.text = masked.dump();
    if (format.empty()) format = "json";
    is_masked = true;
  }

  [[nodiscard]] bool hides_anything() const {
    if (is_masked || !has_masks || schema == nullptr) return is_masked;
    std::vector<std::uint8_t> buffer;
    return has_undeclared_data(*schema->parsed, tag.body(*schema->parsed, bytes, buffer));
  }

  bool visit(PathSteps steps, const JsonVisitor& visitor) const {
    if (is_masked && text() == kMaskText) return visitor(Json(kMaskText).dump());
    if (!steps.empty() || format == "schema") return is_json() && visit_json_path(text(), steps, visitor);
    // As a whole, a field is the text that the page shows.
    if (!format.empty()) return visitor(Json(text()).dump());
    if (is_text(bytes, SIZE_MAX)) return visitor(Json(is_json() ? unescaped_json(text()) : text()).dump());
    const auto shown = format_field(bytes, is_mostly_text(bytes, SIZE_MAX) ? FieldFormat::kText : FieldFormat::kHex);
    return visitor(Json(*shown).dump());
  }

  [[nodiscard]] Json describe_decoded(std::string_view shown, std::size_t max_bytes) const {
    Json out = describe_text(format, shown, bytes.size(), max_bytes * (format == "hex" ? 2 : 1));
    if (schema != nullptr) out.add("schemaId", schema->id).add("schemaType", schema->parsed->type());
    if (!decoded.message.empty()) out.add("message", decoded.message);
    return out;
  }

  // Masks have been applied only to the plain form.
  [[nodiscard]] std::optional<WrappedAvro> wrapped() const {
    if (schema == nullptr || has_masks) return std::nullopt;
    std::vector<std::uint8_t> buffer;
    return wrapped_avro(*schema->parsed, tag.body(*schema->parsed, bytes, buffer));
  }

  // Null if `shown` is that form itself. `preferred` is tried first.
  [[nodiscard]] Json editable(std::string_view shown, const SchemaValue& preferred, std::size_t max_bytes) const {
    if (format == "hex" || (format == "text" && text() == as_text(bytes))) return {};
    if (schema != nullptr) {
      if (shown.size() > max_bytes) return {};
      std::vector<std::uint8_t> buffer;
      const auto exact = exact_text(*schema->parsed, tag.body(*schema->parsed, bytes, buffer), preferred);
      if (exact) return *exact == shown ? Json() : describe_decoded(*exact, max_bytes);
      if (has_masks) return {};  // the bytes may hold fields that the schema does not name
    }
    return describe_bytes(bytes, max_bytes);
  }

  [[nodiscard]] Json describe(std::size_t max_bytes, bool is_plain) const {
    const std::optional<WrappedAvro> avro = is_plain ? std::nullopt : wrapped();
    const std::string_view shown = avro ? std::string_view(avro->readable) : text();
    const auto describe_undecoded = is_plain ? describe_readable : describe_bytes;
    Json out = format.empty() ? describe_undecoded(bytes, max_bytes) : describe_decoded(shown, max_bytes);
    if (!decoded.error.empty()) {
      out.add("error", valid_utf8(decoded.error));
      out.drop_repeated();
    }
    if (is_masked) out.add("masked", true);
    if (is_masked || format.empty()) return out;
    Json exact = avro ? editable(shown, {.text = avro->encoded}, max_bytes) : editable(shown, decoded, max_bytes);
    if (!exact.is_null()) out.add("editable", std::move(exact));
    return out;
  }
};

// Decodes the key and the value when they are first needed.
class RecordView::Fields final : public FieldSource {
 public:
  Fields(const RecordView& view, const client::ConsumerRecord& record, bool is_masked = true)
      : view_(view), record_(record), is_masked_(is_masked) {}

  const std::optional<Content>& get(RecordPart part) {
    const std::size_t index = std::to_underlying(part);
    if (!std::exchange(is_read_.at(index), true) && bytes_of(record_, part))
      contents_.at(index) = is_masked_ ? view_.read(record_, part) : view_.decode(record_, part);
    return contents_.at(index);
  }

  bool visit(const FieldPath& path, const JsonVisitor& visitor) override {
    if (view_.search_.found_paths != nullptr && !path.steps.empty()) {
      std::string names;
      for (const PathStep& step : path.steps)
        names.append(names.empty() || step.name.empty() ? "" : ".").append(step.name);
      bool& is_found = (*view_.search_.found_paths)[names];
      is_found = is_found || visit_path(path, [](std::string_view) { return true; });
    }
    return visit_path(path, visitor);
  }

  bool visit_path(const FieldPath& path, const JsonVisitor& visitor) {
    using enum FieldPath::Root;
    const auto visit_in = [this, &visitor](const std::optional<Content>& content, PathSteps steps) {
      if (content && !content->decoded.error.empty() && content->schema == nullptr && !steps.empty())
        decode_error_ = content->decoded.error;
      return content ? content->visit(steps, visitor) : steps.empty() && visitor("null");
    };
    if (path.root == kKey) return visit_in(get(RecordPart::kKey), path.steps);
    if (path.root == kValue) return visit_in(get(RecordPart::kValue), path.steps);
    if (path.root == kPartition) return visitor(std::to_string(record_.partition));
    if (path.root == kOffset) return visitor(std::to_string(record_.offset));
    if (path.root == kTimestamp) return record_.timestamp_ms >= 0 && visitor(std::to_string(record_.timestamp_ms));
    const PathStep& name = path.steps.front();
    return std::ranges::any_of(record_.headers, [&](const records::Header& header) {
      return (name.kind == PathStep::Kind::kAnyMember || header.key == name.name) &&
             visit_in(is_masked_ || !header.value ? view_.read(header, record_) : Content{*header.value},
                      PathSteps(path.steps).subspan(1));
    });
  }

  // Why visit() could not look into a part; empty if it always could.
  [[nodiscard]] const std::string& decode_error() const { return decode_error_; }

  // Null if the field is missing. Several values are separated by commas.
  Json column(const FieldPath& path) {
    constexpr std::size_t kMaxColumnBytes = 300;
    std::string text;
    std::size_t count = 0;
    visit(path, [&](std::string_view token) {
      std::string buffer;
      text += count++ > 0 ? ", " : "";
      text += looks_like_json(token) ? unescaped_json(token) : json_string_contents(token, buffer);
      return text.size() > kMaxColumnBytes;
    });
    if (count == 0) return {};
    const std::string shown = describe_text("", valid_utf8(text), 0, kMaxColumnBytes).text_of("text");
    return shown + (text.size() > kMaxColumnBytes ? "…" : "");
  }

 private:
  const RecordView& view_;
  const client::ConsumerRecord& record_;
  bool is_masked_;
  std::array<std::optional<Content>, 2> contents_;
  std::array<bool, 2> is_read_{};
  std::string decode_error_;
};

RecordView::RecordView(Search search, Masking masking, SchemaSource schemas)
    : search_(std::move(search)), masking_(std::move(masking)), schemas_(std::move(schemas)) {}

std::vector<RecordView::PartMask> RecordView::masks_of(const client::ConsumerRecord& record, FieldPath::Root root,
                                                       std::string_view header) const {
  std::vector<PartMask> found;
  if (is_error_header(header) && has_field_masks(record)) found.push_back({{}, nullptr});
  for (const FieldMask& field : masking_.fields) {
    const auto& [path, usage, origins] = field;
    if (path.root != root || !field.covers(record.headers)) continue;
    if (root != FieldPath::Root::kHeaders) {
      found.push_back({path.steps, usage});
      continue;
    }
    for (const PathSteps rest : steps_below(path.steps, header)) found.push_back({rest, usage});
  }
  return found;
}

bool RecordView::has_field_masks(const client::ConsumerRecord& record) const {
  return std::ranges::any_of(masking_.fields, [&](const FieldMask& field) { return field.covers(record.headers); });
}

bool RecordView::has_secrets(const client::ConsumerRecord& record, RecordPart part) const {
  return part == RecordPart::kValue && masking_.hide_secrets != nullptr && is_connect_config(record.key, record.value);
}

// Hex and the other formats would bypass masks.
FieldFormat RecordView::format_of(const client::ConsumerRecord& record, RecordPart part) const {
  const FieldFormat chosen = part == RecordPart::kKey ? search_.key_format : search_.value_format;
  if (chosen == FieldFormat::kAuto || has_secrets(record, part)) return FieldFormat::kAuto;
  return masks_of(record, root_of(part)).empty() ? chosen : FieldFormat::kAuto;
}

std::optional<SchemaTag> RecordView::tag_of(const client::ConsumerRecord& record, RecordPart part) const {
  const std::optional<Bytes>& bytes = bytes_of(record, part);
  const auto tag = bytes ? serde::find_schema_tag(part, *bytes, record.headers) : std::nullopt;
  if (!tag || format_of(record, part) != FieldFormat::kAuto || is_internal_topic(record.topic)) return std::nullopt;
  // What looks like an id may be a part of the secret, and would show in the registry's errors.
  if (std::ranges::any_of(masks_of(record, root_of(part)), &PartMask::is_whole)) return std::nullopt;
  return tag;
}

bool RecordView::needs_schemas(const client::ConsumerRecord& record) const {
  return std::ranges::any_of(kRecordParts, [&](RecordPart part) {
    const auto tag = tag_of(record, part);
    return tag && schemas_.needs_loading(*tag);
  });
}

runtime::Task<void> RecordView::load_schemas(const client::ConsumerRecord& record) {
  for (const RecordPart part : kRecordParts) {
    if (const auto tag = tag_of(record, part)) co_await schemas_.load(*tag);
  }
}

RecordView::Content RecordView::decode(const client::ConsumerRecord& record, RecordPart part) const {
  Content content{*bytes_of(record, part)};
  if (const FieldFormat format = format_of(record, part); format != FieldFormat::kAuto) {
    if (auto text = format_field(content.bytes, format))
      return {content.bytes, format_name(format), {std::move(*text)}};
    content.decoded.error = fmt::format("No {} has {} bytes.", format_name(format), content.bytes.size());
  } else if (is_internal_topic(record.topic)) {
    const auto json = decode_coordinator_field(record.topic, record.key.value_or(Bytes()),
                                               part == RecordPart::kKey ? std::nullopt : record.value);
    if (json) return {content.bytes, "internal", {valid_utf8(json->dump())}};
    content.decoded.error = "It is not a known coordinator record: " + json.error().message;
  } else if (const auto tag = tag_of(record, part)) {
    const auto& schema = schemas_.find(*tag);
    if (!schema) return {.bytes = content.bytes, .decoded = {.error = schema.error().message}};
    std::vector<std::uint8_t> buffer;
    auto value = decode_body(*schema->parsed, tag->body(*schema->parsed, content.bytes, buffer));
    if (value) return {content.bytes, "schema", std::move(*value), &*schema, *tag};
    content.decoded.error =
        fmt::format("It does not match {} schema {}: {}", schema->parsed->type(), schema->id, value.error().message);
  }
  return content;
}

DecodedPart RecordView::decode_part(const client::ConsumerRecord& record, RecordPart part) const {
  Content content = *read(record, part);
  return {content.format, std::move(content.decoded), content.schema, content.tag, content.has_masks};
}

std::optional<std::string> RecordView::masked_header(const records::Header& header,
                                                     const client::ConsumerRecord& record) const {
  const auto content = read(header, record);
  return content && content->is_masked ? std::optional(content->decoded.text) : std::nullopt;
}

Result<> RecordView::visit_columns(const client::ConsumerRecord& record, std::span<const FieldPath> paths,
                                   const ColumnVisitor& visitor) const {
  Fields fields(*this, record);
  for (std::size_t at = 0; at < paths.size(); ++at) {
    const FieldPath& path = paths[at];
    const JsonVisitor visit = [&visitor, at](std::string_view json) {
      visitor(at, {}, json);
      return false;
    };
    const RecordPart part = path.root == FieldPath::Root::kKey ? RecordPart::kKey : RecordPart::kValue;
    const Content* content = path.root == root_of(part) && fields.get(part) ? &*fields.get(part) : nullptr;
    if (content != nullptr && !content->decoded.error.empty() && !content->is_masked) {
      return fail(Errc::kMalformed,
                  fmt::format("Cannot decode the {} at offset {} of partition {}. {}", part_name(part), record.offset,
                              record.partition, content->decoded.error));
    }
    if (!path.is_all_value_members()) {
      fields.visit(path, visit);
    } else if (content != nullptr) {
      const auto visit_member = [&visitor, at](std::string_view name, std::string_view json) {
        visitor(at, name, json);
      };
      const bool is_json = content->schema != nullptr || (content->is_json() && parse_json(content->text()));
      if (!is_json || !visit_json_members(content->text(), visit_member)) content->visit({}, visit);
    }
  }
  return {};
}

const registry::RegisteredSchema* RecordView::schema_of(const client::ConsumerRecord& record, RecordPart part) const {
  const auto tag = tag_of(record, part);
  if (!tag) return nullptr;
  const auto& schema = schemas_.find(*tag);
  return schema ? &*schema : nullptr;
}

const DeclaredNames& RecordView::declared_names(const Content& content) const {
  static const DeclaredNames kNone;
  if (masking_.fields.empty() || content.schema == nullptr || content.schema->parsed->type() != "PROTOBUF")
    return kNone;
  const auto [entry, is_new] = declared_names_.try_emplace({content.tag.part, std::string(content.tag.id)});
  if (is_new)
    entry->second = declared_field_names(static_cast<const registry::ProtobufSchema&>(*content.schema->parsed));
  return entry->second;
}

std::optional<RecordView::Content> RecordView::read(const client::ConsumerRecord& record, RecordPart part) const {
  if (!bytes_of(record, part)) return std::nullopt;
  Content content = decode(record, part);
  content.mask(masks_of(record, root_of(part)), record.topic,
               has_secrets(record, part) ? masking_.hide_secrets : nullptr, declared_names(content));
  return content;
}

std::optional<RecordView::Content> RecordView::read(const records::Header& header,
                                                    const client::ConsumerRecord& record) const {
  if (!header.value) return std::nullopt;
  Content content{*header.value};
  content.mask(masks_of(record, FieldPath::Root::kHeaders, header.key), record.topic, nullptr);
  return content;
}

bool RecordView::contains_text(const std::optional<Content>& content) const {
  if (!content) return false;
  if (!search_.is_plain) {
    if (const auto avro = content->wrapped(); avro && search_.text.occurs_in_text(avro->readable)) return true;
    if (content->format.empty() && search_.text.may_match_hex() && !is_text(content->bytes, search_.max_field_bytes) &&
        search_.text.occurs_in_hex(content->bytes)) {
      return true;
    }
  }
  if (content->format.empty()) return search_.text.occurs_in_bytes(content->bytes, search_.max_field_bytes);
  return content->format == "hex" ? search_.text.occurs_in_hex(content->bytes)
                                  : search_.text.occurs_in_text(content->text());
}

bool RecordView::matches(const client::ConsumerRecord& record, std::string* filter_error) const {
  if (search_.start_time_ms && record.timestamp_ms < *search_.start_time_ms) return false;
  if (search_.end_time_ms && record.timestamp_ms >= *search_.end_time_ms) return false;
  Fields fields(*this, record, masking_.applies_to_search);
  if (!search_.filter.accepts(fields)) {
    if (filter_error != nullptr && filter_error->empty() && !fields.decode_error().empty())
      *filter_error = fields.decode_error();
    return false;
  }
  if (search_.text.empty()) return true;
  if (search_.in_value && contains_text(fields.get(RecordPart::kValue))) return true;
  if (search_.in_key && contains_text(fields.get(RecordPart::kKey))) return true;
  return search_.in_headers && std::ranges::any_of(record.headers, [&](const records::Header& header) {
           return contains_text(Content{as_bytes(header.key)}) || contains_text(read(header, record));
         });
}

bool RecordView::has_masks(const client::ConsumerRecord& record) const {
  return has_field_masks(record) || has_secrets(record, RecordPart::kValue);
}

bool RecordView::is_masked(const client::ConsumerRecord& record) const {
  const auto is_hidden = [](const std::optional<Content>& content) { return content && content->hides_anything(); };
  return has_masks(record) &&
         (is_hidden(read(record, RecordPart::kKey)) || is_hidden(read(record, RecordPart::kValue)) ||
          std::ranges::any_of(record.headers,
                              [&](const records::Header& header) { return is_hidden(read(header, record)); }));
}

Json RecordView::describe_headers(const client::ConsumerRecord& record) const {
  const std::span<const records::Header> headers = record.headers;
  constexpr std::size_t kMaxShownHeaders = 1'000;
  Json out = Json::array();
  std::size_t room = search_.max_field_bytes;  // for all headers together
  const auto take = [&room](std::size_t size) { return std::exchange(room, room - std::min(room, size)); };
  for (const records::Header& header : headers.first(std::min(headers.size(), kMaxShownHeaders))) {
    const auto value = read(header, record);
    Json one = Json::object();
    one.add("key", describe_bytes(as_bytes(header.key), take(header.key.size())));
    one.add("value", value ? value->describe(take(value->text().size()), search_.is_plain) : Json());
    out.add(std::move(one));
  }
  return out;
}

Json RecordView::describe(const client::ConsumerRecord& record) const {
  Fields fields(*this, record);
  for (const FieldMask& field : masking_.fields) {
    if (field.usage != nullptr) field.usage->try_emplace(std::string(record.topic), false);
  }
  Json out = Json::object();
  out.add("partition", record.partition).add("offset", std::to_string(record.offset));
  out.add("timestamp", record.timestamp_ms < 0 ? Json() : Json(std::to_string(record.timestamp_ms)));
  out.add("isLogAppendTime", record.timestamp_type != records::TimestampType::kCreateTime);
  for (const RecordPart part : kRecordParts) {
    const std::optional<Content>& content = fields.get(part);
    out.add(std::string(part_name(part)),
            content ? content->describe(search_.max_field_bytes, search_.is_plain) : Json());
  }
  out.add("headers", describe_headers(record));
  out.add("headerCount", static_cast<std::int64_t>(record.headers.size()));
  out.add("columns", Json::array_of(search_.columns, [&fields](const FieldPath& path) { return fields.column(path); }));
  return out;
}

}  // namespace dohle::console
