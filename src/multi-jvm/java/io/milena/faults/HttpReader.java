package io.milena.faults;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.AcknowledgedRecords;
import io.milena.SeenRecords;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads a topic from the beginning over HTTP during faults. Like a browser, it reconnects with the
 * last event ID when its connection ends, using the next node in its list.
 */
final class HttpReader implements AutoCloseable {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long PAUSE_MS = 50;

  /** The protocol that delivers the records. */
  enum Transport {
    SERVER_SENT_EVENTS,
    WEB_SOCKET
  }

  private final FaultCluster cluster;
  private final List<Integer> nodes;
  private final String path;
  private final String name;
  private final List<SeenRecords> seen = new ArrayList<>();
  private final HttpClient client;
  private volatile boolean closed;

  /**
   * Starts reading.
   *
   * @param nodes the node to connect to first, followed by the nodes to fail over to
   */
  HttpReader(FaultCase faults, FaultCluster cluster, Transport transport, List<Integer> nodes)
      throws Exception {
    this.cluster = cluster;
    this.client = cluster.access().httpClient();
    this.nodes = nodes;
    this.name = transport + " reader at " + nodes;
    this.path = "/stream?from=earliest&topics=" + faults.topic();
    for (int i = 0; i < FaultCase.PARTITIONS; i++) {
      TopicPartition partition = faults.partition(i);
      seen.add(new SeenRecords(name + " of " + partition));
    }
    switch (transport) {
      case SERVER_SENT_EVENTS -> Thread.ofVirtual().start(this::readEvents);
      case WEB_SOCKET -> openSocket();
    }
  }

  /** Returns the records seen so far, by partition. */
  List<SeenRecords> seen() {
    return seen;
  }

  long count() {
    return seen.stream().mapToLong(SeenRecords::count).sum();
  }

  private void see(String json) throws IOException {
    JsonNode record = JSON.readTree(json);
    seen.get(record.path("partition").asInt())
        .see(
            record.path("offset").asLong(),
            AcknowledgedRecords.numberOf(record.path("value").asText()));
  }

  private void readEvents() {
    String lastEventId = "";
    for (int turn = 0; !closed; turn++) {
      int node = nodes.get(Math.min(turn, nodes.size() - 1));
      try {
        HttpRequest.Builder request =
            cluster
                .access()
                .request(cluster.node(node).http() + path)
                .header("Accept", "text/event-stream");
        if (!lastEventId.isEmpty()) {
          request.header("Last-Event-ID", lastEventId);
        }
        InputStream body =
            client
                .send(request.build(), java.net.http.HttpResponse.BodyHandlers.ofInputStream())
                .body();
        try (BufferedReader lines =
            new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))) {
          String id = lastEventId;
          for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("id:")) {
              id = line.substring(3).trim();
            } else if (line.startsWith("data:")) {
              see(line.substring(5));
              lastEventId = id;
            }
          }
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
      } catch (IOException e) {
        // Expected when the node is killed.
      } catch (InterruptedException end) {
        return;
      }
    }
  }

  /** Opens a WebSocket, which must stay open because its node is not affected by the fault. */
  private void openSocket() throws Exception {
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          private final StringBuilder text = new StringBuilder();

          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
              try {
                see(text.toString());
              } catch (IOException wrong) {
                throw new UncheckedIOException(wrong);
              }
              text.setLength(0);
            }
            socket.request(1);
            return null;
          }

          @Override
          public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
            ended("closed: " + code + " " + reason);
            return null;
          }

          @Override
          public void onError(WebSocket socket, Throwable failure) {
            ended(failure.toString());
          }
        };
    cluster
        .access()
        .webSocket(client, cluster.node(nodes.getFirst()).http() + path, listener)
        .get(60, TimeUnit.SECONDS);
  }

  /** Records a violation, because the connection's node was not affected by the fault. */
  private void ended(String how) {
    if (!closed) {
      seen.getFirst().violation("%s ended: %s", name, how);
    }
  }

  @Override
  public void close() {
    closed = true;
    client.shutdownNow();
  }

  /** Returns a description that includes the number of records seen in each partition. */
  @Override
  public String toString() {
    return name
        + " "
        + seen.stream().map(SeenRecords::count).toList()
        + seen.getFirst().violations(Map.of(), "");
  }
}
