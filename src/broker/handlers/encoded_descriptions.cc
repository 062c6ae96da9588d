#include "handlers/encoded_descriptions.h"

#include <utility>

namespace dohle::broker {

void EncodedDescriptions::add(protocol::DescribeConfigsResponse::DescribeConfigsResult result, std::int16_t version) {
  // Only whole messages have an encoder. Before the result are the throttle time and a count, and after it the tags.
  protocol::DescribeConfigsResponse single;
  single.results.push_back(std::move(result));
  protocol::Writer writer;
  single.encode(writer, version);
  const bool is_flexible = version >= protocol::DescribeConfigsResponse::kFirstFlexible;
  const Bytes rest = writer.bytes().subspan(is_flexible ? 5 : 8);
  chunk_.write_raw(rest.first(rest.size() - (is_flexible ? 1 : 0)));
  ++count_;

  constexpr std::size_t kChunkBytes = 64U << 10U;
  if (chunk_.size() < kChunkBytes) return;
  full_chunks_.emplace_back(Slice::copy_of(chunk_.bytes()));
  chunk_ = protocol::Writer();
}

void EncodedDescriptions::encode(protocol::Writer& writer, std::int16_t version) const {
  const bool is_flexible = version >= protocol::DescribeConfigsResponse::kFirstFlexible;
  writer.write(throttle_time_ms);
  if (is_flexible) {
    writer.write_uvarint(count_ + 1);
  } else {
    writer.write(count_);
  }
  writer.insert(full_chunks_);
  writer.write_raw(chunk_.bytes());
  if (is_flexible) writer.write_uvarint(0);
}

}  // namespace dohle::broker
