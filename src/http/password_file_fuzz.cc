// A password file in both formats, a hash, and an Authorization header.
#include <cstdint>

#include <base/check.h>
#include <http/server_security.h>
#include <runtime/memory/memory_shards.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::http;
  const std::string text(dohle::as_text({data, size}));
  for (const auto format : {PasswordFile::Format::kPlain, PasswordFile::Format::kJetty}) {
    static_cast<void>(PasswordFile::parse(text, format));
  }
  // The input would choose the cost of a hash of libcrypt.
  const auto hash = PasswordHash::parse(text);
  if (hash && hash->scheme != PasswordHash::Scheme::kCrypt) {
    DOHLE_CHECK(!hash->matches(text) || hash->scheme == PasswordHash::Scheme::kSha256);
  }
  const BasicAuthentication basic;
  const PasswordFile nobody;
  const Request request{.headers = {{"Authorization", text}}};
  PasswordVerifier verifier;
  dohle::runtime::MemoryShards shards(1);
  DOHLE_CHECK(!shards.run(0, [&] { return basic.check(request, nobody, verifier); }).is_admitted);
  return 0;
}
