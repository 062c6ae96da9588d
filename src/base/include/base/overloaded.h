// A visitor for std::visit that is made of lambdas. It does not compile if an alternative has no lambda.
#pragma once

namespace dohle {

template <typename... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};

}  // namespace dohle
