package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;

/**
 * Builds REST v3 resources. Each has a kind, a URL and a name, and refers to others by URL.
 *
 * @param base the URL of the cluster as seen by this client
 */
public record ResourcesV3(String base, String clusterId) {

  /** Creates the builder for one request. */
  static ResourcesV3 of(Exchange exchange, String clusterId) {
    return new ResourcesV3(exchange.origin() + "/v3/clusters/" + clusterId, clusterId);
  }

  /** Creates the builder, and fails with 404 if the request names a different cluster. */
  static ResourcesV3 inCluster(Exchange exchange, String clusterId) {
    if (!exchange.path("cluster_id").equals(clusterId)) {
      throw new HttpFailure(
          404,
          404,
          "Cluster " + exchange.path("cluster_id") + " cannot be found: this is " + clusterId);
    }
    return of(exchange, clusterId);
  }

  /**
   * Creates a resource.
   *
   * @param kind the resource kind, such as KafkaTopic
   * @param path the path relative to the cluster, such as /topics/orders; empty for the cluster
   * @param name the part of the resource name after the cluster's, such as topic=orders
   */
  ObjectNode resource(String kind, String path, String name) {
    ObjectNode node = Responses.object().put("kind", kind);
    node.putObject("metadata")
        .put("self", url(path))
        .put("resource_name", "crn:///kafka=" + clusterId + (name.isEmpty() ? "" : "/" + name));
    return node.put("cluster_id", clusterId);
  }

  /** Adds a reference to another resource. */
  void related(ObjectNode node, String field, String path) {
    node.putObject(field).put("related", url(path));
  }

  /** Returns a response with a list of resources. */
  HttpResponse list(String kind, String path, Collection<ObjectNode> data) {
    ObjectNode node = Responses.object().put("kind", kind);
    node.putObject("metadata").put("self", url(path)).putNull("next");
    ArrayNode all = node.putArray("data");
    all.addAll(data);
    return Responses.json(200, node);
  }

  /** Percent-encodes a name for use as one segment of a path. */
  public static String segment(String name) {
    // Clients would resolve the dots of "." and "..".
    return name.matches("\\.\\.?")
        ? name.replace(".", "%2E")
        : URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** The names in the path must have been encoded with {@link #segment}. */
  private String url(String path) {
    return base + path;
  }
}
