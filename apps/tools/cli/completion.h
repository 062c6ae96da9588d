// Decides what can follow on a command line, from the command's syntax. No I/O.
#pragma once

#include <cstdint>

#include "cli/options.h"

namespace dohle::app {

struct Completion {
  enum class Kind : std::uint8_t {
    kWords,
    kFiles,
    kProfiles,
    kTopics,
    kGroups,
    kBrokers,
    kUsers,
    kSubjects,
    kConnectors
  };
  Kind kind = Kind::kWords;
  Names words;           // for kWords; not yet filtered by what has been typed
  Arguments connection;  // the arguments that select the cluster
};

// `arguments` follow the command's name. The last one is being typed, and may be empty.
[[nodiscard]] Completion complete_arguments(const CommandSyntax& syntax, const Arguments& arguments);

}  // namespace dohle::app
