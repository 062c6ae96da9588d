// The base of a struct of function pointers into a shared library. Each member is initialized with symbol("name").
#pragma once

#include <base/shared_library.h>

namespace dohle {

class LibraryFunctions {
 public:
  // Opens the library, which stays open for the life of the process.
  explicit LibraryFunctions(const char* name) : library_(name) {}
  // False if the library or one of the functions is missing; no function may be called then.
  [[nodiscard]] bool is_complete() const { return library_.is_complete(); }

 protected:
  struct Symbol {
    void* address = nullptr;

    template <typename Function>
    operator Function*() const {
      return reinterpret_cast<Function*>(address);
    }
  };

  [[nodiscard]] Symbol symbol(const char* name) {
    Symbol found;
    library_.find(name, found.address);
    return found;
  }

 private:
  SharedLibrary library_;
};

}  // namespace dohle
