// The clients of the scenario cluster_backup.
#pragma once

#include <memory>

#include "client_program.h"

namespace dohle::scenarios {

[[nodiscard]] std::unique_ptr<ClientProgram> make_transfers(ClientSurroundings surroundings);
[[nodiscard]] std::unique_ptr<ClientProgram> make_backup(ClientSurroundings surroundings);

}  // namespace dohle::scenarios
