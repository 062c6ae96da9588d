#include "plugins/transform_chain.h"

#include <algorithm>
#include <utility>

#include <base/property_lists.h>
#include <connect/plugins.h>
#include <fmt/format.h>

#include "java/java_stage.h"

namespace dohle::connect {
namespace {

constexpr ConfigKey kType{.name = "type", .type = KeyType::kClass, .about = "Its class."};
constexpr ConfigKey kPredicate{
    .name = "predicate", .otherwise = "", .about =
        "The predicate that selects the records to transform; by default all."};
constexpr ConfigKey kNegate{.name = "negate",
                            .type = KeyType::kBoolean,
                            .otherwise = "false",
                            .about = "Whether the predicate is negated."};

template <typename P>
const P* find_class(const std::vector<P>& plugins, std::string_view name) {
  const auto at = std::ranges::find_if(plugins, [&](const P& plugin) {
    return plugin.class_name == name || plugin.class_name.substr(plugin.class_name.rfind('.') + 1) == name;
  });
  return at == plugins.end() ? nullptr : &*at;
}

std::string_view text_of(const PropertyMap& settings, std::string_view key) {
  const auto at = settings.find(key);
  return at == settings.end() ? std::string_view() : std::string_view(at->second);
}

// One of "transforms" or "predicates" with the settings behind its name.
template <typename P>
struct Named {
  std::string prefix;  // "transforms.a."
  PropertyMap settings;
  const P* plugin;  // null: the class is not built in
};

template <typename P>
std::vector<Named<P>> named(const PropertyMap& connector, std::string_view list, const std::vector<P>& plugins) {
  std::vector<Named<P>> out;
  for (const std::string& name : list_items(text_of(connector, list))) {
    std::string prefix = fmt::format("{}.{}.", list, name);
    PropertyMap settings = settings_under(connector, prefix);
    const P* plugin = find_class(plugins, text_of(settings, "type"));
    out.push_back({std::move(prefix), std::move(settings), plugin});
  }
  return out;
}

template <typename P>
auto instantiate(const Named<P>& one) -> decltype(one.plugin->make(Config())) {
  if (one.plugin != nullptr) return one.plugin->make(Config(one.plugin->keys(), one.settings));
  const bool is_transform = std::is_same_v<P, TransformPlugin>;
  return JavaStage::open(is_transform ? "transformation" : "predicate", text_of(one.settings, "type"), one.settings);
}

// What is wrong with one, its own look at its settings included.
template <typename P>
void check_named(const Named<P>& one, ConfigErrors& out) {
  const std::string type = one.prefix + "type";
  const std::string_view value = text_of(one.settings, "type");
  if (value.empty()) return out.push_back({type, type + " is missing"});
  const ConfigKeys keys = one.plugin == nullptr ? ConfigKeys() : one.plugin->keys();
  const std::size_t before = out.size();
  for (ConfigError& error : check(keys, one.settings)) {
    out.push_back({one.prefix + error.key, one.prefix + std::move(error.why)});
  }
  if (out.size() != before) return;
  if (const auto made = instantiate(one); !made && made.error().code == Errc::kNotFound) {
    out.push_back({type, fmt::format("{} is '{}'; GET /connector-plugins?connectorsOnly=false lists the available "
                                     "classes. {}", type, value, made.error().message)});
  } else if (!made) {
    out.push_back({type, fmt::format("{}: {}", type, made.error().message)});
  }
}

void check_predicate(const Named<TransformPlugin>& transform, const std::vector<std::string>& predicates,
                     ConfigErrors& out) {
  const std::string_view name = text_of(transform.settings, "predicate");
  const std::string key = transform.prefix + "predicate";
  if (!name.empty() && std::ranges::find(predicates, name) == predicates.end()) {
    out.push_back({key, fmt::format("{} is '{}', which is not in predicates", key, name)});
  }
  for (ConfigError& error : check({kNegate}, transform.settings)) {
    out.push_back({transform.prefix + error.key, transform.prefix + std::move(error.why)});
  }
}

void check_names(const PropertyMap& connector, std::string_view list, ConfigErrors& out) {
  const auto names = list_items(text_of(connector, list));
  for (auto name = names.begin(); name != names.end(); ++name) {
    if (std::find(names.begin(), name, *name) != name) {
      out.push_back({std::string(list), fmt::format("{} has '{}' twice", list, *name)});
    }
  }
}

template <typename P>
void add_keys(const Named<P>& one, std::vector<ConfigKey> common, std::vector<TransformKey>& out) {
  if (one.plugin != nullptr) std::ranges::copy(one.plugin->keys(), std::back_inserter(common));
  for (const ConfigKey& key : common) out.push_back({one.prefix + std::string(key.name), key});
  // A Java class gets all its settings.
  for (const auto& [name, value] : one.settings) {
    if (one.plugin == nullptr && !defines_key(common, name)) out.push_back({one.prefix + name, {.name = "", .otherwise = ""}});
  }
}

}  // namespace

const TransformPlugin* find_transform(std::string_view class_name) {
  return find_class(transform_plugins(), class_name);
}
const PredicatePlugin* find_predicate(std::string_view class_name) {
  return find_class(predicate_plugins(), class_name);
}

std::vector<TransformKey> transform_keys(const PropertyMap& connector) {
  std::vector<TransformKey> out;
  for (const auto& one : named(connector, "transforms", transform_plugins())) {
    add_keys(one, {kType, kPredicate, kNegate}, out);
  }
  for (const auto& one : named(connector, "predicates", predicate_plugins())) add_keys(one, {kType}, out);
  return out;
}

ConfigErrors check_transforms(const PropertyMap& connector) {
  ConfigErrors out;
  check_names(connector, "transforms", out);
  check_names(connector, "predicates", out);
  const auto predicates = list_items(text_of(connector, "predicates"));
  for (const auto& one : named(connector, "transforms", transform_plugins())) {
    check_named(one, out);
    check_predicate(one, predicates, out);
  }
  for (const auto& one : named(connector, "predicates", predicate_plugins())) check_named(one, out);
  return out;
}

Result<TransformChain> TransformChain::make(const PropertyMap& connector) {
  if (const ConfigErrors errors = check_transforms(connector); !errors.empty()) {
    return fail(Errc::kInvalidConfig, errors.front().why);
  }
  TransformChain out;
  for (const auto& one : named(connector, "transforms", transform_plugins())) {
    const std::string_view name = one.plugin == nullptr ? text_of(one.settings, "type") : one.plugin->class_name;
    Stage stage{.class_name = std::string(name), .transform = {}, .predicate = {}};
    DOHLE_ASSIGN(stage.transform, instantiate(one));
    const std::string prefix = fmt::format("predicates.{}.", text_of(one.settings, "predicate"));
    for (const auto& predicate : named(connector, "predicates", predicate_plugins())) {
      if (predicate.prefix != prefix) continue;
      DOHLE_ASSIGN(stage.predicate, instantiate(predicate));
    }
    stage.negate = Config({kNegate}, one.settings).flag("negate");
    out.stages_.push_back(std::move(stage));
  }
  return out;
}

Result<std::optional<Record>> TransformChain::apply(Record record, std::string_view& at) {
  for (Stage& stage : stages_) {
    const Result<bool> applies = stage.predicate ? stage.predicate->test(record) : !stage.negate;
    if (applies && *applies == stage.negate) continue;
    at = stage.class_name;
    if (!applies) return fail(applies.error().code, fmt::format("predicate of {}: {}", at, applies.error().message));
    auto changed = stage.transform->apply(std::move(record));
    if (!changed) return fail(changed.error().code, fmt::format("{}: {}", at, changed.error().message));
    if (!*changed) return std::nullopt;
    record = std::move(**changed);
  }
  return record;
}

}  // namespace dohle::connect
