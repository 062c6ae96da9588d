// Filter: drops all records; its predicate says which it gets.
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class Filter final : public Transform {
 public:
  Result<> configure(const Config& /*config*/) { return {}; }
  Result<std::optional<Record>> apply(Record /*record*/) override { return std::nullopt; }
};

}  // namespace

TransformPlugin filter() { return kafka_plugin<make_configured<Filter>>("Filter", {}); }

}  // namespace dohle::connect
