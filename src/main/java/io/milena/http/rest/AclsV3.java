package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The REST v3 ACL endpoints, which describe, create and delete ACLs through the Kafka APIs as the
 * client's principal.
 */
public final class AclsV3 {

  private static final String PATH = "/v3/clusters/{cluster_id}/acls";

  private final HttpNode node;
  private final Bodies bodies;

  public AclsV3(HttpNode node, Bodies bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", PATH, this::find),
        new Endpoint("POST", PATH, this::create),
        new Endpoint("DELETE", PATH, this::delete));
  }

  private CompletionStage<HttpResponse> find(Exchange exchange) {
    ResourcesV3 resources = ResourcesV3.inCluster(exchange, node.clusterId());
    DescribeAclsRequestData request =
        new DescribeAclsRequest.Builder(filter(exchange::query, "ANY")).build().data();
    return exchange
        .apis()
        .call(ApiKeys.DESCRIBE_ACLS, request, DescribeAclsResponseData.class)
        .thenApply(response -> {
          HttpFailure.check(response.errorCode(), response.errorMessage());
          return resources.list(
              "KafkaAclList",
              "/acls",
              toResources(
                  resources, DescribeAclsResponse.aclBindings(response.resources()).stream()));
        });
  }

  private CompletionStage<HttpResponse> create(Exchange exchange) {
    ResourcesV3 resources = ResourcesV3.inCluster(exchange, node.clusterId());
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          AclBinding acl =
              one(
                  filter(
                      name -> Optional.ofNullable(body.get(name)).map(JsonNode::asText),
                      "missing"));
          CreateAclsRequestData request =
              new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl)));
          return exchange
              .apis()
              .call(ApiKeys.CREATE_ACLS, request, CreateAclsResponseData.class)
              .thenApply(response -> {
                response
                    .results()
                    .forEach(
                        result -> HttpFailure.check(result.errorCode(), result.errorMessage()));
                return HttpResponse.create()
                    .withStatus(201)
                    .addHeader(RawHeader.create("Location", url(resources, fields(acl))));
              });
        });
  }

  /**
   * Deletes matching ACLs. ANY must be explicit, so that an empty request cannot delete all ACLs.
   */
  private CompletionStage<HttpResponse> delete(Exchange exchange) {
    ResourcesV3 resources = ResourcesV3.inCluster(exchange, node.clusterId());
    DeleteAclsRequestData request =
        new DeleteAclsRequestData()
            .setFilters(
                List.of(DeleteAclsRequest.deleteAclsFilter(filter(exchange::query, "missing"))));
    return exchange
        .apis()
        .call(ApiKeys.DELETE_ACLS, request, DeleteAclsResponseData.class)
        .thenApply(response -> {
          var result = response.filterResults().getFirst();
          HttpFailure.check(result.errorCode(), result.errorMessage());
          result
              .matchingAcls()
              .forEach(acl -> HttpFailure.check(acl.errorCode(), acl.errorMessage()));
          ObjectNode reply = Responses.object();
          reply
              .putArray("data")
              .addAll(
                  toResources(
                      resources,
                      result.matchingAcls().stream().map(DeleteAclsResponse::aclBinding)));
          return Responses.json(200, reply);
        });
  }

  /**
   * Builds an ACL filter.
   *
   * @param sent the query parameters or body fields
   * @param otherwise the value to use for a missing type, operation or permission
   */
  private static AclBindingFilter filter(
      Function<String, Optional<String>> sent, String otherwise) {
    Function<String, Optional<String>> describe =
        name -> sent.apply(name).filter(value -> !value.isEmpty());
    UnaryOperator<String> words = name -> describe.apply(name).orElse(otherwise);
    return new AclBindingFilter(
        new ResourcePatternFilter(
            constant(ResourceType.UNKNOWN, "resource_type", words),
            describe.apply("resource_name").orElse(null),
            constant(PatternType.UNKNOWN, "pattern_type", words)),
        new AccessControlEntryFilter(
            describe.apply("principal").orElse(null),
            describe.apply("host").orElse(null),
            constant(AclOperation.UNKNOWN, "operation", words),
            constant(AclPermissionType.UNKNOWN, "permission", words)));
  }

  private static <E extends Enum<E>> E constant(
      E unknown, String field, UnaryOperator<String> words) {
    String word = words.apply(field);
    Set<E> known = EnumSet.complementOf(EnumSet.of(unknown));
    return known.stream()
        .filter(each -> each.name().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() ->
            HttpFailure.badRequest("%s is %s: specify one of %s".formatted(field, word, known)));
  }

  private static AclBinding one(AclBindingFilter filter) {
    ResourcePatternFilter resource = filter.patternFilter();
    AccessControlEntryFilter entry = filter.entryFilter();
    if (!filter.matchesAtMostOne() || !resource.patternType().isSpecific()) {
      throw HttpFailure.badRequest(
          "an ACL requires a resource_name, a principal and a host, which may be *; ANY and MATCH"
              + " are only valid in filters");
    }
    return new AclBinding(
        new ResourcePattern(resource.resourceType(), resource.name(), resource.patternType()),
        new AccessControlEntry(
            entry.principal(), entry.host(), entry.operation(), entry.permissionType()));
  }

  private static List<ObjectNode> toResources(ResourcesV3 resources, Stream<AclBinding> acls) {
    return acls.map(AclsV3::fields)
        .map(fields -> {
          ObjectNode acl = Responses.object().put("kind", "KafkaAcl");
          acl.putObject("metadata").put("self", url(resources, fields));
          return acl.put("cluster_id", resources.clusterId()).<ObjectNode>setAll(fields);
        })
        .sorted(Comparator.comparing(acl -> acl.path("metadata").path("self").asText()))
        .toList();
  }

  private static ObjectNode fields(AclBinding acl) {
    return Responses.object()
        .put("resource_type", acl.pattern().resourceType().name())
        .put("resource_name", acl.pattern().name())
        .put("pattern_type", acl.pattern().patternType().name())
        .put("principal", acl.entry().principal())
        .put("host", acl.entry().host())
        .put("operation", acl.entry().operation().name())
        .put("permission", acl.entry().permissionType().name());
  }

  /** Returns the URL whose query matches only this ACL. */
  private static String url(ResourcesV3 resources, ObjectNode fields) {
    return fields.properties().stream()
        .map(field ->
            field.getKey()
                + "="
                + URLEncoder.encode(field.getValue().asText(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&", resources.base() + "/acls?", ""));
  }
}
