package io.milena.http.login;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.Utf8;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.security.ScramPasswords;
import io.milena.security.UserGrants;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteAclsRequest;

/**
 * Serves {@code /users}, which manages passwords through the Kafka SCRAM APIs as the client's
 * principal.
 */
public final class UserEndpoints {

  private final HttpNode node;
  private final Bodies bodies;

  public UserEndpoints(HttpNode node, Bodies bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/users", UserEndpoints::list),
        new Endpoint("PUT", "/users/{name}", this::setPassword),
        new Endpoint("DELETE", "/users/{name}", this::delete));
  }

  private static CompletionStage<HttpResponse> list(Exchange exchange) {
    return exchange
        .apis()
        .call(
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            new DescribeUserScramCredentialsRequestData(),
            DescribeUserScramCredentialsResponseData.class)
        .thenApply(response -> {
          HttpFailure.check(response.errorCode(), response.errorMessage());
          ObjectNode result = Responses.object();
          ArrayNode users = result.putArray("users");
          for (var user : response.results()) {
            ArrayNode mechanisms =
                users.addObject().put("name", user.user()).putArray("mechanisms");
            for (var credential : user.credentialInfos()) {
              mechanisms.add(ScramMechanism.fromType(credential.mechanism()).mechanismName());
            }
          }
          return Responses.json(200, result);
        });
  }

  private CompletionStage<HttpResponse> setPassword(Exchange exchange) {
    // Authorize before hashing, which is deliberately slow.
    exchange.client().requireOnCluster(AclOperation.ALTER);
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          String name = exchange.path("name");
          if (exchange.request().getHeader("If-None-Match").isPresent()
              && node.metadata().image().security().scramCredentials().containsKey(name)) {
            throw new HttpFailure(
                412, 412, "user '%s' already exists: set its password instead".formatted(name));
          }
          String password = Utf8.requireWellFormed(body.path("password").asText());
          if (password.isEmpty()) {
            throw HttpFailure.badRequest("the password is empty: send {\"password\": \"...\"}");
          }
          AlterUserScramCredentialsRequestData request = new AlterUserScramCredentialsRequestData();
          for (ScramMechanism mechanism : ScramPasswords.MECHANISMS) {
            request.upsertions().add(ScramPasswords.upsertion(name, mechanism, password));
          }
          return alter(exchange, request);
        });
  }

  private CompletionStage<HttpResponse> delete(Exchange exchange) {
    exchange.client().requireOnCluster(AclOperation.ALTER);
    String name = exchange.path("name");
    var credentials = node.metadata().image().security().scramCredentials().get(name);
    if (credentials == null) {
      throw HttpFailure.of(Errors.RESOURCE_NOT_FOUND, "there is no user " + name);
    }
    AlterUserScramCredentialsRequestData request = new AlterUserScramCredentialsRequestData();
    for (ScramMechanism mechanism : credentials.keySet()) {
      request
          .deletions()
          .add(new ScramCredentialDeletion().setName(name).setMechanism(mechanism.type()));
    }
    return alter(exchange, request)
        .thenCompose(deleted -> removeGrants(exchange, name).thenApply(_ -> deleted));
  }

  private static CompletionStage<?> removeGrants(Exchange exchange, String user) {
    return exchange
        .apis()
        .call(
            ApiKeys.DELETE_ACLS,
            new DeleteAclsRequestData()
                .setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(UserGrants.of(user)))),
            DeleteAclsResponseData.class)
        .thenAccept(response ->
            response.filterResults().stream()
                .filter(result -> result.errorCode() != Errors.SECURITY_DISABLED.code())
                .forEach(result -> HttpFailure.check(result.errorCode(), result.errorMessage())));
  }

  private static CompletionStage<HttpResponse> alter(
      Exchange exchange, AlterUserScramCredentialsRequestData request) {
    return exchange
        .apis()
        .call(
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            request,
            AlterUserScramCredentialsResponseData.class)
        .thenApply(response -> {
          response
              .results()
              .forEach(result -> HttpFailure.check(result.errorCode(), result.errorMessage()));
          return HttpResponse.create().withStatus(204);
        });
  }
}
