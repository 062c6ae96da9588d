// IdComparison: finds the schema ids that mean different things in two registries, from their topics. No I/O.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include <base/bytes.h>

namespace dohle::registry {

class Catalog;

class IdComparison {
 public:
  IdComparison();
  ~IdComparison();

  // Each takes the records of one registry's topic, in order.
  void add_original(Bytes key, std::optional<Bytes> value);
  void add_other(Bytes key, std::optional<Bytes> value);

  // The original's ids, in any context, that the other registry lacks or has given to another schema. Two schemas are
  // the same only if all that they refer to is too. Subjects and soft deletions do not matter.
  [[nodiscard]] std::set<std::int32_t> differing_ids() const;

 private:
  std::unique_ptr<Catalog> original_;
  std::unique_ptr<Catalog> other_;
};

}  // namespace dohle::registry
