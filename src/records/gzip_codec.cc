// gzip: read by ISA-L, in half of zlib's time, and written by zlib, whose levels are Kafka's. Like Java's reader:
// members may follow one another, and what follows the last one is ignored.
#include <algorithm>
#include <memory>

#include <isa-l/igzip_lib.h>
#include <zlib.h>

#include <base/check.h>

#include "codec_engine.h"

namespace dohle::records {

namespace {

constexpr int kGzipWindowBits = 15 + 16;  // the largest window, gzip header and trailer

// Both libraries count in unsigned int.
constexpr std::size_t kMaxStep = std::size_t{1} << 30U;

class GzipEngine final : public DecompressEngine {
 public:
  Result<> open(Bytes input, std::int8_t /*magic*/) override {
    input_ = input;
    begin_ = input.data();
    first_member_ = true;
    if (!is_member(input_)) return fail(Errc::kUndecodable, "no gzip stream");
    begin_member();
    return {};
  }

  Result<Bytes> next_chunk() override {
    std::size_t filled = 0;
    while (!done_ && filled == 0) {
      const std::uint8_t* const end = input_.data() + input_.size();
      state_->next_in = const_cast<std::uint8_t*>(input_.data());
      state_->avail_in = static_cast<std::uint32_t>(std::min(input_.size(), kMaxStep));
      state_->next_out = chunk_.data();
      state_->avail_out = static_cast<std::uint32_t>(chunk_.size());
      const int status = ::isal_inflate(state_.get());
      // At the end of a member it gives back what it has read ahead, in calls before this one too.
      if (state_->next_in < begin_ || state_->next_in > end) return fail(Errc::kUndecodable, "a bad gzip stream");
      input_ = Bytes(state_->next_in, end);
      filled = chunk_.size() - state_->avail_out;
      if (status == ISAL_DECOMP_OK && state_->block_state == ISAL_BLOCK_FINISH) {
        end_member();
      } else if (status != ISAL_DECOMP_OK || (filled == 0 && input_.empty())) {
        // What follows the last member need not be one.
        if (first_member_ || filled > 0 || state_->total_out > 0) return fail(Errc::kUndecodable, "a bad gzip stream");
        done_ = true;
      }
    }
    return Bytes(chunk_).first(filled);
  }

 private:
  static bool is_member(Bytes bytes) {
    return bytes.size() >= 10 && bytes[0] == 0x1f && bytes[1] == 0x8b && bytes[2] == Z_DEFLATED;
  }
  void begin_member() {
    done_ = false;
    ::isal_inflate_reset(state_.get());
    state_->crc_flag = ISAL_GZIP;
  }
  void end_member() {
    first_member_ = false;
    done_ = !is_member(input_);
    if (!done_) begin_member();
  }

  std::unique_ptr<inflate_state> state_ = [] {
    auto state = std::make_unique<inflate_state>();
    ::isal_inflate_init(state.get());
    return state;
  }();
  std::vector<std::uint8_t> chunk_ = std::vector<std::uint8_t>(kChunkBytes);
  Bytes input_;
  const std::uint8_t* begin_ = nullptr;  // of the whole input
  bool first_member_ = true;
  bool done_ = false;
};

class GzipCompressor final : public Compressor {
 public:
  GzipCompressor(int level, std::vector<std::uint8_t>& out) : out_(out), chunk_(kChunkBytes) {
    constexpr int kDefaultMemory = 8;
    DOHLE_CHECK(::deflateInit2(&stream_, level, Z_DEFLATED, kGzipWindowBits, kDefaultMemory, Z_DEFAULT_STRATEGY) ==
                Z_OK);
  }
  GzipCompressor(const GzipCompressor&) = delete;
  GzipCompressor& operator=(const GzipCompressor&) = delete;
  ~GzipCompressor() override { ::deflateEnd(&stream_); }

  void write(Bytes bytes) override {
    while (!bytes.empty()) {
      const Bytes part = bytes.first(std::min(bytes.size(), kMaxStep));
      run(part, Z_NO_FLUSH);
      bytes = bytes.subspan(part.size());
    }
  }
  void finish() override { run({}, Z_FINISH); }

 private:
  void run(Bytes bytes, int flush) {
    stream_.next_in = const_cast<Bytef*>(bytes.data());
    stream_.avail_in = static_cast<uInt>(bytes.size());
    do {
      stream_.next_out = chunk_.data();
      stream_.avail_out = static_cast<uInt>(chunk_.size());
      DOHLE_CHECK(::deflate(&stream_, flush) != Z_STREAM_ERROR);
      out_.insert(out_.end(), chunk_.data(), stream_.next_out);
    } while (stream_.avail_out == 0);
  }

  std::vector<std::uint8_t>& out_;
  z_stream stream_{};
  std::vector<std::uint8_t> chunk_;
};

}  // namespace

std::unique_ptr<DecompressEngine> make_gzip_decompressor() { return std::make_unique<GzipEngine>(); }

std::unique_ptr<Compressor> make_gzip_compressor(std::optional<int> level, std::vector<std::uint8_t>& out) {
  return std::make_unique<GzipCompressor>(level.value_or(Z_DEFAULT_COMPRESSION), out);
}

}  // namespace dohle::records
