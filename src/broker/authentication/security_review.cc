#include <broker/security_review.h>

#include <algorithm>
#include <set>

#include "authentication/listener_settings.h"
#include "authentication/node_security.h"

namespace dohle::broker {
namespace {

tls::CertificateReview review_listener_stores(const config::ServerConfig& config, const PropertyMap& system_properties,
                                              runtime::Shard& shard) {
  std::set<std::string> names = {config.inter_broker_listener()};
  names.insert(config.controller_listener_names().begin(), config.controller_listener_names().end());
  for (const auto& endpoint : config.listeners()) names.insert(endpoint.listener);
  std::set<PropertyMap> distinct_settings;
  for (const std::string& name : names) {
    const ListenerSettings settings(config, name);
    if (settings.has_tls())
      distinct_settings.insert(security::with_jvm_tls_defaults(settings.tls(), system_properties));
  }
  tls::CertificateReview all;
  std::set<std::string> problems;
  for (const PropertyMap& ssl : distinct_settings) {
    const auto review = tls::review_stores(ssl, shard.files(), shard.clock().wall_ms());
    if (review) {
      all.certificates += review->certificates;
      problems.insert(review->problems.begin(), review->problems.end());
    } else {
      problems.insert(review.error().message);
    }
  }
  all.problems.assign(problems.begin(), problems.end());
  return all;
}

}  // namespace

runtime::Task<SecurityReview> review_security(runtime::Shards& shards, config::ServerConfig config,
                                              std::string jvm_options) {
  NodeSecurity node(shards, config, jvm_options);
  SecurityReview review{.options = node.review_options()};
  review.certificates = review_listener_stores(config, security::parse_system_properties(jvm_options), shards.at(0));
  if (std::ranges::count(review.options, security::OptionSupport::kStops, &security::OptionFinding::support) == 0) {
    review.loaded = co_await node.load();
    review.expiries = current_expiries();
    co_await node.stop();
  }
  co_return review;
}

}  // namespace dohle::broker
