package io.milena.http.port;

import akka.http.javadsl.model.HttpResponse;
import io.milena.common.IpAddresses;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.security.Explanation;
import io.milena.security.UserWithGroups;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Serves {@code GET /acls/explain}, which explains an authorization decision like the CLI does. */
final class AclEndpoint {

  private final HttpNode node;

  AclEndpoint(HttpNode node) {
    this.node = node;
  }

  List<Endpoint> endpoints() {
    return List.of(new Endpoint("GET", "/acls/explain", this::explain));
  }

  private CompletionStage<HttpResponse> explain(Exchange exchange) {
    KafkaPrincipal principal =
        UserWithGroups.of(
            Explanation.principal(required(exchange, "user")), exchange.queryAll("member_of"));
    String operationName = required(exchange, "operation");
    AclOperation operation =
        Explanation.operation(operationName)
            .orElseThrow(
                () -> HttpFailure.badRequest("there is no operation '" + operationName + "'"));
    ResourceType type = type(required(exchange, "resource"));
    String name = type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : required(exchange, "name");
    String host = exchange.query("host").orElse("0.0.0.0");
    if (!IpAddresses.isValid(host)) {
      throw HttpFailure.badRequest("host is '" + host + "': specify an IP address");
    }
    // The explanation reveals ACLs, so the client must be allowed to describe them.
    return exchange
        .apis()
        .call(ApiKeys.DESCRIBE_ACLS, rulesOf(type, name), DescribeAclsResponseData.class)
        .thenApply(rules -> {
          HttpFailure.check(rules.errorCode(), rules.errorMessage());
          Explanation explanation =
              Explanation.of(
                  node.authorizer()
                      .explain(principal, InetAddress.ofLiteral(host), operation, type, name),
                  principal,
                  operation,
                  type,
                  name);
          if (exchange.query("host").isEmpty()) {
            explanation =
                explanation.forUnknownHost(
                    principal, DescribeAclsResponse.aclBindings(rules.resources()));
          }
          return Responses.json(
              200,
              Responses.object()
                  .put("allowed", explanation.isAllowed())
                  .put("reason", explanation.reason())
                  .put("remedy", explanation.remedy().orElse(null)));
        });
  }

  private static String required(Exchange exchange, String name) {
    return exchange
        .query(name)
        .filter(value -> !value.isEmpty())
        .orElseThrow(() ->
            HttpFailure.badRequest(
                "missing query parameter "
                    + name
                    + ": for example,"
                    + " /acls/explain?user=ana&operation=Write&resource=topic&name=orders"));
  }

  private static ResourceType type(String text) {
    ResourceType type = ResourceType.fromString(text.toUpperCase(Locale.ROOT).replace('-', '_'));
    if (type == ResourceType.UNKNOWN || type == ResourceType.ANY) {
      throw HttpFailure.badRequest(
          "resource is '"
              + text
              + "': specify topic, group, transactional-id, delegation-token or cluster");
    }
    return type;
  }

  private static DescribeAclsRequestData rulesOf(ResourceType type, String name) {
    return new DescribeAclsRequestData()
        .setResourceTypeFilter(type.code())
        .setResourceNameFilter(name)
        .setPatternTypeFilter(PatternType.MATCH.code())
        .setPrincipalFilter(null)
        .setHostFilter(null)
        .setOperation(AclOperation.ANY.code())
        .setPermissionType(AclPermissionType.ANY.code());
  }
}
