// TransformChain: a connector's transforms, one after the other, each for the records that its predicate lets it have.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <connect/transform.h>

namespace dohle::connect {

class TransformChain {
 public:
  // Of a connector's settings: "transforms=a,b", "transforms.a.type" and its own, "transforms.a.predicate" ...
  [[nodiscard]] static Result<TransformChain> make(const PropertyMap& connector);

  [[nodiscard]] bool empty() const { return stages_.empty(); }
  // Nothing: the record is dropped. `at` is the class of the transform that cannot change it.
  [[nodiscard]] Result<std::optional<Record>> apply(Record record, std::string_view& at);

 private:
  struct Stage {
    std::string class_name;
    std::unique_ptr<Transform> transform;
    std::unique_ptr<Predicate> predicate;  // null: for all records
    bool negate = false;
  };
  std::vector<Stage> stages_;
};

// One setting of a transform or predicate, under its whole name.
struct TransformKey {
  std::string name;  // "transforms.a.field"
  ConfigKey key;
};
// Those of the transforms and predicates that a connector names.
[[nodiscard]] std::vector<TransformKey> transform_keys(const PropertyMap& connector);
[[nodiscard]] ConfigErrors check_transforms(const PropertyMap& connector);

}  // namespace dohle::connect
