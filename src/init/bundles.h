// The files that follow from a cluster's description, secrets and key stores.
#pragma once

#include <init/folder.h>

#include "description.h"
#include "secrets.h"

namespace dohle::init {

struct GeneratedFiles {
  Files texts;   // users may append to these; see generated_text.h
  Files copies;  // keys and certificates
};

// A machine has no bundle while `folder` lacks its server certificate.
[[nodiscard]] Result<GeneratedFiles> generate_files(const Description& description, const Secrets& secrets,
                                                    const Files& folder);

}  // namespace dohle::init
