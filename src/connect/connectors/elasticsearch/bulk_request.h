// BulkRequest: many changes of documents in one request, and what the server says of each. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/value.h>

namespace dohle::connect {

struct DocumentChange {
  enum class Kind : std::uint8_t {
    kIndex,   // replaces the document
    kUpdate,  // changes the fields that are there
    kCreate,  // of a data stream
    kDelete,
  };
  Kind kind = Kind::kIndex;
  std::string index;
  std::optional<std::string> id;        // nothing: the server makes one
  std::optional<std::int64_t> version;  // an older one does not replace a newer one
  std::string document;                 // JSON

  // The version is the record's offset, which orders only the changes of one partition. An equal version is replaced.
  bool has_offset_version = false;

  // As it stands in a request: a line, or two.
  void append_to(std::string& body) const;
};

// How one change went.
struct ChangeOutcome {
  enum class Kind : std::uint8_t {
    kDone,
    kConflict,   // the document has a higher version
    kBusy,       // the same may work later
    kMalformed,  // the document cannot be taken
    kRefused,
  };
  Kind kind = Kind::kDone;
  std::string why;
  std::optional<std::int64_t> current_version = {};  // of a kConflict, if the server names it
};
// Of `count` changes, in their order.
[[nodiscard]] Result<std::vector<ChangeOutcome>> read_outcomes(std::string_view answer, std::size_t count);
// "mapper_parsing_exception: failed to parse ..."; empty when there is none in it.
[[nodiscard]] std::string reason_in(const Value& answer);

}  // namespace dohle::connect
