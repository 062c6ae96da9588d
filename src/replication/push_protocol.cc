#include <replication/push_protocol.h>

#include <array>
#include <utility>
#include <variant>

#include <base/buffer.h>
#include <base/collections.h>

namespace dohle::replication {
namespace {

constexpr std::uint32_t kPushTag = 10'009;
constexpr std::size_t kPushOfferBytes = 20;
// Below this size, a copy costs less than a fragment that crosses shards and becomes a piece of a system call.
constexpr std::size_t kMaxCopiedPushBytes = 2048;

Bytes push_field(const protocol::UnknownTags& tags) {
  const auto* field = find_by(tags, &protocol::UnknownTag::tag, kPushTag);
  return field == nullptr ? Bytes() : field->data.get();
}

PushRow decode_push_row(Reader& reader) {
  PushRow row;
  row.id.topic.uuid = reader.read_uuid();
  row.id.partition = reader.read<std::int32_t>();
  row.token = PushToken{reader.read<std::uint64_t>()};
  row.leader_epoch = LeaderEpoch(reader.read<std::int32_t>());
  for (Offset* offset : {&row.from, &row.next, &row.high_watermark, &row.log_start}) {
    *offset = Offset(reader.read<std::int64_t>());
  }
  row.records = reader.read_bytes(reader.read<std::uint32_t>());
  return row;
}

}  // namespace

void add_push_offer(protocol::UnknownTags& tags, const PushOffer& offer) {
  std::array<std::uint8_t, kPushOfferBytes> field{};
  store_be(field.data(), std::to_underlying(offer.stream));
  store_be(field.data() + 8, offer.limits.max_frames);
  store_be(field.data() + 12, offer.limits.max_window_bytes);
  store_be(field.data() + 16, offer.limits.max_frame_bytes);
  tags.push_back({kPushTag, Blob::copy_of(field)});
}

std::optional<PushOffer> find_push_offer(const protocol::UnknownTags& tags) {
  Reader reader(push_field(tags));
  const PushOffer offer{.stream = StreamId{reader.read<std::uint64_t>()},
                        .limits = {.max_frames = reader.read<std::int32_t>(),
                                   .max_window_bytes = reader.read<std::int32_t>(),
                                   .max_frame_bytes = reader.read<std::int32_t>()}};
  const auto [frames, window_bytes, frame_bytes] = offer.limits;
  const bool is_valid = frames > 0 && window_bytes > 0 && std::cmp_greater(frame_bytes, kPushRowHeaderBytes);
  return reader.ok() && is_valid ? std::optional(offer) : std::nullopt;
}

void add_push_token(protocol::UnknownTags& tags, PushToken token) {
  std::array<std::uint8_t, sizeof(token)> field{};
  store_be(field.data(), std::to_underlying(token));
  tags.push_back({kPushTag, Blob::copy_of(field)});
}

PushToken find_push_token(const protocol::UnknownTags& tags) {
  return PushToken{Reader(push_field(tags)).read<std::uint64_t>()};
}

void encode_push_row(protocol::Writer& writer, const PushRow& row, const runtime::Fragments& records) {
  writer.write_uuid(row.id.topic.uuid);
  writer.write(row.id.partition);
  writer.write(std::to_underlying(row.token));
  writer.write(row.leader_epoch.value());
  for (const Offset offset : {row.from, row.next, row.high_watermark, row.log_start}) writer.write(offset.value());
  writer.write(static_cast<std::uint32_t>(runtime::size_of(records)));
  for (const runtime::Fragment& fragment : records) {
    const auto* slice = std::get_if<Slice>(&fragment);
    if (slice == nullptr || slice->size() > kMaxCopiedPushBytes) {
      writer.insert({fragment});
    } else {
      BufferHome::count_copy(slice->size());
      writer.write_raw(slice->bytes());
    }
  }
}

void PushRequest::encode(protocol::Writer& writer, std::int16_t /*version*/) const {
  writer.write(leader.value());
  writer.write(std::to_underlying(stream));
  writer.insert(rows);
}

Result<PushFrame> PushFrame::decode(Bytes body) {
  Reader reader(body);
  PushFrame frame{
      .leader = BrokerId(reader.read<std::int32_t>()), .stream = StreamId{reader.read<std::uint64_t>()}, .rows = {}};
  while (reader.remaining() > 0) {
    const PushRow& row = frame.rows.emplace_back(decode_push_row(reader));
    const bool has_offsets = row.from >= Offset(0) && row.next >= row.from && row.high_watermark >= Offset(0);
    const bool moves_with_records = row.records.empty() == (row.next == row.from);
    if (row.next != kNoOffset && !(has_offsets && moves_with_records)) reader.set_failed();
  }
  if (!reader.ok() || frame.stream == kNoStream) return fail(Errc::kMalformed, "a malformed replication frame");
  return frame;
}

void PushResponse::encode(protocol::Writer& writer) const {
  for (const Offset result : results) writer.write(result.value());
}

Result<PushResponse> PushResponse::decode(Reader& reader, std::int16_t /*version*/) {
  PushResponse response;
  response.results.reserve(reader.remaining() / sizeof(std::int64_t));
  while (reader.remaining() > 0) response.results.emplace_back(reader.read<std::int64_t>());
  if (!reader.ok()) return fail(Errc::kMalformed, "a malformed response to a replication frame");
  return response;
}

}  // namespace dohle::replication
