#include <base/metric_page.h>

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::prometheus {
namespace {

struct MBean {
  std::string_view domain;
  std::string_view type;
  std::string_view name;  // only of Yammer metrics
  std::string_view attribute;
};

// Removes the text up to the first `separator`, or all of it, and returns it without the separator.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), head.size() + separator.size()));
  return head;
}

MBean parse_mbean(std::string_view text) {
  std::string_view object = take_until(text, "#");
  const std::string_view domain = take_until(object, ":type=");
  const std::string_view type = take_until(object, ",name=");
  return {domain, type, object, text};
}

std::string joined_name(std::initializer_list<std::string_view> parts) {
  std::string out;
  for (const std::string_view part : parts) {
    if (!part.empty()) out += (out.empty() ? "" : "_") + ascii_lower(part);
  }
  std::ranges::replace_if(out, [](char c) { return c == '-' || c == '.'; }, '_');
  return out;
}

std::string without_hyphens(std::string_view text) {
  std::string out(text);
  std::erase(out, '-');
  return out;
}

std::string_view text_before(std::string_view text, std::string_view word) { return text.substr(0, text.rfind(word)); }

bool is_client_domain(std::string_view domain) { return domain == "kafka.producer" || domain == "kafka.consumer"; }

Spelling strimzi_spelling(const MBean& bean, const Definition& metric) {
  const auto& [domain, type, name, attribute] = bean;
  if (name.ends_with("PerSec")) return {joined_name({domain, type, text_before(name, "PerSec"), "total"})};
  if (!name.empty() && metric.kind == Type::kCounter && attribute != "Value") {
    return {joined_name({domain, type, name, "count"})};
  }
  if (name.ends_with("Percent")) return {joined_name({domain, type, text_before(name, "Percent"), "percent"})};
  if (!name.empty()) return {joined_name({domain, type, name})};
  if (type.starts_with("raft-") || type == "broker-metadata-metrics") {
    return {joined_name({domain, without_hyphens(type), attribute})};
  }
  if (domain != "kafka.connect" && !is_client_domain(domain)) {
    return {joined_name({domain, type, attribute, attribute == "connections" ? "software" : ""})};
  }
  const std::string_view group = text_before(type, "-metrics");
  const bool repeats_domain = is_client_domain(domain) || type.starts_with("connect-");
  return {type == "app-info" ? joined_name({domain, attribute, "info"})
                             : joined_name({repeats_domain ? "kafka" : domain, group, attribute}),
          {{"client_id", "clientid"}}};
}

Spelling confluent_spelling(const MBean& bean, const Definition& metric) {
  const auto& [domain, type, name, attribute] = bean;
  const bool omits_attribute = attribute == "Value" || type == "connector-metrics" || type == "app-info";
  Spelling out{joined_name({domain, type, name, omits_attribute ? "" : attribute})};
  if (type == "socket-server-metrics") {
    out.name = joined_name({domain, without_hyphens(type), attribute});
    out.renamed_labels = {{"clientSoftwareName", "client_software_name"},
                          {"clientSoftwareVersion", "client_software_version"}};
  }
  if (type.starts_with("*-")) out.name = joined_name({domain, type.substr(2)});
  for (const std::string& label : list_items(metric.labels)) {
    if (label != ascii_lower(label)) out.renamed_labels.try_emplace(label, ascii_lower(label));
  }
  if (type == "connect-worker-metrics" && metric.labels.empty()) {
    out.extra_labels = label_text({{"connector", "aggregate"}});
  }
  if (is_client_domain(domain)) out.extra_labels = label_text({{"client_type", domain.substr(domain.find('.') + 1)}});
  return out;
}

// `value` is escaped for Prometheus, and so is the result.
std::string jmx_value(std::string_view value) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyz0123456789_-%. \t";
  if (ascii_lower(value).find_first_not_of(kPlain) == std::string::npos) return std::string(value);
  return fmt::format(R"(\"{}\")", value);
}

