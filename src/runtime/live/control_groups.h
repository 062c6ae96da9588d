// The limits of the control groups (v1 and v2) that contain this process. Each is the smallest one between the
// process's own group and the root, or nothing if no group sets it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace dohle::runtime {

// Returns the content of a file in /proc or /sys, or an empty string if it cannot be read.
using KernelFileReader = std::function<std::string(const std::string& path)>;

// In bytes. Version 1 reports a number near 2^63 for no limit.
[[nodiscard]] std::optional<std::uint64_t> control_group_memory(const KernelFileReader& read);
// The CPU quota in processors, rounded up.
[[nodiscard]] std::optional<std::uint64_t> control_group_processors(const KernelFileReader& read);

}  // namespace dohle::runtime
