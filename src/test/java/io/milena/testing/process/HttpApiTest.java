package io.milena.testing.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.milena.testing.process.HttpApi.Response;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class HttpApiTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Response CREATED = new Response(201, "{}");
  private static final Response UNAVAILABLE = new Response(503, "no leader");

  @Test
  void retriesACreationWhileTheClusterIsUnavailable() throws Exception {
    assertThat(create(TIMEOUT, UNAVAILABLE, UNAVAILABLE, CREATED)).isEmpty();
  }

  @Test
  void acceptsAResourceThatATimedOutRequestHasCreated() throws Exception {
    Response exists = new Response(400, "Topic 'orders' already exists.");

    assertThat(create(TIMEOUT, new Response(504, "timed out"), exists)).isEmpty();
  }

  @Test
  void doesNotRetryARejectedCreation() throws Exception {
    assertThat(create(TIMEOUT, new Response(400, "invalid"), CREATED)).contains("invalid");
  }

  @Test
  void returnsTheLastErrorAfterTheTimeout() throws Exception {
    assertThat(create(Duration.ZERO, UNAVAILABLE, CREATED)).contains("no leader");
  }

  private static Optional<String> create(Duration timeout, Response... responses) throws Exception {
    AtomicInteger next = new AtomicInteger();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            Response response = responses[next.getAndIncrement()];
            exchange.sendResponseHeaders(response.status(), 0);
            exchange.getResponseBody().write(response.body().getBytes(UTF_8));
          }
        });
    server.start();
    try {
      String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/topics";
      return HttpApi.unsecured().create(url, "{}", timeout);
    } finally {
      server.stop(0);
    }
  }
}
