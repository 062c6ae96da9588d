#include "clients/schemas.h"

#include <iterator>
#include <utility>

#include <base/base64.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::rest {

using runtime::Task;
using serde::RecordPart;

namespace {

ApiError registry_error(const Error& error) {
  const bool is_transient =
      error.code == Errc::kClosed || error.code == Errc::kTimedOut || error.code == Errc::kWouldBlock;
  if (is_transient) return {kRetriable, error.message};
  // Clients skip a record after kSerializationFailed.
  if (error.code == Errc::kPermissionDenied) return {kNotAuthorized, error.message};
  return {error.code == Errc::kMalformed ? kInvalidSchema : kSerializationFailed, error.message};
}

void append_headers(std::string& out, std::span<const records::Header> headers) {
  out += R"(,"headers":[)";
  for (const records::Header& header : headers) {
    out += &header == headers.data() ? R"({"name":)" : R"(,{"name":)";
    append_quoted(out, replace_invalid_utf8(header.key));
    out += header.value ? fmt::format(R"(,"value":"{}"}})", base64_encode(*header.value)) : R"(,"value":null})";
  }
  out += ']';
}

}  // namespace

Schemas::Schemas(runtime::Shard& shard, const ProxyConfig& config)
    : shard_(shard), config_(config), registry_(fail(Errc::kUnsupported, "The proxy has no schema.registry.url")) {}

Result<> Schemas::open() {
  if (config_.registry_url.empty()) return {};
  PropertyMap ssl = registry::registry_ssl_settings(config_.producer_client.properties);
  ssl.merge(registry::registry_ssl_settings(config_.settings));
  registry_ = registry::RegistryClient::open(shard_, config_.registry_url, config_.registry_login, ssl);
  // Without libcurl, the formats that need no registry still work.
  if (!registry_ && registry_.error().code != Errc::kUnsupported) return fail(registry_.error());
  return {};
}

Result<std::string> Schemas::subject_of(const Lookup& lookup, std::string_view record_name) const {
  if (!lookup.spec.subject.empty()) return lookup.spec.subject;
  const bool is_key = lookup.part == RecordPart::kKey;
  const auto strategy = lookup.spec.strategy.value_or(is_key ? config_.key_strategy : config_.value_strategy);
  return serde::subject_name(strategy, lookup.topic, is_key, record_name);
}

Task<Result<Encoding>> Schemas::load(std::string subject, std::int32_t id) {
  DOHLE_CO_ASSIGN(const std::int32_t version, co_await registry_->version_of(subject, id));
  if (version == 0)
    co_return fail(Errc::kNotFound, fmt::format("The subject {} has no schema with id {}", subject, id));
  DOHLE_CO_ASSIGN(const registry::RegisteredSchema found, co_await registry_->schema(id, subject));
  DOHLE_CO_TRY(registry::check_no_write_rule(id, found.write_rule));
  const Format format =
      found.parsed->type() == "JSON" ? Format::kJsonSchema : parse_format(found.parsed->type()).value_or(Format::kAvro);
  co_return Encoding{format, found.parsed, std::move(subject), id, version};
}

Task<Result<Encoding>> Schemas::find_by_text(Lookup lookup) {
  const std::string type(schema_type_of(lookup.spec.format.value_or(Format::kAvro)));
  DOHLE_CO_ASSIGN(const auto parsed, registry_->parse(type, lookup.spec.schema));
  DOHLE_CO_ASSIGN(std::string subject, subject_of(lookup, parsed->name()));
  const registry::RegistryClient::Question question{subject, type, lookup.spec.schema};
  auto id = co_await registry_->look_up(question);
  if (!id && id.error().code == Errc::kNotFound && config_.registers_schemas) {
    if (!lookup.may_register) co_return Encoding{lookup.spec.format.value_or(Format::kAvro), parsed, subject};
    id = co_await registry_->register_schema(question);
  }
  if (!id) co_return fail(id.error());
  co_return co_await load(std::move(subject), *id);
}

Task<Result<Encoding>> Schemas::find_by_id(Lookup lookup) {
  const std::int32_t id = lookup.spec.schema_id.value_or(0);
  auto subject = subject_of(lookup, "");
  if (!subject) {  // it needs the name of the record
    DOHLE_CO_ASSIGN(const registry::RegisteredSchema found, co_await registry_->schema(id));
    DOHLE_CO_ASSIGN(subject, subject_of(lookup, found.parsed->name()));
  }
  co_return co_await load(std::move(*subject), id);
}

