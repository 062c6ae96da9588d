// A position has a meaning only in the source that it was read from. A task stores that source's identity in the
// offset, and verifies it before it resumes. An offset without one is trusted: it comes from release 1.0, from a Java
// connector, or from the REST API, which removes the identity.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::connect {

// The member of an offset. Its value is a string, which Java's connectors ignore.
inline constexpr std::string_view kSourceIdentity = "source_identity";
// A task that fails with this code is not restarted automatically.
inline constexpr Errc kSourceChanged = Errc::kUnknownEpoch;

// The error for a source that was replaced or rewound: the evidence, and then the remedy.
[[nodiscard]] inline Error source_changed(const std::string& evidence) {
  return {kSourceChanged, evidence +
                              ". Stop the connector, then DELETE its offsets to copy everything again, or PATCH them "
                              "to declare where it continues"};
}

}  // namespace dohle::connect
