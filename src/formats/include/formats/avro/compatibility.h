// Whether data written with one Avro schema can be read with another, by the specification's rules of schema
// resolution; and if not, which rule says so, where.
#pragma once

#include <vector>

#include <base/result.h>
#include <formats/avro/schema.h>
#include <formats/parsed_schema.h>

namespace dohle::registry::avro {

// Empty: all that `writer` writes can be read. At most a hundred are told. kInvalidRequest: the two are so entangled
// that comparing them would take too long.
[[nodiscard]] Result<std::vector<Conflict>> find_incompatibilities(const Schema& reader, const Schema& writer);

}  // namespace dohle::registry::avro
