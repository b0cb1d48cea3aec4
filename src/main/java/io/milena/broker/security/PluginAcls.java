package io.milena.broker.security;

import io.milena.broker.AuditLog;
import io.milena.metadata.image.security.Acl;
import io.milena.network.handler.RequestContext;
import io.milena.security.Explanation;
import io.milena.security.PluginAuthorizer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteAclsResponse;

/** Serves CreateAcls and DeleteAcls when a custom authorizer stores the ACLs itself. */
final class PluginAcls {

  private PluginAcls() {}

  static CompletionStage<CreateAclsResponseData> create(
      RequestContext context, PluginAuthorizer plugin, List<Acl> acls) {
    return plugin
        .createAcls(
            context.principal(),
            context.clientAddress().getAddress(),
            acls.stream().map(PluginAcls::binding).toList())
        .thenApply(results -> {
          CreateAclsResponseData response = new CreateAclsResponseData();
          for (int i = 0; i < acls.size(); i++) {
            ApiError error = error(results.get(i).exception());
            if (error.isSuccess()) {
              AuditLog.changed(context, "added the rule that " + Explanation.describe(acls.get(i)));
            }
            response
                .results()
                .add(
                    new AclCreationResult()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message()));
          }
          return response;
        });
  }

  static CompletionStage<DeleteAclsResponseData> delete(
      RequestContext context, PluginAuthorizer plugin, List<AclBindingFilter> filters) {
    return plugin
        .deleteAcls(context.principal(), context.clientAddress().getAddress(), filters)
        .thenApply(results -> {
          results.stream()
              .flatMap(result -> result.aclBindingDeleteResults().stream())
              .filter(deleted -> deleted.exception().isEmpty())
              .forEach(deleted ->
                  AuditLog.changed(
                      context,
                      "removed the rule that "
                          + Explanation.describe(Acl.of(deleted.aclBinding()))));
          return new DeleteAclsResponseData()
              .setFilterResults(results.stream().map(DeleteAclsResponse::filterResult).toList());
        });
  }

  private static AclBinding binding(Acl acl) {
    try {
      return acl.toBinding();
    } catch (IllegalArgumentException invalid) {
      throw new InvalidRequestException("Invalid ACL: " + invalid.getMessage(), invalid);
    }
  }

  private static ApiError error(Optional<ApiException> failure) {
    return failure.map(ApiError::fromThrowable).orElse(ApiError.NONE);
  }
}
