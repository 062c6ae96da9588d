// SegmentEncoder: turns the batches of a local segment into the content of its three objects. It verifies the batches
// and builds the offset and time indexes from them, because the local index files have no checksum. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <records/batch.h>
#include <storage/tiered_log.h>
#include <tiering/manifest.h>

namespace dohle::tiering {

enum class Compression : std::uint8_t { kNever, kAlways, kUnlessBatchesAre };

struct EncodingConfig {
  std::uint32_t chunk_size = 4U << 20U;
  Compression compression = Compression::kNever;
  std::string key_pair = {};  // empty: no encryption
};

class SegmentEncoder {
 public:
  [[nodiscard]] static Result<SegmentEncoder> make(SegmentEvent started, const EncodingConfig& config,
                                                   const KeyRing& keys);

  // In order. kCorrupt for a batch with a wrong checksum or impossible offsets.
  [[nodiscard]] Result<> add(const records::BatchView& batch);
  // kCorrupt unless the batches have filled the segment.
  [[nodiscard]] Result<> finish_log();
  // The next bytes of the .log object. Discarding them keeps their memory: new pages cost more than the encoding.
  [[nodiscard]] std::string_view output() const { return output_; }
  void discard_output(std::size_t bytes) { output_.erase(0, bytes); }
  [[nodiscard]] bool has_transactions() const { return has_transactions_; }

  struct Trailer {
    std::string indexes;
    std::string manifest;
  };
  // After finish_log(). `state` is that at the segment's end.
  [[nodiscard]] Result<Trailer> finish(const storage::LogState& state, std::string_view transaction_index);

 private:
  SegmentEncoder(SegmentEvent started, Compression compression);
  void add_index_entries(Offset last_offset);
  void add_time_entry();
  [[nodiscard]] Result<> encode_pending();

  SegmentEvent started_;
  Compression compression_;
  ChunkCodec codec_;
  Manifest manifest_;
  std::string pending_;  // less than a chunk
  std::string output_;
  std::uint64_t position_ = 0;
  Offset next_offset_;
  bool has_transactions_ = false;
  std::vector<std::uint8_t> offset_index_;
  std::vector<std::uint8_t> time_index_;
  std::uint64_t indexed_position_ = 0;
  std::int64_t indexed_timestamp_ = -1;
  std::int64_t max_timestamp_ = -1;
  Offset offset_of_max_timestamp_;
};

}  // namespace dohle::tiering
