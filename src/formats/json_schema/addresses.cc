#include "json_schema/addresses.h"

#include <charconv>
#include <ranges>
#include <vector>

#include <base/percent.h>
#include <fmt/format.h>

namespace dohle::registry::json_schema {
namespace {

// The length of "http:", 0 without one.
std::size_t scheme_length(std::string_view address) {
  const auto colon = address.find_first_of(":/?#");
  return colon != std::string_view::npos && colon > 0 && address[colon] == ':' ? colon + 1 : 0;
}

// Without "." and "..".
std::string tidied(std::string_view path) {
  std::vector<std::string_view> parts;
  for (const auto segment : std::views::split(path, '/')) {
    const std::string_view part(segment);
    if (part == ".." && !parts.empty() && !parts.back().empty()) {
      parts.pop_back();
    } else if (part != "." && part != "..") {
      parts.push_back(part);
    }
  }
  return fmt::format("{}", fmt::join(parts, "/"));
}

const Json* follow(const Json* json, std::string_view pointer) {
  while (json != nullptr && !pointer.empty()) {
    pointer.remove_prefix(1);  // a slash
    const auto end = std::min(pointer.find('/'), pointer.size());
    std::string name = decode_percent(pointer.substr(0, end), PercentForm::kLenient).value_or("");
    pointer.remove_prefix(end);
    for (std::size_t at = name.find('~'); at != std::string::npos && at + 1 < name.size();
         at = name.find('~', at + 1)) {
      name.replace(at, 2, name[at + 1] == '1' ? "/" : "~");
    }
    if (json->is_array()) {
      std::size_t index = 0;
      const bool is_number =
          std::from_chars(name.data(), name.data() + name.size(), index).ptr == name.data() + name.size();
      json = is_number && !name.empty() && index < json->items().size() ? &json->items()[index] : nullptr;
    } else {
      json = json->find(name);
    }
  }
  return json;
}

}  // namespace

std::string resolve_address(std::string_view base, std::string_view address) {
  base = base.substr(0, base.find('#'));
  if (scheme_length(address) > 0) return std::string(address);
  if (address.empty() || address.starts_with('#')) return std::string(base) + std::string(address);
  // Up to the end of the host.
  std::size_t root = scheme_length(base);
  if (base.substr(root).starts_with("//")) root = std::min(base.find('/', root + 2), base.size());
  const auto hash = std::min(address.find('#'), address.size());
  std::string path(address.substr(0, hash));
  if (!path.starts_with('/')) {
    const std::string_view own = base.substr(root);
    const auto slash = own.rfind('/');
    path = (slash == std::string_view::npos ? (root > 0 ? "/" : "") : std::string(own.substr(0, slash + 1))) + path;
  }
  return std::string(base.substr(0, root)) + tidied(path) + std::string(address.substr(hash));
}

void Addresses::add(const std::string& address, const Json& document, std::string_view id_keyword) {
  known_.emplace(address, &document);
  add_inner(address, document, id_keyword);
}

void Addresses::add_inner(const std::string& base, const Json& json, std::string_view id_keyword) {
  std::string own = base;
  if (const std::string id = json.text_of(id_keyword); !id.empty()) {
    const std::string address = resolve_address(base, id);
    known_.emplace(address.ends_with('#') ? address.substr(0, address.size() - 1) : address, &json);
    if (!id.starts_with('#')) own = address.substr(0, address.find('#'));
  }
  for (const char* keyword : {"$anchor", "$dynamicAnchor"}) {
    if (const std::string anchor = json.text_of(keyword); !anchor.empty()) known_.emplace(own + "#" + anchor, &json);
  }
  for (const Json& item : json.items()) add_inner(own, item, id_keyword);
  for (const Json::Member& member : json.members()) add_inner(own, member.value, id_keyword);
}

Addresses::Place Addresses::find(std::string_view base, std::string_view reference) const {
  const std::string address = resolve_address(base, reference);
  const auto hash = std::min(address.find('#'), address.size());
  const std::string document = address.substr(0, hash);
  std::string_view fragment = std::string_view(address).substr(std::min(hash + 1, address.size()));
  if (!fragment.empty() && !fragment.starts_with('/')) {
    const auto anchor = known_.find(address);
    return {anchor == known_.end() ? nullptr : anchor->second, document};
  }
  const auto root = known_.find(document);
  if (root == known_.end()) return {};
  const Json* found = follow(root->second, fragment);
  // Whoever writes for several drafts may have the one word and refer by the other.
  constexpr std::string_view kNewer = "/$defs/";
  if (found == nullptr && fragment.starts_with(kNewer)) {
    found = follow(root->second, "/definitions/" + std::string(fragment.substr(kNewer.size())));
  }
  return {found, document};
}

}  // namespace dohle::registry::json_schema
