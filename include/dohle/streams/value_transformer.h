// ValueTransformer: the function of KTable::transform_values(), with access to stores and the task.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <dohle/streams/processor.h>
#include <dohle/streams/record.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {
namespace detail {

class RawTransformer {
 public:
  virtual ~RawTransformer() = default;
  virtual void attach(ProcessorContext& context) = 0;
  virtual void transform_raw(const void* key, const void* value, Box& result) = 0;
  virtual void close() {}
};
using TransformerFactory = std::function<std::unique_ptr<RawTransformer>()>;

}  // namespace detail

// Derive from it and override transform(), and init() and close() if needed. It has the life cycle of a Processor, and
// is also given to the topology as a supplier. If the resulting table has no store, each join that reads it creates a
// further instance for its lookups.
template <typename K, typename VIn, typename VOut = VIn>
class ValueTransformer : public detail::RawTransformer {
 public:
  using InputKey = K;
  using InputValue = VIn;
  using OutputValue = VOut;

  // Called once before the first value, when the stores have been restored.
  virtual void init() {}
  // Returns the new value of `key`, or nothing to delete it. `value` is null for a deletion, and for a lookup or old
  // value of a key that has no row. The arguments are valid only during the call. Exceptions are handled as for
  // Processor::process().
  virtual std::optional<VOut> transform(const K& key, Nullable<VIn> value) = 0;
  // Called when the task closes, also after a failure. No commit follows, so it must not write to stores.
  void close() override {}

 protected:
  // Available from init() on.
  [[nodiscard]] ProcessorContext& context() const { return *context_; }

 private:
  void attach(ProcessorContext& context) final {
    context_ = &context;
    init();
  }
  void transform_raw(const void* key, const void* value, detail::Box& result) final {
    std::optional<VOut> out = transform(*static_cast<const K*>(key), Nullable<VIn>(static_cast<const VIn*>(value)));
    if (out) result.emplace<VOut>(std::move(*out));
  }

  ProcessorContext* context_ = nullptr;
};

}  // namespace dohle::DOHLE_V1::streams
