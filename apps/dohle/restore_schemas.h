// Checks that the target's Schema Registry decodes restored records as the source's did.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "dohle/backup_commands.h"

namespace dohle::app {

// A sentence about a record of `topics` whose schema id has another schema, or none, in the target's registry. Both the
// point and the target have the registry's topic. Reads the records of `topics` only if some id differs.
[[nodiscard]] runtime::Task<Result<std::optional<std::string>>> find_schema_conflict(ArchiveSession session,
                                                                                     const backup::Manifest& manifest,
                                                                                     std::vector<std::string> topics);

}  // namespace dohle::app
