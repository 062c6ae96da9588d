// Manifests, indexes and keys. The input is also framed with a valid checksum, so that the parsers of the bodies run.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <backup/stored/archive.h>
#include <base/check.h>
#include <base/crc32c.h>

namespace {

std::string framed(std::string_view magic, dohle::Bytes body) {
  std::vector<std::uint8_t> out(magic.begin(), magic.end());
  dohle::append_be<std::int64_t>(out, 1);
  dohle::append_be<std::uint64_t>(out, body.size());
  out.insert(out.end(), body.begin(), body.end());
  dohle::append_be<std::int64_t>(out, dohle::crc32c(out));
  return std::string(dohle::as_text(out));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace backup = dohle::backup;
  const dohle::Bytes input(data, size);
  const std::string_view text = dohle::as_text(input);
  static_cast<void>(backup::decode_manifest(text));
  static_cast<void>(backup::parse_manifest_key(text));
  static_cast<void>(backup::run_of_data_key(text));
  static_cast<void>(backup::decode_summary(framed("DOHLESUM", input)));
  const std::string index = framed("DOHLEIDX", input);
  if (const auto read = backup::decode_index(index)) DOHLE_CHECK(backup::encode_index(*read) == index);
  const std::vector<std::uint8_t> empty_summary(72);
  if (const auto read = backup::decode_manifest(framed("DOHLESUM", empty_summary) + framed("DOHLEMAN", input)))
    DOHLE_CHECK(backup::decode_manifest(backup::encode_manifest(*read)).has_value());
  return 0;
}
