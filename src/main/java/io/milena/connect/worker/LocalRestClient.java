package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.connect.pipeline.WorkerDirectory;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.regex.Pattern;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.rest.RestClient;
import org.apache.kafka.connect.runtime.rest.errors.ConnectRestException;
import org.glassfish.jersey.internal.MapPropertiesDelegate;
import org.glassfish.jersey.server.ContainerRequest;
import org.jspecify.annotations.Nullable;

/**
 * A client for this worker's own REST API, which forwards changes to the leader of the worker
 * group.
 */
final class LocalRestClient {

  /** The retry timeout. It is longer than it takes to detect a dead leader and elect a new one. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(40);

  private static final Duration PAUSE = Duration.ofMillis(300);
  private static final Pattern TRANSIENT =
      Pattern.compile("IO Error|rebalanc|STOPPED state|haven't stopped|starting up");

  private final RestClient client;
  private final URI address;
  private final String password;

  LocalRestClient(WorkerConfig settings, URI address) {
    this.client = new RestClient(settings);
    this.address = address;
    password = settings.originalsStrings().getOrDefault(WorkerDirectory.REST_PASSWORD, "");
  }

  /**
   * Sends a request for a connector, and retries while workers rebalance or tasks stop.
   *
   * @param rest the part of the URL after the connector's name
   * @throws ConnectRestException the last error response, if the request does not succeed
   */
  void call(String method, String connector, String rest, @Nullable Object body)
      throws InterruptedException {
    URI url =
        address.resolve(
            "/connectors/" + URLEncoder.encode(connector, UTF_8).replace("+", "%20") + rest);
    ContainerRequest headers =
        new ContainerRequest(address, url, method, null, new MapPropertiesDelegate(), null);
    headers.header("Authorization", RestGuard.authorization(password));
    long deadlineNanos = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    while (true) {
      try {
        client.httpRequest(url.toString(), method, headers, body, new TypeReference<JsonNode>() {});
        return;
      } catch (ConnectRestException e) {
        boolean isPassing =
            e.statusCode() == 409 || TRANSIENT.matcher(String.valueOf(e.getMessage())).find();
        if (!isPassing || System.nanoTime() - deadlineNanos > 0) {
          throw e;
        }
      }
      Thread.sleep(PAUSE);
    }
  }
}
