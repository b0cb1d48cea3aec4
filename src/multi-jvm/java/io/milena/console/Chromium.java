package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Responses;
import io.milena.node.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * A headless Chromium with one tab, controlled through the DevTools protocol. The test is skipped
 * if Chromium is not installed.
 */
public final class Chromium implements AutoCloseable {

  private final Process process;
  private final HttpClient http = HttpClient.newHttpClient();
  private final WebSocket socket;
  private final Map<Integer, CompletableFuture<JsonNode>> calls = new ConcurrentHashMap<>();
  private int nextId;

  /** Returns the command that starts Chromium without background network traffic. */
  public static List<String> command(Path profile, String... more) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "chromium",
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + profile));
    if (System.getProperty("user.name").equals("root")) {
      command.add("--no-sandbox"); // The sandbox is not available to root.
    }
    command.addAll(List.of(more));
    return command;
  }

  /**
   * @param events receives the name and parameters of each event
   */
  Chromium(Path profile, BiConsumer<String, JsonNode> events) throws Exception {
    process =
        start(
            command(
                profile,
                "--remote-debugging-port=0",
                "--ignore-certificate-errors",
                "--hide-scrollbars",
                "about:blank"));
    Path portFile = profile.resolve("DevToolsActivePort");
    Await.until(
        () -> Files.exists(portFile) && Files.readAllLines(portFile).size() == 2,
        "Chromium listens");
    URI newTab =
        URI.create("http://127.0.0.1:" + Files.readAllLines(portFile).getFirst() + "/json/new");
    String tab =
        http.send(
                HttpRequest.newBuilder(newTab).PUT(HttpRequest.BodyPublishers.noBody()).build(),
                HttpResponse.BodyHandlers.ofString())
            .body();
    socket =
        http.newWebSocketBuilder()
            .buildAsync(
                URI.create(parse(tab).path("webSocketDebuggerUrl").asText()), listener(events))
            .get(1, TimeUnit.MINUTES);
  }

  private static Process start(List<String> command) {
    try {
      return new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException missing) {
      return abort("not installed, so not tried: package chromium");
    }
  }

  private WebSocket.Listener listener(BiConsumer<String, JsonNode> events) {
    return new WebSocket.Listener() {
      private final StringBuilder text = new StringBuilder();

      @Override
      public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
        text.append(part);
        if (isLast) {
          JsonNode message = parse(text.toString());
          text.setLength(0);
          if (message.has("id")) {
            calls.remove(message.path("id").asInt()).complete(message);
          } else {
            events.accept(message.path("method").asText(), message.path("params"));
          }
        }
        return WebSocket.Listener.super.onText(from, part, isLast);
      }
    };
  }

  private static JsonNode parse(String json) {
    try {
      return Responses.JSON.readTree(json);
    } catch (IOException wrong) {
      throw new UncheckedIOException(wrong);
    }
  }

  /**
   * Calls a method and returns its result, or a missing node if the page was unloaded meanwhile.
   */
  JsonNode call(String method, Map<String, ?> parameters) throws Exception {
    CompletableFuture<JsonNode> response = new CompletableFuture<>();
    calls.put(++nextId, response);
    socket
        .sendText(
            Responses.JSON.writeValueAsString(
                Map.of("id", nextId, "method", method, "params", parameters)),
            true)
        .get();
    JsonNode message = response.get(1, TimeUnit.MINUTES);
    assertThat(message.at("/error/message").asText())
        .as(method)
        .matches("|.*(navigated|context).*");
    return message.path("result");
  }

  /**
   * Also stops the helper processes, which would otherwise write to the profile while it is
   * deleted.
   */
  @Override
  public void close() throws InterruptedException {
    http.shutdownNow();
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().waitFor();
  }
}
