// Codec: compresses and encrypts the objects of an archive. No I/O; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <backup/stored/format.h>

namespace dohle::backup {

class Codec {
 public:
  // Neither compresses nor encrypts. Every codec reads compressed chunks.
  Codec() = default;
  explicit Codec(bool compresses) : compresses_(compresses) {}
  // `key_file` is the file's content, of which the white space at both ends is ignored. kInvalidConfig if it is short.
  [[nodiscard]] static Result<Codec> encrypting(bool compresses, std::string_view key_file);

  [[nodiscard]] bool encrypts() const { return !secret_.empty(); }
  [[nodiscard]] bool is_identity() const { return !compresses_ && !encrypts(); }

  // `batches` has the `batch_bytes` of each chunk, one after another. Sets the fields that describe the stored bytes.
  [[nodiscard]] Result<std::string> encode_pack(Pack& pack, std::string batches) const;
  // The chunk's batches: either `stored` itself, or in `buffer`. kCorrupt if they are damaged.
  [[nodiscard]] Result<Bytes> decode_chunk(std::string_view key, const Chunk& chunk, Bytes stored,
                                           std::string& buffer) const;

  // For the manifest or index with this key.
  [[nodiscard]] Result<std::string> encrypt_frames(std::string_view key, std::string frames) const;
  // Ignores what follows `max_frames`. kInvalidConfig for a wrong, missing or superfluous encryption key.
  [[nodiscard]] Result<std::string> decrypt_frames(std::string_view key, std::string_view stored,
                                                   std::size_t max_frames) const;

 private:
  [[nodiscard]] std::string derive(std::string_view label) const;

  bool compresses_ = false;
  std::string secret_;
};

}  // namespace dohle::backup
