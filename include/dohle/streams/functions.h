// How the DSL calls your functions. The rules hold for every operator:
//
// - The first parameter is the key, and may be left out: `[](const K& key, const V& value)` or `[](const V& value)`.
// - To see nulls, declare a parameter as Nullable<T>. Otherwise a null key arrives as K{}, and for a null value the
//   function is not called: map_values() and peek() pass the record on, branch() tries the next branch, and the other
//   operators of a stream drop it. Nor is it called for a null key if K has no default constructor; the same then
//   applies, except that map_values() and joins also drop the record. Dropped records count in `dropped-records-total`.
// - To return null, return a std::optional. Null from a predicate counts as false. If a mapper or joiner of a stream
//   returns null, the record is still emitted.
// - A number is never truncated silently. These do not compile: a parameter that is narrower than its argument, such as
//   int for a count; a floating-point result where an integer is needed; and an aggregate that is narrower than the
//   result and a parameter of its aggregator. Any other integer result that does not fit its signed type fails the
//   record. The same holds for the members of a std::pair or std::tuple.
// - Arguments are valid only during the call.
// - The topology owns the function object. What it captures by reference must outlive whatever runs the topology.
// - All stream threads call the same function object concurrently, so it cannot be `mutable`.
// - After a failure, records are processed again from the last commit, so side effects may be repeated.
// - A std::exception fails the record, and `processing.exception.handler` decides whether it is skipped. An exception
//   of another type fails the task.
//
// Nothing in this header is to be used directly.
#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <dohle/streams/record.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams::detail {

// Receives the records that a mapper produces.
class Emitter {
 public:
  virtual void emit(const void* key, const void* value) = 0;

 protected:
  ~Emitter() = default;
};

struct Call {
  const void* key = nullptr;
  const void* first = nullptr;
  const void* second = nullptr;
  Box* result = nullptr;       // for a function that returns one object
  Emitter* emitter = nullptr;  // for a function that returns records
};

// A user's function without its types.
class Function {
 public:
  virtual ~Function() = default;
  // False if it was not called, because it does not take a null that was given.
  virtual bool call(const Call& call) const = 0;
  // Whether value parameter 0 or 1 may be null.
  [[nodiscard]] virtual bool takes_null(int /*parameter*/) const { return true; }
};
using FunctionPtr = std::shared_ptr<const Function>;
[[nodiscard]] FunctionPtr share(const Function* function);  // takes ownership

// The type of the key or value that a result of type R becomes.
template <typename R>
struct Unwrapped {
  using Type = R;
};
template <typename T>
struct Unwrapped<std::optional<T>> : Unwrapped<T> {};
template <typename T>
struct Unwrapped<Nullable<T>> : Unwrapped<T> {};
template <>
struct Unwrapped<const char*> : Unwrapped<std::string> {};
template <typename R>
using Plain = typename Unwrapped<std::decay_t<R>>::Type;

template <typename R>
inline constexpr bool kIsWrapped = !std::same_as<Plain<R>, std::decay_t<R>> && !std::is_pointer_v<std::decay_t<R>>;

template <bool kIsNullable, typename T>
using Parameter = std::conditional_t<kIsNullable, Nullable<T>, const T&>;

// The parameters that F takes as Nullable, as bits; as few as possible, but at least `kRequired`. -1 if F does not fit.
template <typename F, int kRequired, int kMask, typename... Ts, std::size_t... kIndex>
consteval int nullable_mask(std::index_sequence<kIndex...> indexes) {
  if constexpr (kMask >= (1 << sizeof...(Ts))) {
    return -1;
    // NOLINTNEXTLINE(bugprone-branch-clone): F must not be tried with a mask that is ruled out
  } else if constexpr ((kMask & kRequired) != kRequired) {
    return nullable_mask<F, kRequired, kMask + 1, Ts...>(indexes);
  } else if constexpr (std::is_invocable_v<const F&, Parameter<((kMask >> kIndex) & 1) != 0, Ts>...>) {
    return kMask;
  } else {
    return nullable_mask<F, kRequired, kMask + 1, Ts...>(indexes);
  }
}

// How to call F with a key and values. `kRequired` has a bit for each value that must be Nullable.
template <typename F, int kRequired, typename K, typename... Vs>
class Signature {
  using Indexes = std::index_sequence_for<Vs...>;
  static constexpr int kKeyedMask = nullable_mask<F, kRequired * 2, 0, K, Vs...>(std::index_sequence_for<K, Vs...>());

