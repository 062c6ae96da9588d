// OracleDescriptor: a connect descriptor of Oracle Net, such as (DESCRIPTION=(ADDRESS=(HOST=a))). No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::connect {

struct OracleDescriptor {
  std::string name;        // in lower case
  std::string value = {};  // without quotes; empty if there are children
  std::vector<OracleDescriptor> children = {};

  [[nodiscard]] static Result<OracleDescriptor> parse(std::string_view text);
  // A descriptor, "host:port:SID", or Easy Connect's "[tcps://]host[:port][,...][/service[:server][/instance]]".
  [[nodiscard]] static Result<OracleDescriptor> of_address(std::string_view address);

  // The first with this name at any depth, including this one; null if there is none.
  [[nodiscard]] const OracleDescriptor* find(std::string_view wanted) const;
  // Adds it if it is missing.
  OracleDescriptor& child(std::string_view wanted);
  // kInvalidConfig for a value that no quoting protects.
  [[nodiscard]] Result<std::string> text() const;
};

}  // namespace dohle::connect
