// ProducerIdControl: hands out blocks of producer ids, so that no id is ever given twice. Sans-I/O.
#pragma once

#include <cstdint>

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>

namespace dohle::metadata {

inline constexpr std::int32_t kProducerIdBlockSize = 1000;

struct ProducerIdBlock {
  std::int64_t first = 0;
  std::int32_t size = kProducerIdBlockSize;
};

// The block starts at `min_first` or later.
[[nodiscard]] Decided<ProducerIdBlock> allocate_producer_ids(const ControlView& view, std::int32_t broker,
                                                             std::int64_t broker_epoch, std::int64_t min_first = 0);

}  // namespace dohle::metadata
