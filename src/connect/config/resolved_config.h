// Settings that stand elsewhere, "${file:/etc/secrets.properties:password}". A connector is stored and shown with that
// text; what it stands for is looked up when a task starts.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/properties.h>
#include <connect/config.h>

namespace dohle::connect {

// Begins a reference to a secret that MirrorMaker keeps in memory. The REST API treats it like the secret itself.
inline constexpr std::string_view kMemoryReference = "${client-file:";

class ResolvedConfig {
 public:
  ResolvedConfig() = default;
  // An empty `look_up`: all references stay as they are.
  ResolvedConfig(const PropertyMap& settings, const ConfigLookup& look_up);

  // They have no blanks at their ends, as in Kafka.
  [[nodiscard]] const PropertyMap& values() const { return values_; }
  // What could not be looked up, and why.
  [[nodiscard]] const ConfigErrors& errors() const { return errors_; }
  // A text for people: each value that was looked up is its reference again, and addresses have no passwords.
  [[nodiscard]] std::string concealed(std::string text) const;

 private:
  [[nodiscard]] Result<std::string> resolve(const std::string& key, std::string_view value,
                                            const ConfigLookup& look_up);
  PropertyMap values_;
  ConfigErrors errors_;
  std::vector<std::pair<std::string, std::string>> found_;  // what is concealed, and what stands for it
};

// For settings that a user of the REST API has sent; call it before any reference is looked up. kInvalidConfig if they
// could read any file or variable of the worker: through one of Kafka's providers for which `worker` sets no limit, or
// by declaring providers of their own, which Java plug-ins would instantiate (CVE-2024-31141). The same applies to a
// kMemoryReference.
[[nodiscard]] Result<> check_provider_limits(const PropertyMap& settings, const PropertyMap& worker);

// "${file:/etc/secrets.properties:password}" and nothing else, which is no secret.
[[nodiscard]] bool is_reference(std::string_view value);

}  // namespace dohle::connect
