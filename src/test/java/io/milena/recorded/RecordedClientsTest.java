package io.milena.recorded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.network.WireClient;
import io.milena.node.TestNode;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays, byte for byte, the requests that clients sent to Apache Kafka to connect, list, produce,
 * consume in groups and administer, and expects equivalent responses from a node. Only
 * server-generated ids in the requests are replaced, with the ids that this node generated.
 */
@Timeout(60)
class RecordedClientsTest {

  @TempDir static Path data;
  private static TestNode node;

  @BeforeAll
  static void start() {
    // Use the id of the recorded broker, because some clients request its configuration.
    node = TestNode.start(data, Map.of("node.id", "1"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /**
   * Removes state left by a replay whose responses differed, so it cannot affect the next client.
   */
  @AfterEach
  void cleanUp() throws Exception {
    try (Admin admin = node.admin()) {
      admin.deleteTopics(admin.listTopics().names().get()).all().get();
      List<String> groups =
          admin.listGroups().all().get().stream().map(GroupListing::groupId).toList();
      admin.deleteConsumerGroups(groups).all().get();
    }
  }

  static List<Path> recordings() throws IOException {
    try (var files = Files.list(Path.of("src/test/resources/recorded"))) {
      return files.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("recordings")
  void respondsToClientLikeKafka(Path recording) throws Exception {
    Map<Integer, WireClient> connections = new HashMap<>();
    Ids ids = new Ids();
    try {
      for (Exchange exchange : Exchange.read(recording)) {
        WireClient client = connections.get(exchange.connection());
        if (client == null) {
          client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort());
          connections.put(exchange.connection(), client);
        }
        JsonNode response = roundTrip(client, exchange, ids);
        ids.learn(exchange.response(), response);
        assertThat(response.toPrettyString())
            .as("response to %s", exchange)
            .isEqualTo(ids.inText(exchange.response().toPrettyString()));
      }
    } finally {
      for (WireClient client : connections.values()) {
        client.close();
      }
    }
  }

  private static JsonNode roundTrip(WireClient client, Exchange exchange, Ids ids)
      throws IOException {
    byte[] frame = ids.inBytes(exchange.frame());
    client.send(
        ByteBuffer.allocate(Integer.BYTES + frame.length).putInt(frame.length).put(frame).array());
    int correlationId = ByteBuffer.wrap(frame).getInt(2 * Short.BYTES);
    ApiMessage response = exchange.api().messageType.newResponse();
    return ComparableResponse.of(
        client.receive(exchange.api(), exchange.version(), correlationId, response),
        exchange.version());
  }

  /** Maps the ids in the recording to the ids that this node generated. */
  private static final class Ids {

    private final Map<String, String> texts = new LinkedHashMap<>();
    private final Map<ByteBuffer, byte[]> bytes = new LinkedHashMap<>();

    /** Learns id mappings from the recorded and the actual response to one request. */
    void learn(JsonNode recorded, JsonNode here) {
      recorded
          .properties()
          .forEach(field -> {
            JsonNode other = here.path(field.getKey());
            String id = field.getValue().asText();
            if (!field.getValue().isValueNode()) {
              learn(field.getValue(), other);
            } else if (ComparableResponse.IDS.contains(field.getKey())
                && !id.isEmpty()
                && !id.equals("0")
                && !other.asText().isEmpty()) {
              texts.put(id, other.asText());
              bytes.put(
                  ByteBuffer.wrap(encoded(field.getKey(), field.getValue())),
                  encoded(field.getKey(), other));
            }
          });
      for (int i = 0; recorded.isArray() && i < recorded.size(); i++) {
        learn(recorded.get(i), here.path(i));
      }
    }

    /** Returns an id as it is encoded in requests. */
    private static byte[] encoded(String name, JsonNode id) {
      if (id.isInt()) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(id.intValue()).array();
      }
      if (!name.equals("topicId")) {
        return id.asText().getBytes(UTF_8);
      }
      Uuid uuid = Uuid.fromString(id.asText());
      return ByteBuffer.allocate(2 * Long.BYTES)
          .putLong(uuid.getMostSignificantBits())
          .putLong(uuid.getLeastSignificantBits())
          .array();
    }

    String inText(String recorded) {
      String text = recorded;
      for (Map.Entry<String, String> id : texts.entrySet()) {
        text = text.replace(id.getKey(), id.getValue());
      }
      return text;
    }

    byte[] inBytes(byte[] recorded) {
      byte[] frame = recorded.clone();
      bytes.forEach((id, here) -> {
        assertThat(here).as("as long as the id of the recording").hasSize(id.capacity());
        for (int at = 0; at + here.length <= frame.length; at++) {
          if (id.equals(ByteBuffer.wrap(frame, at, here.length))) {
            System.arraycopy(here, 0, frame, at, here.length);
          }
        }
      });
      return frame;
    }
  }
}
