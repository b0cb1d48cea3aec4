package io.milena.http;

/** Records a metric for every HTTP response. */
@FunctionalInterface
public interface RequestMeter {
  /**
   * Records a response.
   *
   * @param pattern the endpoint's path pattern, or "none"
   * @param startNanos the start of the request, from {@link System#nanoTime()}
   */
  void recordResponse(String method, String pattern, int status, long startNanos);
}
