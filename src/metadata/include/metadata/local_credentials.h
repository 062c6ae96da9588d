// SCRAM credentials before the quorum has formed. The voters authenticate each other before anything is known to be
// committed, so until then a controller uses what its own copy of the metadata log holds.
#pragma once

#include <string>

#include <base/result.h>
#include <metadata/image.h>
#include <runtime/file_system.h>

namespace dohle::metadata {

// An image with only the SCRAM credentials and the dynamic settings (which hold passwords too) of the newest snapshot,
// or of the bootstrap records, and of the log after it, committed or not. Its last offset is that of the log. Blocks.
[[nodiscard]] Result<ImageRef> read_local_credentials(runtime::FileSystem& files, const std::string& metadata_log_dir);

}  // namespace dohle::metadata
