// `dohle init`: reads and writes the folder whose content src/init decides.
#pragma once

#include "tools/cli/arguments.h"

namespace dohle::app {

int run_init(const Arguments& arguments);

}  // namespace dohle::app
