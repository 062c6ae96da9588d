// OffsetState: how far each source has been read, as workers tell each other: ["connector",{partition}] and {offset}.
// No I/O. Thread-safe.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <connect/value.h>
#include <runtime/live/monitor.h>

#include "state/state_log.h"

namespace dohle::connect {

class OffsetState {
 public:
  void apply(const StateRecord& record);
  // Null where there is none.
  [[nodiscard]] Value find(const std::string& connector, const Value& partition) const;
  [[nodiscard]] std::vector<std::pair<Value, Value>> all(const std::string& connector) const;
  // Under the key that the partition has already, whatever the order of its entries there. A null offset removes it.
  [[nodiscard]] StateRecord record(const std::string& connector, const Value& partition, const Value& offset) const;

 private:
  struct Known {
    std::string key;
    Value partition;
    Value offset;
  };
  // With an empty key if there is none.
  [[nodiscard]] Known find_known(const std::string& connector, const Value& partition) const;

  mutable runtime::Monitor monitor_;
  std::map<std::string, std::map<std::string, Known>> connectors_;  // by the partition's text with its entries sorted
};

}  // namespace dohle::connect
