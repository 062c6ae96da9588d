// Keeps numbers from being truncated silently on their way from one of your functions to the next.
// dohle/streams/functions.h has the rules. Nothing in this header is to be used directly.
#pragma once

#include <concepts>
#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams::detail {

// What an implicit conversion can lose, in ascending order of harm.
enum class Loss : unsigned char { kNone, kPrecision, kRange, kFraction };

template <typename From, typename To>
inline constexpr Loss kLoss = [] {
  if constexpr (std::floating_point<From> && std::integral<To>) {  // NOLINT(bugprone-branch-clone)
    return Loss::kFraction;
  } else if constexpr (std::floating_point<From> && std::floating_point<To>) {
    return sizeof(To) < sizeof(From) ? Loss::kPrecision : Loss::kNone;
  } else if constexpr (std::integral<From> && std::integral<To> && !std::same_as<From, To>) {
    return sizeof(To) < sizeof(From) || std::same_as<To, bool> ? Loss::kRange : Loss::kNone;
  } else {
    return Loss::kNone;
  }
}();
template <typename... From, typename... To>
  requires(sizeof...(From) == sizeof...(To))
inline constexpr Loss kLoss<std::tuple<From...>, std::tuple<To...>> = [] {
  Loss worst = Loss::kNone;
  ((worst = kLoss<From, To> > worst ? kLoss<From, To> : worst), ...);
  return worst;
}();
template <typename A, typename B, typename C, typename D>
inline constexpr Loss kLoss<std::pair<A, B>, std::pair<C, D>> = kLoss<std::tuple<A, B>, std::tuple<C, D>>;

template <typename T>
inline constexpr bool kHasNumbers = std::is_arithmetic_v<T>;
template <typename... Ts>
inline constexpr bool kHasNumbers<std::tuple<Ts...>> = (kHasNumbers<Ts> || ...);
template <typename A, typename B>
inline constexpr bool kHasNumbers<std::pair<A, B>> = kHasNumbers<A> || kHasNumbers<B>;

// Arguments that find out how a parameter's type relates to T.
template <typename T>
struct AsNarrower {
  template <typename U>
    requires(kLoss<T, std::remove_cv_t<U>> != Loss::kNone)
  operator U() const;
};
template <typename T>
struct AsWider {
  template <typename U>
    requires(kLoss<std::remove_cv_t<U>, T> != Loss::kNone)
  operator U() const;
};
template <typename T>
struct AsSame {
  template <typename U>
    requires std::same_as<std::remove_cv_t<U>, T>
  operator U() const;
};

// Looks at the parameters of F that follow `Before`.
template <typename F, typename... Before>
struct Parameters {
  // Whether the next one, which is given a T, is declared with a type that Probe<T> converts to. `{}` rules out `auto`
  // without instantiating the function's body.
  template <template <typename> typename Probe, typename T, typename... After>
  static consteval bool next_is() {
    using Value = std::remove_cvref_t<T>;
    if constexpr (kHasNumbers<Value>) {
      if constexpr (requires(const F& f, Before... before, After... after) { f(before..., {}, after...); }) {
        return std::is_invocable_v<const F&, Before..., Probe<Value>, After...> &&
               !std::is_invocable_v<const F&, Before..., AsSame<Value>, After...>;
      }
    }
    return false;
  }
  // A bit for each of them for which next_is() holds.
  template <template <typename> typename Probe>
  static consteval int that_are() {
    return 0;
  }
  template <template <typename> typename Probe, typename T, typename... After>
  static consteval int that_are() {
    return (next_is<Probe, T, After...>() ? 1 : 0) +
           2 * Parameters<F, Before..., T>::template that_are<Probe, After...>();
  }
};

// Fails the record being processed.
[[noreturn]] void fail_out_of_range();

// Fails the record if `value` does not fit a signed integer of To. Unsigned integers wrap around, as hashes expect.
template <typename To, typename From>
void check_range(const From& value) {
  if constexpr (kLoss<From, To> != Loss::kRange) {
    return;
  } else if constexpr (std::signed_integral<To>) {
    if (static_cast<From>(static_cast<To>(value)) != value) fail_out_of_range();
  } else if constexpr (!std::is_arithmetic_v<To>) {
    [&]<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
      (check_range<std::tuple_element_t<kIndex, To>>(std::get<kIndex>(value)), ...);
    }(std::make_index_sequence<std::tuple_size_v<To>>());
  }
}

}  // namespace dohle::DOHLE_V1::streams::detail
