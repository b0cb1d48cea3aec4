package io.milena.schema.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends a request to the first of a registry's endpoints that responds. It begins with the endpoint
 * that responded last, so that one that is down delays only one request. This class is thread-safe.
 *
 * @param <E> an endpoint
 */
public final class Failover<E> {

  /** A request to one endpoint. */
  @FunctionalInterface
  public interface Attempt<E, R> {
    /**
     * Returns the response, or throws an {@link IOException} if another endpoint should be tried.
     */
    R sendTo(E endpoint) throws IOException;
  }

  private final List<E> endpoints;
  private volatile int preferred;

  public Failover(List<E> endpoints) {
    this.endpoints = List.copyOf(endpoints);
  }

  /**
   * Tries each endpoint once.
   *
   * @throws IOException if all attempts fail; its message joins their messages
   */
  public <R> R send(Attempt<E, R> attempt) throws IOException {
    List<String> failures = new ArrayList<>();
    int first = preferred;
    for (int i = 0; i < endpoints.size(); i++) {
      int index = (first + i) % endpoints.size();
      try {
        R response = attempt.sendTo(endpoints.get(index));
        preferred = index;
        return response;
      } catch (IOException failure) {
        preferred = (index + 1) % endpoints.size(); // The next one may respond with a rejection.
        failures.add(String.valueOf(failure.getMessage()));
      }
    }
    throw new IOException(String.join("; ", failures));
  }
}
