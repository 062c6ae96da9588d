// Random topologies with their input, as text that both this library and Java's TopologyTestDriver interpret
// (tests/java/StreamsCases.java). Each line is a word and `name=value` options: `case` begins a case; `in` and `tick`
// are its input; any other word is a DSL call, whose result has the number `id`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/streams/topology.h>

namespace dohle::v1::streams::testing {

struct CaseLine {
  std::string word;
  std::map<std::string, std::string> options;

  [[nodiscard]] bool has(const std::string& name) const { return options.contains(name); }
  [[nodiscard]] std::string text(const std::string& name) const { return has(name) ? options.at(name) : ""; }
  [[nodiscard]] std::int64_t number(const std::string& name) const { return has(name) ? std::stoll(text(name)) : 0; }
};
using Case = std::vector<CaseLine>;

enum class CaseKind : std::uint8_t {
  kAny,
  kConvergent,   // only tables whose final content does not depend on when updates are forwarded; no late records
  kExtremeTime,  // timestamps and durations up to the largest
};

[[nodiscard]] std::string generate_case(std::uint64_t seed, CaseKind kind = CaseKind::kAny);
[[nodiscard]] std::vector<Case> parse_cases(std::string_view text);
// The option `prefix` of the first line is put before the names of the output topics.
[[nodiscard]] Topology build_case(const Case& lines);

// The description, the internal topics, and after each input all records written, without a cache.
[[nodiscard]] std::string transcript(const Case& lines);
// For each transcript in the text, a line with its seed and a hash.
[[nodiscard]] std::string digests(std::string_view transcripts);

struct RunOptions {
  std::int64_t cache_bytes = 0;
  int commit_every = 1;  // inputs
  int restart_every = 0;
  bool keeps_updates = false;  // a key's result lists all its values and timestamps
};
// The last value of each output topic and key, or the error.
[[nodiscard]] Result<std::map<std::string, std::string>> final_tables(const Case& lines, const RunOptions& options);

}  // namespace dohle::v1::streams::testing
