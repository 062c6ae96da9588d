// The library's version, and the namespace of its names.
#pragma once

// The build takes the version of the program, the packages and the libraries from these lines.
#define DOHLE_VERSION_MAJOR 2
#define DOHLE_VERSION_MINOR 0
#define DOHLE_VERSION_PATCH 0

// Everything lies in dohle, and there in an inline namespace: programs write dohle::Producer, and a future version with
// other types can be told from this one by the linker. The library's own sources know another dohle beside it.
#ifdef DOHLE_LIBRARY_SOURCE
#define DOHLE_V1 v1
#else
#define DOHLE_V1 inline v1
#endif
