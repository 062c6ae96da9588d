// A manifest, a zero byte, the .indexes object, and then the .log object: everything that a reader gets from the store.
// The first part is also read as the name of an object.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <tiering/object_names.h>
#include <tiering/segment_reader.h>

namespace {

using namespace dohle;
using namespace dohle::tiering;

constexpr std::uint32_t kMaxFuzzedSegmentBytes = 1U << 20U;

void walk(const RemoteSegment& segment, const SegmentIndexes& indexes, const std::string& log, Offset from) {
  BatchWalker walker(segment, indexes, from, segment.end);
  while (!walker.is_done()) {
    const Extent wanted = walker.wanted(100);
    if (wanted.size == 0 || wanted.end() > log.size()) std::abort();
    if (!walker.advance(as_bytes(log).subspan(wanted.position, wanted.size))) return;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest = as_text(Bytes(data, size));
  const std::string_view text = rest.substr(0, rest.find('\0'));
  if (const auto described = parse_described_segment(text); described && !described->segment.is_valid()) std::abort();
  const ObjectNames names("", "t", {});
  static_cast<void>(names.parse(names.folder() + std::string(text)));
  const auto manifest = parse_manifest(text);
  if (!manifest || text.size() == size || manifest->chunks.segment_size > kMaxFuzzedSegmentBytes) return 0;
  rest.remove_prefix(text.size() + 1);
  const RemoteSegment segment{
      .end = Offset(1000), .size = manifest->chunks.segment_size, .epochs = {{LeaderEpoch(0), Offset(0)}}};
  const auto indexes = SegmentIndexes::decode(segment, *manifest, rest.substr(0, manifest->indexes_size()), KeyRing());
  if (!indexes) return 0;
  rest.remove_prefix(manifest->indexes_size());
  std::string log;
  for (std::size_t number = 0; number < indexes->chunks.count(); ++number) {
    const Extent stored = indexes->chunks.stored(number);
    if (stored.end() > rest.size()) return 0;
    const auto chunk = indexes->codec.decode(std::string(rest.substr(stored.position, stored.size)),
                                             indexes->chunks.original(number).size);
    if (!chunk) return 0;
    log += *chunk;
  }
  for (const Offset from : {Offset(0), Offset(7), indexes->search_start(5)}) walk(segment, *indexes, log, from);
  return 0;
}