// `sample` is a line without its name.
std::string respelled(std::string_view sample, const Spelling& spelling) {
  std::string labels = spelling.extra_labels;
  while (sample.front() == '{' || sample.front() == ',') {
    sample.remove_prefix(1);
    const std::string_view name = take_until(sample, "=\"");
    std::size_t size = 0;
    while (sample[size] != '"') size += sample[size] == '\\' ? 2 : 1;
    std::string value(sample.substr(0, size));
    sample.remove_prefix(size + 1);
    if (spelling.quotes_values && (name == "connector" || name == "client_id")) value = jmx_value(value);
    const auto add = [&](std::string_view key) {
      labels += fmt::format(R"({}{}="{}")", labels.empty() ? "" : ",", key, value);
    };
    const auto renamed = spelling.renamed_labels.find(name);
    if (renamed == spelling.renamed_labels.end() || spelling.keeps_labels) add(name);
    if (renamed != spelling.renamed_labels.end()) add(renamed->second);
  }
  if (sample.front() == '}') sample.remove_prefix(1);
  return labels.empty() ? std::string(sample) : fmt::format("{{{}}}{}", labels, sample);
}

}  // namespace

std::optional<Naming> parse_naming(std::string_view text) {
  const std::string word = ascii_lower(trimmed(text));
  if (word == "strimzi") return Naming::kStrimzi;
  if (word == "confluent") return Naming::kConfluent;
  return word == "none" ? std::optional(Naming::kNone) : std::nullopt;
}

std::vector<Spelling> spellings(const Definition& metric, Naming naming) {
  std::vector<Spelling> out;
  if (!metric.name.empty()) out.push_back({std::string(metric.name)});
  const bool is_confluent = naming == Naming::kConfluent;
  for (std::string_view rest = metric.mbeans; !rest.empty() && naming != Naming::kNone;) {
    std::string_view text = take_until(rest, " ");
    if (text.starts_with("confluent/")) {
      if (!is_confluent) continue;
      take_until(text, "/");
    }
    const MBean bean = parse_mbean(text);
    Spelling spelling = is_confluent ? confluent_spelling(bean, metric) : strimzi_spelling(bean, metric);
    spelling.quotes_values = bean.domain == "kafka.connect" || is_client_domain(bean.domain);
    if (spelling.name == metric.name) {
      spelling.keeps_labels = true;
      out.front() = std::move(spelling);
      continue;
    }
    out.push_back(spelling);
    // jmx_exporter 1.0 began to drop these from all but counters, which Confluent's rules do not declare. Its
    // dashboards use both forms.
    for (const std::string_view suffix : {"_total", "_info", "_created"}) {
      if (!is_confluent || bean.type.empty() || !spelling.name.ends_with(suffix)) continue;
      spelling.name.resize(spelling.name.size() - suffix.size());
      out.push_back(spelling);
    }
  }
  return out;
}

void Page::add(const Definition& metric, std::string_view samples) {
  if (samples.empty()) return;
  for (const Spelling& spelling : spellings(metric, naming_)) {
    const auto [at, is_new] = index_.try_emplace(spelling.name, families_.size());
    if (is_new) append_header(families_.emplace_back(), spelling.name, metric.kind, metric.help);
    std::string& text = families_[at->second];
    const bool is_verbatim = spelling.renamed_labels.empty() && !spelling.quotes_values;
    for (std::string_view rest = samples; !rest.empty();) {
      const std::string_view sample = take_until(rest, "\n");
      text.append(spelling.name).append(is_verbatim ? sample : respelled(sample, spelling)).append("\n");
    }
  }
}

void Page::add(const Definition& metric, std::string_view labels, double value) {
  std::string sample;
  append_sample(sample, "", labels, value);
  add(metric, sample);
}

std::string Page::text() const { return fmt::to_string(fmt::join(families_, "")); }

}  // namespace dohle::prometheus
