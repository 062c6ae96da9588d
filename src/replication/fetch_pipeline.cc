#include <replication/fetch_pipeline.h>

#include <array>
#include <cstddef>
#include <utility>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/reader.h>

namespace dohle::replication {
namespace {

constexpr std::uint32_t kFetchPipelineTag = 10'006;
constexpr std::size_t kCursorMoveBytes = 2 * sizeof(std::int64_t);

Bytes pipeline_field(const protocol::UnknownTags& tags) {
  const auto* field = find_by(tags, &protocol::UnknownTag::tag, kFetchPipelineTag);
  return field == nullptr ? Bytes() : field->data.get();
}

}  // namespace

void set_pipeline_flag(protocol::UnknownTags& tags, PipelineFlag flag) {
  tags.push_back({kFetchPipelineTag, Blob::copy_of(std::array{std::to_underlying(flag)})});
}

bool has_pipeline_flag(const protocol::UnknownTags& tags, PipelineFlag flag) {
  const Bytes field = pipeline_field(tags);
  return field.size() == 1 && field.front() == std::to_underlying(flag);
}

void set_cursor_move(protocol::UnknownTags& tags, const CursorMove& move) {
  std::array<std::uint8_t, kCursorMoveBytes> field{};
  store_be(field.data(), move.from.value());
  store_be(field.data() + sizeof(std::int64_t), move.next.value());
  tags.push_back({kFetchPipelineTag, Blob::copy_of(field)});
}

std::optional<CursorMove> find_cursor_move(const protocol::UnknownTags& tags) {
  const Bytes field = pipeline_field(tags);
  if (field.size() != kCursorMoveBytes) return std::nullopt;
  Reader reader(field);
  return CursorMove{.from = Offset(reader.read<std::int64_t>()), .next = Offset(reader.read<std::int64_t>())};
}

}  // namespace dohle::replication
