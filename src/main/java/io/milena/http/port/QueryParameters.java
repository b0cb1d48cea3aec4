package io.milena.http.port;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Endpoint;
import io.milena.http.HttpFailure;
import io.milena.http.OpenApi;
import io.milena.http.Responses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Validates query parameter names against the OpenAPI document, so that a misspelled parameter is
 * rejected instead of silently taking its default.
 */
final class QueryParameters {

  /** Loaded lazily by the first request that needs it. */
  private static final class Known {

    /** The parameter names for each {@code METHOD /path}. */
    static final Map<String, Set<String>> BY_RESOURCE = read();

    private static Map<String, Set<String>> read() {
      Map<String, Set<String>> known = new HashMap<>();
      try {
        JsonNode document = Responses.JSON.readTree(OpenApi.read());
        OpenApi.operations(document)
            .forEach((resource, operation) -> {
              Set<String> names = new TreeSet<>();
              for (JsonNode each : operation.path("parameters")) {
                JsonNode parameter =
                    each.has("$ref") ? document.at(each.get("$ref").asText().substring(1)) : each;
                if (parameter.path("in").asText().equals("query")) {
                  names.add(parameter.path("name").asText());
                }
              }
              known.put(resource, names);
            });
      } catch (IOException unreadable) {
        throw new UncheckedIOException(unreadable);
      }
      return known;
    }
  }

  private QueryParameters() {}

  /** Wraps an endpoint so that it rejects unknown query parameters with 400. */
  static Endpoint checked(Endpoint endpoint) {
    return new Endpoint(
        endpoint.method(),
        endpoint.pattern(),
        exchange -> {
          check(endpoint, exchange.queryNames());
          return endpoint.handler().handle(exchange);
        });
  }

  private static void check(Endpoint endpoint, Set<String> sent) {
    if (sent.isEmpty()) {
      return;
    }
    Set<String> known =
        Known.BY_RESOURCE.getOrDefault(endpoint.method() + " " + endpoint.pattern(), Set.of());
    for (String name : sent) {
      if (!name.isEmpty() && !known.contains(name)) {
        throw HttpFailure.badRequest(
            "there is no query parameter '%s' here; there %s"
                .formatted(name, known.isEmpty() ? "is none" : "are " + String.join(", ", known)));
      }
    }
  }
}
