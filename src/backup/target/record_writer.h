// Writes the records of a restore point at their offsets, and reads them back.
#pragma once

#include "target/restore_plan.h"

namespace dohle::backup {

// The plan's topics exist as mirror topics. Continues at their ends, and succeeds once all that they hold has been read
// and equals the restore point. Unless `damage` is null, what cannot be read is added to it and becomes a gap.
[[nodiscard]] runtime::Task<Result<>> write_records(client::Cluster& target, Archive& archive, Meter& meter,
                                                    const Manifest& manifest, const RestorePlan& plan, Damage* damage);

}  // namespace dohle::backup
