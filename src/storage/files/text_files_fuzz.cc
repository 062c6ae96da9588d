// The text files of a log directory, and .dohle-local-start.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <base/check.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/memory_file_system.h>

#include "files/checkpoint_file.h"
#include "files/clean_marker.h"
#include "files/local_start_file.h"
#include "files/log_files.h"
#include "files/partition_metadata.h"
#include "files/settled_clock_file.h"
#include "storage/meta_properties.h"

namespace dohle::storage {
namespace {

// A value is accepted only from the exact bytes that its writer produces.
void check_files_with_checksums(std::string_view content) {
  const runtime::ManualClock clock;
  runtime::MemoryFileSystem files(clock);
  const std::string clock_path = "d/.dohle-clock";
  const std::string start_path = runtime::join_path("d", kLocalStartFile);
  DOHLE_CHECK(files.create_directories("d") && runtime::write_file_atomically(files, clock_path, content) &&
              runtime::write_file_atomically(files, start_path, content));
  if (const auto wall_ms = read_settled_clock(files, "d")) {
    DOHLE_CHECK(*wall_ms > 0 && write_settled_clock(files, "d", *wall_ms));
    DOHLE_CHECK(runtime::read_file(files, clock_path).value() == content);
  }
  if (const Offset start = read_local_start(files, "d"); start != Offset(0)) {
    DOHLE_CHECK(write_local_start(files, "d", start) && runtime::read_file(files, start_path).value() == content);
  }
}

}  // namespace
}  // namespace dohle::storage

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::storage;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  // What parses must parse again to the same after being written.
  if (const auto offsets = parse_offset_checkpoint(text)) {
    if (parse_offset_checkpoint(format_offset_checkpoint(*offsets)) != *offsets) std::abort();
  }
  if (const auto epochs = parse_epoch_checkpoint(text)) {
    if (parse_epoch_checkpoint(format_epoch_checkpoint(*epochs)) != *epochs) std::abort();
    if (parse_epoch_checkpoint(format_checksummed_epoch_checkpoint(*epochs)) != *epochs) std::abort();
  }
  if (const auto id = parse_partition_metadata(text)) {
    if (parse_partition_metadata(format_partition_metadata(*id)) != *id) std::abort();
  }
  if (const auto directory = parse_partition_directory(text); directory && directory->kind == DirectoryKind::kLive) {
    if (parse_partition_directory(partition_directory_name(directory->partition))->partition != directory->partition) {
      std::abort();
    }
  }
  static_cast<void>(parse_meta_properties(text));
  static_cast<void>(parse_clean_marker(text));
  check_files_with_checksums(text);
  return 0;
}
