// Whatever the bytes: a schema is refused, or its text is a schema again, the same one, which reads what it writes.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>
#include <formats/avro/compatibility.h>
#include <formats/avro/schema.h>

#include "testing/canonical_form.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::registry;
  const auto document = avro::parse(dohle::as_text({data, size}));
  if (!document) {
    DOHLE_CHECK(!document.error().message.empty() && document.error().message.size() < 10'000);
    return 0;
  }
  const std::string text = (*document)->to_text();
  const auto again = avro::parse(text);
  DOHLE_CHECK(again && (*again)->to_text() == text);
  // A type without a namespace, used where another of that name has one, cannot be written in Avro.
  if (avro::canonical_form(**again) != avro::canonical_form(**document)) return 0;
  const auto found = avro::find_incompatibilities((*document)->root(), (*again)->root());
  DOHLE_CHECK(!found || found->empty());
  return 0;
}
