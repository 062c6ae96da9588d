// A channel to the controller of this process, without a quorum.
#pragma once

#include <controller/core/controller_messages.h>
#include <metadata/controller.h>
#include <metadata/controller_channel.h>

namespace dohle::metadata {

// `controller` lives on `shard` and must outlive the channel's calls.
class InProcessChannel final : public ControllerChannel {
 public:
  InProcessChannel(runtime::Shard& shard, Controller& controller) : shard_(shard), controller_(controller) {}

#define DOHLE_X(name)                                                                                        \
  runtime::Task<Result<protocol::name##Response>> send(const protocol::name##Request& request,               \
                                                       ControllerRequestContext context) override {          \
    context.from_this_node |= !is_forwarded(protocol::name##Request::kApiKey);                               \
    co_return co_await runtime::submit_to(shard_, [this, &request, context = std::move(context)]() mutable { \
      return controller_.handle(request, std::move(context));                                                \
    });                                                                                                      \
  }
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

 private:
  runtime::Shard& shard_;
  Controller& controller_;
};

}  // namespace dohle::metadata
