// DOHLE_TRY and DOHLE_ASSIGN (base/result.h) for functions that return the public API's Result. The expression may have
// any error type for which to_error() is declared.
#pragma once

#include <utility>

#include <base/result.h>
#include <dohle/result.h>

namespace dohle::v1::streams::detail {
[[nodiscard]] inline Error to_error(const Error& error) { return error; }
}  // namespace dohle::v1::streams::detail

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are declarations and keywords
#define STREAMS_TRY_(var, expr, ret) \
  if (const auto var = (expr); !var) ret detail::to_error(var.error())
#define STREAMS_ASSIGN_(var, lhs, expr, ret)   \
  auto var = (expr);                           \
  if (!var) ret detail::to_error(var.error()); \
  lhs = *std::move(var)
// NOLINTEND(bugprone-macro-parentheses)
#define STREAMS_TRY(expr) STREAMS_TRY_(DOHLE_CONCAT(try_, __LINE__), expr, return)
#define STREAMS_CO_TRY(expr) STREAMS_TRY_(DOHLE_CONCAT(try_, __LINE__), expr, co_return)
#define STREAMS_ASSIGN(lhs, expr) STREAMS_ASSIGN_(DOHLE_CONCAT(try_, __LINE__), lhs, expr, return)
#define STREAMS_CO_ASSIGN(lhs, expr) STREAMS_ASSIGN_(DOHLE_CONCAT(try_, __LINE__), lhs, expr, co_return)