 public:
  static constexpr int kValueMask = [] {
    if constexpr (kKeyedMask >= 0) {
      return kKeyedMask / 2;
    } else {
      return nullable_mask<F, kRequired, 0, Vs...>(Indexes());
    }
  }();

  // A bit for each value whose parameter has a type that Probe converts to. The key has the bit below them.
  template <template <typename> typename Probe>
  static consteval int parameters_that_are() {
    return []<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
      if constexpr (kKeyedMask >= 0) {
        return Parameters<F>::template that_are<Probe, Parameter<kKeyedMask % 2 != 0, K>,
                                                Parameter<((kValueMask >> kIndex) & 1) != 0, Vs>...>();
      } else {
        return 2 * Parameters<F>::template that_are<Probe, Parameter<((kValueMask >> kIndex) & 1) != 0, Vs>...>();
      }
    }(Indexes());
  }

  static bool can_call(const Call& call) {
    constexpr bool kNeedsKey = kKeyedMask >= 0 && kKeyedMask % 2 == 0 && !std::is_default_constructible_v<K>;
    return (!kNeedsKey || call.key != nullptr) &&
           (sizeof...(Vs) < 1 || (kValueMask & 1) != 0 || call.first != nullptr) &&
           (sizeof...(Vs) < 2 || (kValueMask & 2) != 0 || call.second != nullptr);
  }
  static decltype(auto) invoke(const F& function, const Call& call)
    requires(kValueMask >= 0)
  {
    return invoke(function, call, Indexes());
  }

 private:
  template <bool kIsNullable, typename T>
  static Parameter<kIsNullable, T> argument(const void* object) {
    if constexpr (kIsNullable) {
      return Nullable<T>(static_cast<const T*>(object));
    } else {
      return *static_cast<const T*>(object);
    }
  }
  static const void* key_or_default(const void* key) {
    if constexpr (kKeyedMask % 2 == 0 && std::is_default_constructible_v<K>) {
      static const K kDefault{};
      if (key == nullptr) return &kDefault;
    }
    return key;
  }
  template <std::size_t... kIndex>
  static decltype(auto) invoke(const F& function, const Call& call, std::index_sequence<kIndex...>) {
    if constexpr (kKeyedMask >= 0) {
      return function(argument<kKeyedMask % 2 != 0, K>(key_or_default(call.key)),
                      argument<((kValueMask >> kIndex) & 1) != 0, Vs>(kIndex == 0 ? call.first : call.second)...);
    } else {
      return function(argument<((kValueMask >> kIndex) & 1) != 0, Vs>(kIndex == 0 ? call.first : call.second)...);
    }
  }
};

// For `kRequired`.
inline constexpr int kInner = 0;
inline constexpr int kLeft = 2;
inline constexpr int kOuter = 3;

template <typename F, int kRequired, typename K, typename... Vs>
using Returned = std::decay_t<decltype(Signature<F, kRequired, K, Vs...>::invoke(std::declval<const F&>(), Call()))>;

template <typename F, typename K, typename... Vs>
concept TakesKeyAndValues = (Signature<F, 0, K, Vs...>::kValueMask >= 0);
// The right value of a left join must be Nullable, and both values of an outer join.
template <typename F, int kJoin, typename K, typename Left, typename Right>
concept TakesJoinedValues = (Signature<F, kJoin, K, Left, Right>::kValueMask >= 0);
// Selects a deleted overload. The compiler then prints the name of its template parameter, not all candidates.
template <typename F, int kJoin, typename K, typename Left, typename Right>
concept LacksNullable = !TakesJoinedValues<F, kJoin, K, Left, Right> && TakesJoinedValues<F, kInner, K, Left, Right>;
template <typename F, typename R, typename K, typename... Vs>
concept Returns = TakesKeyAndValues<F, K, Vs...> && std::convertible_to<Plain<Returned<F, 0, K, Vs...>>, R>;

template <typename F, typename K, typename... Vs>
using Output = Plain<Returned<F, 0, K, Vs...>>;
template <typename F, int kJoin, typename K, typename Left, typename Right>
using JoinOutput = Plain<Returned<F, kJoin, K, Left, Right>>;
template <typename Range>
using Element = std::decay_t<decltype(*std::declval<Range&>().begin())>;
template <typename Pair>
using KeyOf = Plain<typename Pair::first_type>;
template <typename Pair>
using ValueOf = Plain<typename Pair::second_type>;

