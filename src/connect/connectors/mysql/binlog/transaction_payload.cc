#include "connectors/mysql/binlog/transaction_payload.h"

#include <zstd.h>

#include <algorithm>

#include "connectors/mysql/binlog/binlog_event.h"

namespace dohle::connect::debezium::mysql {

Result<TransactionPayload> TransactionPayload::open(std::string_view body) {
  constexpr std::uint64_t kCompressionField = 2;
  constexpr std::uint64_t kZstd = 0;
  constexpr std::uint64_t kUncompressed = 255;
  ByteCursor in(body);
  std::uint64_t compression = kUncompressed;
  while (const std::uint64_t field = in.packed()) {
    ByteCursor value(in.bytes(in.packed()));
    if (field == kCompressionField) compression = value.packed();
  }
  if (!in.ok() || (compression != kZstd && compression != kUncompressed)) {
    return fail(Errc::kMalformed, "the binlog has a transaction that is compressed in an unknown way");
  }
  TransactionPayload out;
  out.input_ = in.rest();
  if (compression == kZstd) out.decoder_.reset(ZSTD_createDCtx(), ZSTD_freeDCtx);
  return out;
}

Result<> TransactionPayload::fill(std::size_t size) {
  constexpr std::size_t kStep = std::size_t{1} << 20U;  // memory follows the real output, not the claimed size
  while (event_.size() < size) {
    const std::size_t before = event_.size();
    const std::size_t wanted = std::min(size - before, kStep);
    std::size_t used = std::min(wanted, input_.size());
    if (decoder_) {
      event_.resize(before + wanted);
      ZSTD_inBuffer from{input_.data(), input_.size(), 0};
      ZSTD_outBuffer to{event_.data() + before, wanted, 0};
      if (ZSTD_isError(ZSTD_decompressStream(static_cast<ZSTD_DCtx*>(decoder_.get()), &to, &from)) != 0) {
        return fail(Errc::kMalformed, "the binlog has a transaction that cannot be decompressed");
      }
      event_.resize(before + to.pos);
      used = from.pos;
    } else {
      event_ += input_.substr(0, used);
    }
    input_.remove_prefix(used);
    if (used == 0 && event_.size() == before) break;
  }
  return {};
}

Result<std::string_view> TransactionPayload::next() {
  constexpr std::size_t kSizeOffset = 9;
  constexpr std::size_t kMaxEventSize = (std::size_t{1} << 30U) + 1024;  // the largest max_allowed_packet
  event_.clear();
  DOHLE_TRY(fill(kEventHeaderSize));
  if (event_.size() == kEventHeaderSize) {
    const std::size_t size = little_endian(std::string_view(event_).substr(kSizeOffset, 4));
    if (size <= kMaxEventSize) DOHLE_TRY(fill(size));
  }
  return event_;  // parse_event() rejects one that is incomplete
}

}  // namespace dohle::connect::debezium::mysql
