#include <serde/schema_tag.h>

#include <algorithm>

#include <base/hex.h>
#include <fmt/format.h>

namespace dohle::serde {
namespace {

constexpr std::size_t kGuidBytes = 17;
constexpr std::string_view kFirstMessage("\0", 1);

bool has_id(Bytes bytes) { return bytes.size() >= kIdBytes && bytes[0] == 0; }
bool has_positive_id(Bytes bytes) { return has_id(bytes) && load_be<std::int32_t>(bytes.data() + 1) > 0; }
bool is_valid_header(Bytes bytes) { return has_positive_id(bytes) || (bytes.size() >= kGuidBytes && bytes[0] == 1); }

}  // namespace

Bytes schema_header(RecordPart part, std::span<const records::Header> headers) {
  const auto last = std::ranges::find(headers.rbegin(), headers.rend(), header_name(part), &records::Header::key);
  return last == headers.rend() ? Bytes() : last->value.value_or(Bytes());
}

std::string id_prefix(std::int32_t id) {
  std::string out(kIdBytes, '\0');
  store_be(reinterpret_cast<std::uint8_t*>(out.data()) + 1, id);
  return out;
}

std::string SchemaTag::text() const {
  if (!is_guid()) return std::to_string(number());
  std::string out = hex_encode(id.substr(1));
  for (const std::size_t at : {20U, 16U, 12U, 8U}) out.insert(at, "-");
  return out;
}

Bytes SchemaTag::body(const registry::ParsedSchema& schema, Bytes field, std::vector<std::uint8_t>& buffer) const {
  if (!is_in_header || schema.type() != "PROTOBUF") return without_id(field);
  buffer.assign(indexes.begin(), indexes.end());
  buffer.insert(buffer.end(), field.begin(), field.end());
  return buffer;
}

Result<SchemaTag> read_schema_tag(RecordPart part, Bytes field, Bytes header) {
  if (is_valid_header(header)) {
    const std::size_t size = has_id(header) ? kIdBytes : kGuidBytes;
    const Bytes indexes = header.size() > size ? header.subspan(size) : as_bytes(kFirstMessage);
    return SchemaTag{part, as_text(header.first(size)), true, indexes};
  }
  if (has_id(field)) return SchemaTag{part, as_text(field.first(kIdBytes))};
  if (!header.empty()) return fail(Errc::kMalformed, fmt::format("the header {} has no id or GUID", header_name(part)));
  return fail(Errc::kMalformed, "it was not written with a Schema Registry: it does not begin with a zero and an id");
}

std::optional<SchemaTag> find_schema_tag(RecordPart part, Bytes field, std::span<const records::Header> headers) {
  const Bytes header = schema_header(part, headers);
  if (!is_valid_header(header) && !has_positive_id(field)) return std::nullopt;
  return *read_schema_tag(part, field, header);
}

}  // namespace dohle::serde
