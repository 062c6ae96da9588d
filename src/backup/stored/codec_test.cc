#include <backup/stored/codec.h>

#include <string>

#include <base/crc32c.h>
#include <gtest/gtest.h>

namespace dohle::backup {
namespace {

Codec codec_with(char key) { return Codec::encrypting(true, std::string(32, key)).value(); }

TEST(BackupCodec, DistinguishesAWrongKeyFromDamage) {
  const std::string plain = encode_manifest({.schemas_topic = "secret"});
  const std::string stored = codec_with('a').encrypt_frames("key", plain).value();
  EXPECT_FALSE(stored.contains("secret"));
  EXPECT_EQ(Codec::encrypting(false, std::string(32, 'a') + "\r\n")->decrypt_frames("key", stored, 2).value(), plain);
  EXPECT_EQ(codec_with('b').decrypt_frames("key", stored, 2).error().code, Errc::kInvalidConfig);
  EXPECT_EQ(Codec().decrypt_frames("key", stored, 2).error().code, Errc::kInvalidConfig);
  EXPECT_EQ(codec_with('a').decrypt_frames("key", plain, 2).error().code, Errc::kInvalidConfig);
  EXPECT_EQ(codec_with('a').decrypt_frames("renamed", stored, 2).error().code, Errc::kCorrupt);
  for (std::size_t at = 0; at < stored.size(); ++at) {
    std::string changed = stored;
    changed[at] ^= 1;
    EXPECT_EQ(codec_with('a').decrypt_frames("key", changed, 2).error().code, Errc::kCorrupt) << at;
  }
}

TEST(BackupCodec, AuthenticatesAChunkAndItsPlace) {
  const Codec codec = codec_with('a');
  Pack pack{"pack", {{.batch_bytes = 6}}};
  std::string stored = codec.encode_pack(pack, "secret").value();
  Chunk& chunk = pack.chunks.front();
  std::string buffer;
  EXPECT_EQ(as_text(codec.decode_chunk("pack", chunk, as_bytes(stored), buffer).value()), "secret");
  EXPECT_FALSE(codec.decode_chunk("other", chunk, as_bytes(stored), buffer));
  stored[14] ^= 1;
  chunk.crc32c = crc32c(as_bytes(stored));
  EXPECT_FALSE(codec.decode_chunk("pack", chunk, as_bytes(stored), buffer));
}

}  // namespace
}  // namespace dohle::backup
