// Metric definitions, the names that jmx_exporter would give them, and the page that exports them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/prometheus.h>

namespace dohle::prometheus {

// The setting metrics.naming: whose jmx_exporter rules turn MBeans into names and labels.
enum class Naming : std::uint8_t { kNone, kStrimzi, kConfluent };

[[nodiscard]] std::optional<Naming> parse_naming(std::string_view text);

struct Definition {
  std::string_view name;  // exported with every naming; may be empty
  Type kind;
  std::string_view labels;  // their names, separated by commas
  std::string_view help;
  // What Kafka calls it: "domain:type=T,name=N" for a Yammer metric, "domain:type=T#attribute" for another MBean, or a
  // name of kafka_exporter. Several are separated by spaces. The prefix "confluent/" limits one to that naming.
  std::string_view mbeans = {};
};

// One name under which a metric is exported.
struct Spelling {
  std::string name;
  std::map<std::string, std::string, std::less<>> renamed_labels = {};
  bool keeps_labels = false;      // a renamed label also keeps its own name
  bool quotes_values = false;     // as JMX does, if they have special characters
  std::string extra_labels = {};  // from label_text()
};

[[nodiscard]] std::vector<Spelling> spellings(const Definition& metric, Naming naming);

class Page {
 public:
  explicit Page(Naming naming) : naming_(naming) {}

  // `samples` are lines from append_sample() without the metric's name. A metric without samples is left out.
  void add(const Definition& metric, std::string_view samples);
  void add(const Definition& metric, std::string_view labels, double value);
  // The text of each metric family, in the order of their first samples.
  [[nodiscard]] const std::vector<std::string>& families() const { return families_; }
  [[nodiscard]] std::string text() const;

 private:
  Naming naming_;
  std::vector<std::string> families_;
  std::map<std::string, std::size_t> index_;  // by name
};

}  // namespace dohle::prometheus
