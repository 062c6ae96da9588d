// The last step of `dohle mirror --promote` and `--fail-over`.
#pragma once

#include <cstdint>

#include <base/properties.h>
#include <connect/mirror_promotion.h>

#include "tools/cli/tool.h"

namespace dohle::app {

// Promotes the selected mirror topics of the cluster that `target` reaches, and prints each. Returns the exit status.
// `gap` is that of connect::promote_mirror_topic().
[[nodiscard]] Checked<int> promote_topics(const PropertyMap& target, const connect::MirrorTopicSelection& selection,
                                          std::int64_t gap);

// Whether any of the selected topics is a mirror topic, or was one.
[[nodiscard]] Checked<bool> has_mirror_topics(const PropertyMap& target,
                                              const connect::MirrorTopicSelection& selection);
// The promotion of copies with their own offsets, which only lack some settings. Returns the exit status.
[[nodiscard]] Checked<int> promote_ordinary_copies(const PropertyMap& target,
                                                   const connect::DeferredSettings& settings);

}  // namespace dohle::app
