// The admin on its shard.
#pragma once

#include <cstdint>

#include <client/admin.h>
#include <client/requests.h>
#include <dohle/admin.h>

#include "loop_core.h"

namespace dohle::v1::detail {

class OwnAdmin final : public Tenant {
 public:
  OwnAdmin(runtime::Shard& shard, const client::ClientConfig& config) : Tenant(shard, config), admin_(cluster_) {}
  [[nodiscard]] client::Admin& admin() { return admin_; }

 private:
  client::Admin admin_;
};

class AdminCore : public ClientCore<OwnAdmin> {
 public:
  using ClientCore::ClientCore;
};

}  // namespace dohle::v1::detail
