// File descriptors that a server keeps for its files and for connections to other nodes. Process-wide; any thread may
// call these functions.
#pragma once

namespace dohle::runtime {

// From now on, a call that runs out of descriptors uses a spare one. If none is left, a file operation waits for a
// descriptor and does not fail, because storage cannot undo every operation halfway.
void reserve_descriptors();

// True while the process is close to its limit, or has used a spare descriptor that it cannot replace yet. The caller
// should then close what it can. Replaces used spares. Always false without reserve_descriptors().
[[nodiscard]] bool is_short_of_descriptors();

}  // namespace dohle::runtime
