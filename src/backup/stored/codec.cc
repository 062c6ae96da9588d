#include <backup/stored/codec.h>

#include <memory>
#include <optional>
#include <utility>

#include <base/crc32c.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <records/batch.h>
#include <security/aes_gcm.h>
#include <security/digest.h>
#include <zstd.h>

namespace dohle::backup {
namespace {

// No object has this key.
constexpr std::string_view kKeyIdLabel = "key id";

bool is_mostly_uncompressed(Bytes batches) {
  std::size_t uncompressed = 0;
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt))
    uncompressed += batch->is_compressed() ? 0 : batch->size_bytes();
  return uncompressed > batches.size() / 2;
}

// Keeps its memory for all chunks of a pack.
class ChunkCompressor {
 public:
  // A zstd frame that is valid until the next call; nothing unless it is smaller.
  std::optional<Bytes> compress(Bytes batches) {
    constexpr int kLevel = 1;
    if (!context_ || !is_mostly_uncompressed(batches)) return std::nullopt;
    if (frame_.size() < batches.size()) frame_.resize(batches.size());
    const std::size_t size =
        ZSTD_compressCCtx(context_.get(), frame_.data(), batches.size() - 1, batches.data(), batches.size(), kLevel);
    if (ZSTD_isError(size) != 0) return std::nullopt;
    return as_bytes(frame_).first(size);
  }

 private:
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(), &ZSTD_freeCCtx};
  std::string frame_;
};

Result<std::string> decompress_chunk(Bytes frame, std::size_t size) {
  // A block of 128 KiB takes at least four bytes.
  constexpr std::size_t kMaxRatio = std::size_t{32} << 10U;
  if (ZSTD_getFrameContentSize(frame.data(), frame.size()) != size || size / kMaxRatio > frame.size())
    return fail(Errc::kCorrupt, "a zstd frame has the wrong size");
  std::string batches(size, '\0');
  if (ZSTD_decompress(batches.data(), size, frame.data(), frame.size()) != size)
    return fail(Errc::kCorrupt, "a zstd frame does not decompress");
  return batches;
}

}  // namespace

Result<Codec> Codec::encrypting(bool compresses, std::string_view key_file) {
  // 32 random bytes may begin or end with white space.
  constexpr std::size_t kMinFileBytes = 32;
  constexpr std::size_t kMinSecretBytes = 24;
  Codec codec(compresses);
  codec.secret_ = trimmed(key_file);
  if (key_file.size() >= kMinFileBytes && codec.secret_.size() >= kMinSecretBytes) return codec;
  return fail(Errc::kInvalidConfig,
              "A key file must have at least 32 random bytes; create one with `openssl rand -base64 32`");
}

std::string Codec::derive(std::string_view label) const {
  return security::hmac_of(security::HashAlgorithm::kSha256, secret_, label);
}

Result<std::string> Codec::encode_pack(Pack& pack, std::string batches) const {
  const std::string data_key = encrypts() ? derive(pack.key) : "";
  ChunkCompressor compressor;
  std::string out;
  if (!is_identity()) out.reserve(batches.size() + (pack.chunks.size() * security::kGcmOverheadBytes));
  Bytes rest = as_bytes(batches);
  for (std::int64_t position = 0; Chunk& chunk : pack.chunks) {
    Bytes bytes = rest.first(static_cast<std::size_t>(chunk.batch_bytes));
    rest = rest.subspan(bytes.size());
    const auto compressed = compresses_ ? compressor.compress(bytes) : std::nullopt;
    bytes = compressed.value_or(bytes);
    if (encrypts() && !bytes.empty()) {
      DOHLE_TRY(security::gcm_encrypt({as_bytes(data_key), as_bytes(std::to_string(position))}, bytes, out));
      bytes = as_bytes(out).subspan(static_cast<std::size_t>(position));
    } else if (!is_identity()) {
      out += as_text(bytes);
    }
    chunk.is_compressed = compressed.has_value();
    chunk.position = position;
    chunk.size = std::ssize(bytes);
    chunk.crc32c = crc32c(bytes);
    position += chunk.size;
  }
  return is_identity() ? std::move(batches) : std::move(out);
}

Result<Bytes> Codec::decode_chunk(std::string_view key, const Chunk& chunk, Bytes stored, std::string& buffer) const {
  if (std::ssize(stored) != chunk.size) return fail(Errc::kCorrupt, "it is truncated");
  if (crc32c(stored) != chunk.crc32c)
    return fail(Errc::kCorrupt, fmt::format("the checksum of the bytes from {} on does not match", chunk.position));
  if (encrypts() && !stored.empty()) {
    DOHLE_ASSIGN(buffer,
                 security::gcm_decrypt({as_bytes(derive(key)), as_bytes(std::to_string(chunk.position))}, stored));
    stored = as_bytes(buffer);
  }
  if (!chunk.is_compressed) return stored;
  DOHLE_ASSIGN(buffer, decompress_chunk(stored, static_cast<std::size_t>(chunk.batch_bytes)));
  return as_bytes(buffer);
}

Result<std::string> Codec::encrypt_frames(std::string_view key, std::string frames) const {
  if (!encrypts()) return frames;
  std::string out;
  for (std::string_view rest = frames; !rest.empty();) {
    DOHLE_ASSIGN(const std::string_view frame, take_frame(rest));
    Envelope envelope{derive(kKeyIdLabel), {}};
    DOHLE_TRY(security::gcm_encrypt({as_bytes(derive(key)), as_bytes(key)}, as_bytes(frame), envelope.ciphertext));
    out += encode_envelope(envelope);
  }
  return out;
}

Result<std::string> Codec::decrypt_frames(std::string_view key, std::string_view stored, std::size_t max_frames) const {
  std::string out;
  for (; max_frames > 0 && !stored.empty(); --max_frames) {
    DOHLE_ASSIGN(const std::string_view frame, take_frame(stored));
    if (!is_envelope(frame)) {
      if (encrypts()) return fail(Errc::kInvalidConfig, "it is not encrypted; omit --key-file, or use a new location");
      out += frame;
      continue;
    }
    DOHLE_ASSIGN(const Envelope envelope, decode_envelope(frame));
    if (!encrypts()) return fail(Errc::kInvalidConfig, "it is encrypted; give its key with --key-file");
    if (envelope.key_id != derive(kKeyIdLabel))
      return fail(Errc::kInvalidConfig, "it was encrypted with another key than the one in --key-file");
    DOHLE_ASSIGN(const std::string plain,
                 security::gcm_decrypt({as_bytes(derive(key)), as_bytes(key)}, as_bytes(envelope.ciphertext)));
    out += plain;
  }
  return out;
}

}  // namespace dohle::backup
