// The base of a struct of function pointers into a shared library. Each member is initialized with symbol("name").
#pragma once

#include <dlfcn.h>

namespace dohle {

class LibraryFunctions {
 public:
  // Opens the library, which stays open for the life of the process.
  explicit LibraryFunctions(const char* name) : library_(dlopen(name, RTLD_NOW | RTLD_LOCAL)) {}
  // False if the library or one of the functions is missing; no function may be called then.
  [[nodiscard]] bool is_complete() const { return is_complete_; }

 protected:
  struct Symbol {
    void* address = nullptr;

    template <typename Function>
    operator Function*() const {
      return reinterpret_cast<Function*>(address);
    }
  };

  [[nodiscard]] Symbol symbol(const char* name) {
    const Symbol found{library_ == nullptr ? nullptr : dlsym(library_, name)};
    if (found.address == nullptr) is_complete_ = false;
    return found;
  }

 private:
  void* library_;
  bool is_complete_ = library_ != nullptr;
};

}  // namespace dohle
