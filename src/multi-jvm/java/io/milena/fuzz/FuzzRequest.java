package io.milena.fuzz;

import java.util.List;
import java.util.concurrent.Callable;

/**
 * A generated request.
 *
 * @param api the Kafka API or the HTTP endpoint, by which findings are grouped
 * @param details the version and the mutations
 * @param sizeBytes the size on the wire, without TLS
 * @param send sends the request and reads its response. It can be called again, and an interrupt of
 *     its virtual thread closes the connection.
 */
record FuzzRequest(String api, String details, int sizeBytes, Callable<Response> send) {

  /**
   * The size of a response, and what is wrong with it.
   *
   * @param error the first error, or an empty string if the request was fully processed
   */
  record Response(long sizeBytes, String error, List<String> problems) {
    static final Response NONE = new Response(0, "no response", List.of());
  }

  /** The size at which generated lists end. */
  static final int BYTES_MAX = 400_000;
}
