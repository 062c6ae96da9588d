// Ports for servers that must know each other's addresses before they start.
#pragma once

#include <cstdint>

#include <base/result.h>
#include <runtime/network.h>

namespace dohle::runtime {

// Listens on `endpoint`, and returns its port, which the kernel chooses if it is 0. The next Network::listen() of this
// process for the same host name and that port takes over the socket, with the connections that have arrived meanwhile.
// kAddressInUse if the port is taken. Blocks while it resolves the host; from any thread.
[[nodiscard]] Result<std::uint16_t> reserve_port(const Endpoint& endpoint);

}  // namespace dohle::runtime
