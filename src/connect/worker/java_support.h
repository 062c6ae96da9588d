// JavaSupport: connects a worker to java_host(), and serves the JVM's calls for offsets and built-in classes.
#pragma once

#include <atomic>

#include <connect/worker.h>

#include "runtime/herder.h"

namespace dohle::connect {

class JavaSupport {
 public:
  ~JavaSupport() { close(); }

  // Makes the classes of plugin.path available. Resolves references to Java config providers in the worker's settings,
  // which blocks, and adds those providers to its lookup.
  [[nodiscard]] Result<> open(runtime::Shards& shards, runtime::FileSystem& files, runtime::Clock& clock,
                              WorkerOptions& options);
  // Before any connector runs. The herder's logs must stay open until close().
  void attach(Herder& herder) { herder_ = &herder; }
  void close();

 private:
  std::atomic<Herder*> herder_ = nullptr;
  bool is_open_ = false;
};

}  // namespace dohle::connect
