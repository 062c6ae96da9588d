// The command line of a subcommand, without the program's and the subcommand's names.
#pragma once

#include <string>
#include <vector>

namespace dohle::app {

using Arguments = std::vector<std::string>;

}  // namespace dohle::app
