// Generates random values of an Avro schema, as its "arg.properties" annotations describe them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <base/result.h>
#include <formats/avro/schema.h>

#include "connectors/datagen/seeded_random.h"

namespace dohle::connect::datagen {

class ValueGenerator {
 public:
  // `generated` values exist already: iterations continue after them. kInvalidConfig names the field and what is wrong
  // with its annotations. The generator does not refer to `schema` afterwards.
  [[nodiscard]] static Result<ValueGenerator> make(const registry::avro::Schema& schema, std::uint64_t generated);

  // The next value in Avro's binary encoding. kInvalidConfig: it would exceed about 16 MiB.
  [[nodiscard]] Result<std::string> next(SeededRandom& random);

 private:
  struct Output;
  using Emit = std::function<void(Output&)>;
  class Compiler;

  // One for each type of the schema; they call each other by index. The last is that of the root.
  std::vector<Emit> emitters_;
};

}  // namespace dohle::connect::datagen