// The handling of a function's result.
template <typename T>
struct AsObject {
  template <typename R>
  static void deliver(R&& result, const Call& call) {
    if constexpr (!kIsWrapped<R>) {
      check_range<T>(result);
      call.result->emplace<T>(std::forward<R>(result));
    } else if (result) {
      check_range<T>(*result);
      call.result->emplace<T>(*std::forward<R>(result));
    }
  }
};
struct AsNothing {};
struct AsPair {
  template <typename Pair>
  static void deliver(const Pair& pair, const Call& call) {
    call.emitter->emit(NullableArgument<KeyOf<Pair>>(pair.first).get(),
                       NullableArgument<ValueOf<Pair>>(pair.second).get());
  }
};
struct AsPairs {
  template <typename Range>
  static void deliver(Range&& pairs, const Call& call) {
    for (const auto& pair : pairs) AsPair::deliver(pair, call);
  }
};
struct AsValues {
  template <typename Range>
  static void deliver(Range&& values, const Call& call) {
    for (const auto& value : values) call.emitter->emit(call.key, NullableArgument<Plain<Element<Range>>>(value).get());
  }
};

template <typename Delivery, typename F, int kRequired, typename K, typename... Vs>
class TypedFunction final : public Function {
  using Caller = Signature<F, kRequired, K, Vs...>;
  static_assert(Caller::template parameters_that_are<AsNarrower>() == 0,
                "a parameter of the function is narrower than the key, value or aggregate that it receives");

 public:
  explicit TypedFunction(F function) : function_(std::move(function)) {}
  bool call(const Call& call) const override {
    if (!Caller::can_call(call)) return false;
    if constexpr (std::same_as<Delivery, AsNothing>) {
      Caller::invoke(function_, call);
    } else {
      Delivery::deliver(Caller::invoke(function_, call), call);
    }
    return true;
  }
  [[nodiscard]] bool takes_null(int parameter) const override { return ((Caller::kValueMask >> parameter) & 1) != 0; }

 private:
  F function_;
};

template <typename Delivery, typename K, typename... Vs, typename F>
[[nodiscard]] FunctionPtr erase(F function) {
  return share(new TypedFunction<Delivery, F, 0, K, Vs...>(std::move(function)));
}

template <int kJoin, typename K, typename Left, typename Right, typename F>
[[nodiscard]] FunctionPtr erase_joiner(F function) {
  using Delivery = AsObject<JoinOutput<F, kJoin, K, Left, Right>>;
  return share(new TypedFunction<Delivery, F, kJoin, K, Left, Right>(std::move(function)));
}

// For an aggregator, reducer or merger of aggregates of type A. A result can be wider than A by integer promotion, or
// because of a size() or a literal; that is a mistake only if the function also works on wider input.
template <typename A, typename K, typename V, typename F>
[[nodiscard]] FunctionPtr erase_aggregator(F function) {
  constexpr Loss kResultLoss = kLoss<Output<F, K, V, A>, A>;
  constexpr bool kHasWiderInput =
      kLoss<V, A> == kResultLoss || Signature<F, 0, K, V, A>::template parameters_that_are<AsWider>() >= 4;
  static_assert(kResultLoss == Loss::kNone || (kResultLoss != Loss::kFraction && !kHasWiderInput),
                "the aggregate's type is narrower than the function's result: let the initializer return the wider "
                "type, such as 0.0 or std::int64_t{0}, or cast the result");
  return erase<AsObject<A>, K, V, A>(std::move(function));
}

// For a function that returns a key of another table. int and std::size_t are what promotion and size() yield.
template <typename OtherK, typename K, typename V, typename F>
[[nodiscard]] FunctionPtr erase_key_selector(F function) {
  using R = Output<F, K, V>;
  static_assert(kLoss<R, OtherK> == Loss::kNone || std::same_as<R, int> || std::same_as<R, std::size_t>,
                "the other table's key type is narrower than the function's result");
  return erase<AsObject<OtherK>, K, V>(std::move(function));
}

template <typename F>
using Initialized = Plain<std::invoke_result_t<const F&>>;

template <typename A, typename F>
[[nodiscard]] FunctionPtr erase_initializer(F function) {
  static_assert(kLoss<Initialized<F>, A> != Loss::kFraction,
                "the initializer returns a floating-point number for an aggregate that is an integer");
  return erase<AsObject<A>, bool>([function = std::move(function)] { return function(); });
}

}  // namespace dohle::DOHLE_V1::streams::detail
