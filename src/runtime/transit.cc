#include <runtime/transit.h>

#include <utility>

namespace dohle::runtime {

std::vector<TransitFragment> share_fragments(Fragments fragments) {
  std::vector<TransitFragment> out;
  out.reserve(fragments.size());
  for (auto& fragment : fragments) {
    if (auto* slice = std::get_if<Slice>(&fragment)) {
      out.emplace_back(slice->share());
    } else {
      out.emplace_back(std::get<FileRange>(std::move(fragment)));
    }
  }
  return out;
}

Fragments take_fragments(std::vector<TransitFragment> fragments) {
  Fragments out;
  out.reserve(fragments.size());
  for (auto& fragment : fragments) {
    if (auto* slice = std::get_if<ForeignSlice>(&fragment)) {
      out.emplace_back(Slice::adopt(std::move(*slice)));
    } else {
      out.emplace_back(std::get<FileRange>(std::move(fragment)));
    }
  }
  return out;
}

}  // namespace dohle::runtime
