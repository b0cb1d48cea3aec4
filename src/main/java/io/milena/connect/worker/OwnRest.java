package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.pipeline.WorkerDirectory;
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

/** This worker's own REST API, which knows how to pass a change on to the leader of the workers. */
final class OwnRest {

  /** Longer than it takes to miss a dead leader and choose the next. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final Duration PAUSE = Duration.ofMillis(300);
  private static final Pattern PASSING =
      Pattern.compile("IO Error|rebalanc|STOPPED state|haven't stopped|starting up");

  private final RestClient client;
  private final URI address;
  private final String password;

  OwnRest(WorkerConfig settings, URI address) {
    this.client = new RestClient(settings);
    this.address = address;
    password = settings.originalsStrings().getOrDefault(WorkerDirectory.REST_PASSWORD, "");
  }

  /**
   * Asks something of a connector, and again while workers rebalance or tasks stop.
   *
   * @param rest of the URL, behind the connector's name
   * @throws ConnectRestException with the last refusal
   */
  void call(String method, String connector, String rest, @Nullable Object body)
      throws InterruptedException {
    URI url =
        address.resolve(
            "/connectors/" + URLEncoder.encode(connector, UTF_8).replace("+", "%20") + rest);
    ContainerRequest headers =
        new ContainerRequest(address, url, method, null, new MapPropertiesDelegate(), null);
    headers.header("Authorization", RestGuard.authorization(password));
    long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        client.httpRequest(url.toString(), method, headers, body, new TypeReference<JsonNode>() {});
        return;
      } catch (ConnectRestException refusal) {
        boolean isPassing =
            refusal.statusCode() == 409
                || PASSING.matcher(String.valueOf(refusal.getMessage())).find();
        if (!isPassing || System.nanoTime() - deadlineNanos > 0) {
          throw refusal;
        }
      }
      Thread.sleep(PAUSE);
    }
  }
}
