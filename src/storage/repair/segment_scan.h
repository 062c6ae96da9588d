// SegmentScan: reads a segment file in steps, checks every batch, and finds where damage begins and ends. Blocks; any
// thread, one at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <runtime/file_system.h>
#include <storage/batch_scan.h>
#include <storage/damage.h>

#include "segment/buffered_file.h"

namespace dohle::storage {

struct DamagedBytes {
  OffsetSpan offsets;
  std::uint64_t position = 0;
  std::uint64_t size = 0;
  bool is_one_batch = false;
};

class SegmentScan {
 public:
  struct Setup {
    runtime::FileSystem& files;
    std::string path;
    std::shared_ptr<BufferedFile> buffer;  // may be null
    std::uint64_t size = 0;
    OffsetSpan offsets;  // from its base to the next segment's, or to the log end
    std::optional<LeaderEpoch> latest_epoch;
    Offset indexed_end;  // a file that ends before it has lost its tail
  };
  using Visitor = std::function<Result<>(const records::BatchView&)>;

  explicit SegmentScan(Setup setup) : setup_(std::move(setup)), next_(setup_.offsets.first) {}

  [[nodiscard]] const Setup& setup() const { return setup_; }
  [[nodiscard]] bool is_done() const { return position_ >= setup_.size && next_ >= setup_.indexed_end; }
  // Passes a few MiB of valid batches to `visit`, which may be empty. Stops behind the first damage, and returns it.
  [[nodiscard]] Result<std::optional<DamagedBytes>> advance(const Visitor& visit);
  // Copies the bytes of damage that advance() returned to a durable file.
  [[nodiscard]] Result<> save(const DamagedBytes& damage, const std::string& path) const;

 private:
  [[nodiscard]] Result<std::optional<records::BatchView>> next_valid(BatchFileReader& reader) const;
  [[nodiscard]] Result<std::optional<BatchPlace>> header_at(std::uint64_t position) const;
  [[nodiscard]] Result<DamagedBytes> skip_damage(BatchFileReader& reader);

  Setup setup_;
  runtime::FileRef file_;
  std::uint64_t position_ = 0;
  Offset next_;
};

}  // namespace dohle::storage
