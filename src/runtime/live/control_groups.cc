#include "control_groups.h"

#include <algorithm>
#include <sstream>
#include <string_view>

#include <base/ascii.h>

namespace dohle::runtime {
namespace {

// The number at the start of `text`. Nothing for "max" and -1, which mean no limit.
std::optional<std::uint64_t> leading_limit(std::string_view text) {
  const auto number = parse_number<std::int64_t>(text.substr(0, text.find_first_of(" \n")));
  if (!number || *number <= 0) return std::nullopt;
  return static_cast<std::uint64_t>(*number);
}

// The path of this process's group in the v1 hierarchy of `controller`, or in the v2 hierarchy if that is empty.
// Each line of `membership` is ID:CONTROLLER,CONTROLLER:PATH.
std::string own_control_group(const std::string& membership, const std::string& controller) {
  std::istringstream lines(membership);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    if (controllers.contains("," + controller + ",")) return line.substr(second + 1);
  }
  return {};
}

// `limit_in` returns the limit of the group with the given directory.
template <typename LimitIn>
std::optional<std::uint64_t> smallest_group_limit(const KernelFileReader& read, const std::string& controller,
                                                  const LimitIn& limit_in) {
  const std::string membership = read("/proc/self/cgroup");
  std::optional<std::uint64_t> out;
  const auto visit = [&](const std::string& directory) {
    if (const auto limit = limit_in(directory)) out = std::min(out.value_or(*limit), *limit);
  };
  for (const std::string& hierarchy : {std::string(), controller}) {
    const std::string root = hierarchy.empty() ? "/sys/fs/cgroup" : "/sys/fs/cgroup/" + hierarchy;
    std::string group = own_control_group(membership, hierarchy);
    for (; group.starts_with('/') && group.size() > 1; group.resize(group.rfind('/'))) visit(root + group);
    visit(root);  // a container sees its own group here
  }
  return out;
}

}  // namespace

std::optional<std::uint64_t> control_group_memory(const KernelFileReader& read) {
  return smallest_group_limit(read, "memory", [&read](const std::string& directory) {
    const auto limit = leading_limit(read(directory + "/memory.max"));
    return limit ? limit : leading_limit(read(directory + "/memory.limit_in_bytes"));
  });
}

std::optional<std::uint64_t> control_group_processors(const KernelFileReader& read) {
  return smallest_group_limit(read, "cpu", [&read](const std::string& directory) -> std::optional<std::uint64_t> {
    const std::string v2 = read(directory + "/cpu.max");  // QUOTA PERIOD
    const auto quota = leading_limit(v2.empty() ? read(directory + "/cpu.cfs_quota_us") : v2);
    const auto period =
        leading_limit(v2.empty() ? read(directory + "/cpu.cfs_period_us") : v2.substr(v2.find(' ') + 1));
    if (!quota || !period) return std::nullopt;
    return (*quota + *period - 1) / *period;
  });
}

}  // namespace dohle::runtime
