// Any text is read as each kind of file that users may edit, and what is accepted survives being written again.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>

#include "description.h"
#include "generated_text.h"
#include "secrets.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace init = dohle::init;
  const std::string text(dohle::as_text({data, size}));
  if (const auto description = init::parse_description(text))
    DOHLE_CHECK(init::parse_description(init::format_description(*description)).has_value());
  if (const auto secrets = init::parse_secrets(text))
    DOHLE_CHECK(init::parse_secrets(init::format_secrets(*secrets)).has_value());
  if (const auto merged = init::merge_generated(&text, "a=b\n"))
    DOHLE_CHECK(init::merge_generated(&*merged, "a=b\n").value() == *merged);
  return 0;
}
