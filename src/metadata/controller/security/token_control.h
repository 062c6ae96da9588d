// TokenControl: creates, renews and expires delegation tokens (KIP-48, KIP-373). Sans-I/O: times are wall clock.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>
#include <metadata/controller_channel.h>
#include <metadata/delegation_tokens.h>
#include <runtime/random.h>

namespace dohle::metadata {

// The owner that the request names, or else the requester.
[[nodiscard]] std::string token_owner(const protocol::CreateDelegationTokenRequest& request,
                                      std::string_view requester);
// A response that names the owner and the requester and has no token.
[[nodiscard]] protocol::CreateDelegationTokenResponse token_response(
    const protocol::CreateDelegationTokenRequest& request, std::string_view requester, protocol::ErrorCode error);

class TokenControl {
 public:
  TokenControl(TokenConfig config, runtime::Random& random) : config_(std::move(config)), random_(random) {}

  struct Call {
    const ControlView& view;
    std::string_view principal;
    std::int64_t now_ms = 0;
  };
  [[nodiscard]] Decided<protocol::CreateDelegationTokenResponse> create(
      const Call& call, const protocol::CreateDelegationTokenRequest& request) const;
  // Only the owner and the renewers may renew or expire a token.
  [[nodiscard]] Decided<protocol::RenewDelegationTokenResponse> renew(
      const Call& call, const protocol::RenewDelegationTokenRequest& request) const;
  [[nodiscard]] Decided<protocol::ExpireDelegationTokenResponse> expire(
      const Call& call, const protocol::ExpireDelegationTokenRequest& request) const;

  // The records that remove the expired tokens.
  [[nodiscard]] static RecordList sweep(const SecurityImage& image, std::int64_t now_ms);

 private:
  [[nodiscard]] ApiError check_enabled(const ControlView& view) const;
  [[nodiscard]] std::expected<DelegationToken, ApiError> find(const ControlView& view, Bytes hmac) const;

  TokenConfig config_;
  runtime::Random& random_;
};

}  // namespace dohle::metadata
