// kafka-broker-api-versions: which versions of which requests each broker takes.
#include "cli/tool.h"
#include "cluster/api_versions_report.h"
#include "tools.h"

namespace dohle::app {

namespace {

OptionParser parser() {
  return {
      "This tool helps to retrieve broker version information.",
      {{"bootstrap-server", Takes::kText, "server(s) to use for bootstrapping", "REQUIRED: The server to connect to."},
       {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."}}};
}

}  // namespace

int run_broker_api_versions(const Arguments& arguments) {
  return run_tool(parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(require(options, {"bootstrap-server"}));
    DOHLE_ASSIGN(auto properties, admin_properties(options));
    properties.try_emplace("request.timeout.ms", "5000");
    // Containers ask whether the broker is there now; the other tools go on trying.
    properties.try_emplace("default.api.timeout.ms", "1000");
    properties.try_emplace("socket.connection.setup.timeout.ms", "5000");
    return with_admin(properties, show_api_versions);
  });
}

}  // namespace dohle::app