Task<Result<Encoding>> Schemas::find_by_version(Lookup lookup) {
  DOHLE_CO_ASSIGN(std::string subject, subject_of(lookup, ""));
  const std::string version = lookup.spec.schema_version ? std::to_string(*lookup.spec.schema_version) : "latest";
  DOHLE_CO_ASSIGN(const std::int32_t id, co_await registry_->id_of_version(subject, version));
  co_return co_await load(std::move(subject), id);
}

Task<Outcome<Encoding>> Schemas::encoding(const EncodingSpec& spec, const std::string& topic, RecordPart part,
                                          bool may_register) {
  if (spec.format && !has_schema(*spec.format)) co_return Encoding{*spec.format};
  if (!registry_) co_return reject(kSerializationFailed, registry_.error().message);
  const Lookup lookup{spec, topic, part, may_register};
  const bool has_text = !spec.schema.empty();
  auto task = spec.schema_id ? find_by_id(lookup) : (has_text ? find_by_text(lookup) : find_by_version(lookup));
  const Result<Encoding> found = co_await std::move(task);
  if (!found) co_return std::unexpected(registry_error(found.error()));
  if (spec.format && spec.format != found->format) {
    co_return reject(kInvalidSchema, fmt::format("Schema {} is of type {}", found->schema_id, found->schema->type()));
  }
  co_return *found;
}

Task<Result<>> Schemas::append_field(std::string& out, const client::ConsumerRecord& record, RecordPart part,
                                     Format format) {
  const std::optional<Bytes>& field = part == RecordPart::kKey ? record.key : record.value;
  out += part == RecordPart::kKey ? R"(,"key":)" : R"(,"value":)";
  if (!field) {
    out += "null";
    co_return Result<>();
  }
  if (!has_schema(format)) co_return append_plain_field(out, format, *field);
  if (!registry_) co_return fail(registry_.error());
  DOHLE_CO_ASSIGN(const auto tag, serde::read_schema_tag(part, *field, serde::schema_header(part, record.headers)));
  const std::string subject = fmt::format("{}-{}", record.topic, part == RecordPart::kKey ? "key" : "value");
  DOHLE_CO_ASSIGN(const registry::RegisteredSchema found, co_await registry_->schema(tag, subject));
  co_return append_schema_field(out, *found.parsed, tag, *field);
}

Task<Outcome<>> Schemas::append_record(std::string& out, const client::ConsumerRecord& record, Formats formats,
                                       OnUndecodable on_undecodable) {
  const std::size_t start = out.size();
  out += R"({"topic":)";
  append_quoted(out, record.topic);
  const std::size_t fields_start = out.size();
  const Result<> key = co_await append_field(out, record, RecordPart::kKey, formats.key);
  Result<> decoded = key;
  if (key) decoded = co_await append_field(out, record, RecordPart::kValue, formats.value);
  if (!decoded) {
    const Error& cause = decoded.error();
    const bool is_undecodable = cause.code == Errc::kMalformed || cause.code == Errc::kNotFound;
    const std::string message =
        fmt::format("Cannot read the {} at offset {} of {}-{} as {}: {}", key ? "value" : "key", record.offset,
                    record.topic, record.partition, format_name(key ? formats.value : formats.key), cause.message);
    if (!is_undecodable || on_undecodable == OnUndecodable::kFail) {
      out.resize(start);
      co_return reject(is_undecodable ? kSerializationFailed : registry_error(cause).code, message);
    }
    out.resize(fields_start);
    out += R"(,"error":)";
    append_quoted(out, replace_invalid_utf8(message));
  }
  fmt::format_to(std::back_inserter(out), R"(,"partition":{},"offset":{})", record.partition, record.offset);
  if (record.delivery_count > 0) out += fmt::format(R"(,"delivery_count":{})", record.delivery_count);
  if (config_.has_extra_fields) {
    fmt::format_to(std::back_inserter(out), R"(,"timestamp":{})", record.timestamp_ms);
    append_headers(out, record.headers);
  }
  out += '}';
  co_return Outcome<>();
}

}  // namespace dohle::rest
