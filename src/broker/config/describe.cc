#include <broker/config/describe.h>

#include <algorithm>

namespace dohle::broker::config {
namespace {

// The setting that `name` overrides for one listener.
const Setting* overridden_setting(std::string_view name) {
  for (const auto& synonym : broker_synonyms(name, true)) {
    if (const Setting* setting = find_setting(Table::kServer, synonym)) return setting;
  }
  return nullptr;
}

// The entries that set `name`, strongest first.
std::vector<DescribedSynonym> synonym_chain(const NodeConfig& node, std::string_view name, bool sensitive) {
  const auto names = broker_synonyms(name, true);
  std::vector<DescribedSynonym> out;
  const auto add = [&](const std::string& key, std::string_view text, Source source) {
    out.push_back({key, sensitive ? std::nullopt : std::optional<std::string>(text), source});
  };
  for (const auto& [texts, source] : {std::pair{&node.broker(), Source::kDynamicBroker},
                                      {&node.cluster(), Source::kDynamicDefaultBroker},
                                      {&node.from_file().originals(), Source::kStaticBroker}}) {
    for (const auto& each : names) {
      if (const auto at = texts->find(each); at != texts->end()) add(each, at->second, source);
    }
  }
  for (const auto& each : names) {
    const Setting* known = find_setting(Table::kServer, each);
    if (known != nullptr && known->fallback && !known->dynamic_only) add(each, *known->fallback, Source::kDefault);
  }
  // Listener overrides do not speak for the base setting.
  out.erase(out.begin(), std::ranges::find(out, name, &DescribedSynonym::name));
  return out;
}

// `own`: the setting of that name, if there is one.
DescribedConfig describe_broker_key(const NodeConfig& node, std::string_view name, const Setting* own,
                                    std::optional<std::string> value) {
  const Setting* typed = own != nullptr ? own : overridden_setting(name);
  DescribedConfig out;
  out.name = std::string(name);
  if (typed != nullptr) out.type = typed->type;
  out.sensitive = typed == nullptr || typed->sensitive();  // a setting of unknown type may be a secret
  if (!out.sensitive) out.value = std::move(value);
  out.read_only = own == nullptr || own->change == Change::kStatic;
  out.synonyms = synonym_chain(node, name, out.sensitive);
  if (own != nullptr) out.documentation = own->documentation;
  return out;
}

void set_source(DescribedConfig& config) {
  config.source = config.synonyms.empty() ? Source::kDefault : config.synonyms.front().source;
}

// Settings of a topic, a group or a subscription.
DescribedConfig describe_own(const Setting& setting, const Value& value, const TextMap& overrides, Source source,
                             std::vector<DescribedSynonym> inherited) {
  DescribedConfig out;
  out.name = std::string(setting.name);
  out.type = setting.type;
  out.sensitive = setting.sensitive();
  if (!out.sensitive) out.value = to_text(value);
  out.synonyms = std::move(inherited);
  if (overrides.contains(setting.name)) out.synonyms.insert(out.synonyms.begin(), {out.name, out.value, source});
  out.documentation = setting.documentation;
  set_source(out);
  return out;
}

// Keys that were set and are not known: named, but their values are hidden.
void add_unknown(Table table, const TextMap& overrides, Source source, std::vector<DescribedConfig>& out) {
  for (const auto& [name, text] : overrides) {
    if (find_setting(table, name) != nullptr) continue;
    DescribedConfig& unknown = out.emplace_back();
    unknown.name = name;
    unknown.sensitive = true;
    unknown.source = source;
    unknown.synonyms.push_back({name, std::nullopt, source});
  }
  std::ranges::sort(out, {}, &DescribedConfig::name);
}

}  // namespace

std::vector<DescribedConfig> describe_broker(const NodeConfig& node) {
  std::vector<DescribedConfig> out;
  out.reserve(settings(Table::kServer).size());
  const TextMap& texts = node.current().originals();
  for (const Setting& setting : settings(Table::kServer)) {
    const auto set = texts.find(setting.name);
    if (setting.internal || setting.dynamic_only) {
      if (set != texts.end()) out.push_back(describe_broker_key(node, setting.name, &setting, set->second));
    } else {
      auto value = to_text(node.current().values().get(setting.name));
      out.push_back(describe_broker_key(node, setting.name, &setting, std::move(value)));
    }
  }
  for (const auto& [name, text] : texts) {
    if (find_setting(Table::kServer, name) == nullptr) out.push_back(describe_broker_key(node, name, nullptr, text));
  }
  for (auto& config : out) set_source(config);
  if (!std::ranges::is_sorted(out, {}, &DescribedConfig::name)) std::ranges::sort(out, {}, &DescribedConfig::name);
  return out;
}

std::vector<DescribedConfig> describe_cluster_default(const NodeConfig& node) {
  std::vector<DescribedConfig> out;
  for (const auto& [name, text] : node.cluster()) {
    auto config = describe_broker_key(node, name, find_setting(Table::kServer, name), text);
    std::erase_if(config.synonyms, [](const DescribedSynonym& s) { return s.source != Source::kDynamicDefaultBroker; });
    set_source(config);
    out.push_back(std::move(config));
  }
  return out;
}

Result<std::vector<DescribedConfig>> describe_topic(const NodeConfig& node, const TextMap& overrides) {
  DOHLE_ASSIGN(const Values values, node.topic(overrides));
  std::vector<DescribedConfig> out;
  for (const Setting& setting : settings(Table::kTopic)) {
    if (setting.internal && !overrides.contains(setting.name)) continue;
    auto inherited = setting.synonyms.empty()
                         ? std::vector<DescribedSynonym>{}
                         : synonym_chain(node, setting.synonyms.front().name, setting.sensitive());
    out.push_back(describe_own(setting, values.get(setting.name), overrides, Source::kTopic, std::move(inherited)));
    // MirrorMaker copies every topic setting that is not read-only.
    out.back().read_only = setting.name.starts_with("mirror.");
  }
  add_unknown(Table::kTopic, overrides, Source::kTopic, out);
  return out;
}

Result<std::vector<DescribedConfig>> describe_group(const NodeConfig& node, const TextMap& overrides) {
  DOHLE_ASSIGN(const Values values, node.group(overrides));
  std::vector<DescribedConfig> out;
  for (const Setting& setting : settings(Table::kGroup)) {
    const std::string_view synonym = setting.synonyms.empty() ? std::string_view() : setting.synonyms.front().name;
    if (setting.internal && !overrides.contains(setting.name) && !node.current().is_set(synonym)) continue;
    std::vector<DescribedSynonym> inherited;
    if (!synonym.empty()) {
      inherited = synonym_chain(node, synonym, setting.sensitive());
    } else if (setting.fallback) {
      inherited.push_back({std::string(setting.name), std::string(*setting.fallback), Source::kDefault});
    }
    out.push_back(describe_own(setting, values.get(setting.name), overrides, Source::kGroup, std::move(inherited)));
  }
  add_unknown(Table::kGroup, overrides, Source::kGroup, out);
  return out;
}

Result<std::vector<DescribedConfig>> describe_client_metrics(const TextMap& overrides) {
  DOHLE_ASSIGN(const Values values, Values::parse(Table::kClientMetrics, overrides));
  std::vector<DescribedConfig> out;
  for (const Setting& setting : settings(Table::kClientMetrics)) {
    out.push_back(describe_own(setting, values.get(setting.name), overrides, Source::kClientMetrics, {}));
  }
  return out;
}

}  // namespace dohle::broker::config
