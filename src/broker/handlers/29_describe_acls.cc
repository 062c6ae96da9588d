// DescribeAcls (29): the ACLs that match a filter, from this broker's metadata.
#include <metadata/error_responses.h>
#include <metadata/security_requests.h>
#include <protocol/messages/describe_acls_request.h>

#include "handlers/handlers.h"

namespace dohle::broker {

Answer<protocol::DescribeAclsResponse> handle_describe_acls(RequestContext& ctx,
                                                            const protocol::DescribeAclsRequest& request) {
  if (!ctx.authorizer.is_enabled()) co_return metadata::error_response(request, metadata::no_authorizer_error());
  co_return metadata::describe_acls(ctx.here.image()->security().acls, request);
}

}  // namespace dohle::broker
