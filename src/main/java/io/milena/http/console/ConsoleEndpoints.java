package io.milena.http.console;

import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.security.Authorizer;
import io.milena.security.UserWithGroups;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Serves {@code /session} and the static files under {@code /console/}. The files need no
 * authentication because they reveal nothing about the cluster.
 */
public final class ConsoleEndpoints {

  private final HttpNode node;
  private final boolean isReadOnly;
  private final Map<String, ConsoleFile> files = new ConcurrentHashMap<>();

  public ConsoleEndpoints(HttpNode node, boolean isReadOnly) {
    this.node = node;
    this.isReadOnly = isReadOnly;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint(
            "GET",
            "/console",
            exchange ->
                exchange.request().getUri().path().endsWith("/")
                    ? file(exchange, "index.html")
                    : Responses.now(redirect())),
        new Endpoint("GET", "/console/{file}", exchange -> file(exchange, exchange.path("file"))),
        new Endpoint(
            "GET",
            "/console/{folder}/{file}",
            exchange -> file(exchange, exchange.path("folder") + "/" + exchange.path("file"))),
        new Endpoint("GET", "/session", this::session));
  }

  /**
   * Redirects a top-level path to the console. The URL is relative, as a proxy may add a prefix.
   */
  public static HttpResponse redirect() {
    return HttpResponse.create()
        .withStatus(302)
        .addHeader(RawHeader.create("Location", "console/"));
  }

  private CompletionStage<HttpResponse> file(Exchange exchange, String name) {
    ConsoleFile file = files.computeIfAbsent(name, ConsoleFile::read);
    if (file == null) {
      throw new HttpFailure(
          404, 404, "the console has no file " + name + ": its start page is /console/");
    }
    return Responses.now(file.response(exchange));
  }

  private CompletionStage<HttpResponse> session(Exchange exchange) {
    Client client = exchange.client();
    return Responses.now(
        Responses.json(
            200,
            Responses.object()
                .put("cluster_id", node.clusterId())
                .put("node", node.identity().nodeId())
                .put(
                    "user",
                    client.principal().equals(KafkaPrincipal.ANONYMOUS)
                        ? null
                        : client.principal().getName())
                .put("read_only", isReadOnly)
                .put("authentication_enabled", node.authenticator() != null)
                .put("has_acls", !node.authorizer().equals(Authorizer.NONE))
                .put("may_describe_cluster", client.allowsOnCluster(AclOperation.DESCRIBE))
                .set(
                    "groups",
                    Responses.JSON.valueToTree(UserWithGroups.groupsOf(client.principal())))));
  }
}
