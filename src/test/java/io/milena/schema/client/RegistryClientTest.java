package io.milena.schema.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.peer.PrivateClient;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaApi;
import io.milena.schema.store.SchemaApi.SchemaResponse;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the client against nodes that always give the same response. */
class RegistryClientTest {

  private static final SchemaResponse FOUND =
      new SchemaResponse(7, 1, "AVRO", "\"string\"", List.of(), null, 0, null);

  private final List<FakeNode> nodes = new ArrayList<>();

  private static final class FakeNode {
    final ServerSocket listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    final AtomicInteger requests = new AtomicInteger();

    /** Creates a node, which closes each connection without responding if the response is null. */
    FakeNode(@Nullable SchemaResponse response) throws IOException {
      Thread.ofVirtual()
          .start(() -> {
            while (!listener.isClosed()) {
              try (Socket socket = listener.accept()) {
                serve(socket, response);
              } catch (IOException _) {
                // The test has ended.
              }
            }
          });
    }

    private void serve(Socket socket, @Nullable SchemaResponse response) throws IOException {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int correlationId = ByteBuffer.wrap(in.readNBytes(in.readInt())).getInt(2 * Short.BYTES);
      requests.incrementAndGet();
      if (response != null) {
        byte[] body = SchemaApi.RPC.encodeResponse(response);
        socket
            .getOutputStream()
            .write(
                ByteBuffer.allocate(8 + body.length)
                    .putInt(4 + body.length)
                    .putInt(correlationId)
                    .put(body)
                    .array());
      }
    }
  }

  @AfterEach
  void stopNodes() throws IOException {
    for (FakeNode node : nodes) {
      node.listener.close();
    }
  }

  private RegistryClient clientOf(@Nullable SchemaResponse... responses) throws IOException {
    for (SchemaResponse response : responses) {
      nodes.add(new FakeNode(response));
    }
    return new RegistryClient(
        nodes.stream()
            .map(node -> (InetSocketAddress) node.listener.getLocalSocketAddress())
            .toList(),
        () -> PrivateClient.ANONYMOUS,
        60_000);
  }

  private List<Integer> requests() {
    return nodes.stream().map(node -> node.requests.get()).toList();
  }

  private static SchemaResponse error(int code) {
    return new SchemaResponse(-1, -1, "", "", List.of(), "error " + code, code, null);
  }

  private static Envelope envelope(int id) {
    return Envelope.of(ByteBuffer.allocate(6).putInt(1, id), new Header[0], false).orElseThrow();
  }

  @Test
  void skipsNodesThatAreDownOrBusyAndRemembersTheOneThatResponded() throws IOException {
    RegistryClient client =
        clientOf(null, error(RegistryException.BUSY), error(RegistryException.STORE_FAILED), FOUND);

    assertThat(client.of("t", envelope(7)).id()).isEqualTo(7);
    assertThat(client.latest("t", false)).isPresent();
    assertThat(requests()).containsExactly(1, 1, 1, 2);
  }

  @Test
  void doesNotRepeatARejectedRequestOnAnotherNode() throws IOException {
    RegistryClient client = clientOf(error(RegistryException.INCOMPATIBLE), FOUND);

    assertThatThrownBy(() ->
            client.register(
                "t", false, new SchemaContent("AVRO", "\"int\"", List.of(), null, null)))
        .isInstanceOfSatisfying(
            RegistryException.class,
            rejected -> assertThat(rejected.code()).isEqualTo(RegistryException.INCOMPATIBLE));
    assertThat(requests()).containsExactly(1, 0);
  }

  @Test
  void blamesTheRecordForAnUnknownSchemaAndSendsNoImpossibleId() throws IOException {
    RegistryClient client = clientOf(error(RegistryException.SCHEMA_NOT_FOUND));

    for (int id : List.of(-5, 0, 9)) {
      assertThatThrownBy(() -> client.of("t", envelope(id)))
          .isInstanceOf(InvalidPayloadException.class)
          .hasMessage("the schema registry has no schema " + id);
    }
    assertThat(requests()).containsExactly(1);
  }

  @Test
  void doesNotBlameTheRecordForAnOutage() throws IOException {
    RegistryClient client = clientOf(null, error(RegistryException.BUSY));

    assertThatThrownBy(() -> client.of("t", envelope(7)))
        .hasMessageContainingAll("closed the connection", "error 503")
        .isInstanceOfSatisfying(
            RegistryException.class,
            failure -> assertThat(failure.code()).isEqualTo(RegistryException.UNAVAILABLE));
  }

  @Test
  void cacheKeepsASchemaInUseWhileOthersPassThrough() throws IOException {
    RegistryClient client = clientOf(FOUND);
    LoadedSchema other = LoadedSchema.parse(8, "AVRO", "\"int\"", List.of());
    SchemaCache cache = new SchemaCache();

    for (int id = 100; id < 2_200; id++) {
      assertThat(cache.get(envelope(7), missing -> client.of("t", missing)).id()).isEqualTo(7);
      assertThat(cache.get(envelope(id), _ -> other)).isSameAs(other);
    }
    assertThat(requests()).containsExactly(1);
  }
}
