#include <tiering/chunks.h>

#include <algorithm>

#include <fmt/format.h>
#include <zstd.h>

namespace dohle::tiering {

Result<> compress_frame(Bytes content, std::string& out) {
  const std::size_t at = out.size();
  out.resize(at + ZSTD_compressBound(content.size()));
  const std::size_t size =
      ZSTD_compress(out.data() + at, out.size() - at, content.data(), content.size(), ZSTD_CLEVEL_DEFAULT);
  if (ZSTD_isError(size) != 0) return fail(Errc::kInternal, ZSTD_getErrorName(size));
  out.resize(at + size);
  return {};
}

Result<std::string> decompress_frame(Bytes frame, std::size_t max_bytes) {
  // The values for an error and for an unknown size are the two largest.
  const std::uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > max_bytes) return fail(Errc::kCorrupt, "a zstd frame has an invalid size");
  std::string content(size, '\0');
  if (ZSTD_decompress(content.data(), content.size(), frame.data(), frame.size()) != size) {
    return fail(Errc::kCorrupt, "a zstd frame does not decompress");
  }
  return content;
}

Result<> ChunkCodec::encode(Bytes chunk, std::string& out) const {
  if (!key && compresses) return compress_frame(chunk, out);
  if (!key) {
    out += as_text(chunk);
    return {};
  }
  std::string compressed;
  if (compresses) DOHLE_TRY(compress_frame(chunk, compressed));
  return key->encrypt(compresses ? as_bytes(compressed) : chunk, out);
}

Result<std::string> ChunkCodec::decode(std::string stored, std::size_t size) const {
  if (key) {
    DOHLE_ASSIGN(stored, key->decrypt(as_bytes(stored)));
  }
  if (compresses) {
    DOHLE_ASSIGN(stored, decompress_frame(as_bytes(stored), size));
  }
  if (stored.size() != size)
    return fail(Errc::kCorrupt, fmt::format("a chunk has {} bytes, not {}", stored.size(), size));
  return stored;
}

Extent ChunkIndex::original(std::size_t chunk) const {
  const std::uint64_t position = std::uint64_t{chunk_size} * chunk;
  return {position, std::min<std::uint64_t>(chunk_size, segment_size - position)};
}

Extent ChunkIndex::stored(std::size_t chunk) const {
  if (stored_ends.empty()) return {(std::uint64_t{chunk_size} + overhead) * chunk, original(chunk).size + overhead};
  const std::uint64_t position = chunk == 0 ? 0 : stored_ends[chunk - 1];
  return {position, stored_ends[chunk] - position};
}

}  // namespace dohle::tiering
