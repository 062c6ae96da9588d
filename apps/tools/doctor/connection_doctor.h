// dohle doctor --bootstrap-server: says in a sentence why a client cannot use a cluster.
#pragma once

#include "cli/arguments.h"

namespace dohle::app {

// 0 if the client can, else 1.
int run_connection_doctor(const Arguments& arguments);

}  // namespace dohle::app
