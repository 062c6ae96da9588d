#include "connectors/mirror/foreign_records.h"

#include <optional>

#include "connectors/mirror/record_reader.h"

namespace dohle::connect::mirror {

runtime::Task<client::Answer<ForeignRange>> find_foreign_records(LogRange original, LogRange copy,
                                                                 client::IsolationLevel isolation, bool excuses_gaps) {
  RecordReader target(copy.cluster, copy.partition, copy.first, copy.end);
  std::optional<RecordReader> source;
  for (;;) {
    const bool is_first = !source;
    if (is_first) source.emplace(original.cluster, original.partition, original.first, original.end, isolation);
    if (target.needs_fill()) DOHLE_CO_TRY(co_await target.fill());
    if (target.front() == nullptr) co_return ForeignRange{};
    if (source->needs_fill()) DOHLE_CO_TRY(co_await source->fill());
    if (source->front() != nullptr && source->front()->is_copied_as(*target.front())) {
      source->pop();
      target.pop();
      continue;
    }
    if (excuses_gaps && (source->has_seen_gap() || target.has_seen_gap())) co_return ForeignRange{};
    if (is_first) co_return ForeignRange{target.front()->offset, copy.end};
    source.reset();
  }
}

}  // namespace dohle::connect::mirror
