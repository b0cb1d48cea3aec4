package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.peer.NodeAuthentication;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.security.ClusterSecret;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests with Milena's inter-node API keys, both alone and mixed with Kafka requests. */
class PrivateApiTest {
  private static final short KEY = PrivateApi.KEY_MIN + 7;
  private static final int TIMEOUT_MS = 20_000;

  private static final ScriptedHandler HEARTBEAT =
      ScriptedHandler.responding(ApiKeys.HEARTBEAT, (_, _) -> new HeartbeatResponseData());

  @FunctionalInterface
  private interface Behaviour {
    CompletionStage<? extends PrivateResponse> handle(ConnectionContext context, ByteBuffer body)
        throws MalformedFrameException;
  }

  private record Scripted(short key, Behaviour behaviour, AccessLevel accessLevel)
      implements PrivateApi {
    Scripted(short key, Behaviour behaviour) {
      this(key, behaviour, AccessLevel.JOINING_NODE);
    }

    @Override
    public String name() {
      return "SCRIPTED";
    }

    @Override
    public short minVersion() {
      return 1;
    }

    @Override
    public short maxVersion() {
      return 2;
    }

    @Override
    public CompletionStage<? extends PrivateResponse> handle(
        ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
      return behaviour.handle(context, body);
    }
  }

  @Test
  void clientReceivesResponse() throws Exception {
    try (WireServer server = start((_, body) -> echo(body))) {
      for (int size : new int[] {0, 1, 1_000, 300_000}) {
        byte[] body = Produces.records(size, size);
        assertThat(roundTrip(server.port(), (short) 2, body)).isEqualTo(body);
      }
    }
  }

  @Test
  void interNodeApiRequiresClusterSecret() throws Exception {
    Scripted api = new Scripted(KEY, (_, body) -> echo(body), PrivateApi.AccessLevel.NODE);
    try (WireServer server =
        WireServer.start(WireServer.config(), Clock.system(), List.of(), List.of(api))) {
      InetSocketAddress node = address(server.port());
      byte[] body = {1, 2, 3};
      for (PrivateClient untrusted :
          List.of(
              PrivateClient.ANONYMOUS,
              PrivateClient.ofNode(
                  PeerSecurity.NONE, new ClusterSecret("guessed", Uuid.ZERO_UUID)))) {
        assertThatThrownBy(
                () -> untrusted.call(node, KEY, (short) 1, ByteBuffer.wrap(body), TIMEOUT_MS))
            .hasMessageContainingAll(
                "closed the connection without responding", "finish the upgrade");
      }
      assertThat(
              PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret())
                  .call(node, KEY, (short) 1, ByteBuffer.wrap(body), TIMEOUT_MS))
          .isEqualTo(ByteBuffer.wrap(body));
    }
  }

  @Test
  void forwardedRequestHasPermissionsOfItsClient() throws Exception {
    NodeAuthentication.Client client =
        new NodeAuthentication.Client(
            new KafkaPrincipal("User", "ana"), InetAddress.getByName("192.0.2.7"), new byte[0]);
    BlockingQueue<String> requests = new LinkedBlockingQueue<>();
    ScriptedHandler heartbeat =
        ScriptedHandler.responding(
            ApiKeys.HEARTBEAT,
            (context, _) -> {
              requests.add(
                  context.principal()
                      + " "
                      + context.clientAddress().getAddress().getHostAddress());
              return new HeartbeatResponseData();
            });
    try (WireServer server = WireServer.start(heartbeat);
        WireClient connection = server.connect()) {
      for (NodeAuthentication proof :
          List.of(new NodeAuthentication(client), new NodeAuthentication(null))) {
        connection.send(WireClient.frame(proof));
        connection.send(WireClient.frame(ApiKeys.HEARTBEAT, 4, 12, new HeartbeatRequestData()));
        connection.receive(ApiKeys.HEARTBEAT, 4, 12, new HeartbeatResponseData());
      }
    }
    assertThat(requests).containsExactly("User:ana 192.0.2.7", "User:ANONYMOUS 127.0.0.1");
  }

  @Test
  void responsesKeepRequestOrderAcrossApiKinds() throws Exception {
    LinkedBlockingQueue<CompletableFuture<PrivateResponse>> waiting = new LinkedBlockingQueue<>();
    Behaviour later =
        (_, _) -> {
          CompletableFuture<PrivateResponse> response = new CompletableFuture<>();
          waiting.add(response);
          return response;
        };
    try (WireServer server = start(later);
        WireClient client = server.connect()) {
      client.send(frame(KEY, 1, 11, new byte[3]));
      client.send(WireClient.frame(ApiKeys.HEARTBEAT, 4, 12, new HeartbeatRequestData()));
      client.send(frame(KEY, 1, 13, new byte[0]));
      next(waiting).complete(PrivateResponse.of(new byte[] {1}));
      assertResponse(client.receive(), 11, new byte[] {1});
      client.receive(ApiKeys.HEARTBEAT, 4, 12, new HeartbeatResponseData());
      next(waiting).complete(PrivateResponse.of(new byte[] {2}));
      assertResponse(client.receive(), 13, new byte[] {2});
    }
  }

  @Test
  void startingNodeServesOnlyStartupApis() throws Exception {
    AtomicBoolean isServing = new AtomicBoolean();
    ScriptedHandler heartbeat =
        ScriptedHandler.responding(
            ApiKeys.HEARTBEAT,
            (_, _) -> {
              assertThat(isServing).isTrue();
              return new HeartbeatResponseData();
            });
    PrivateApi atStart =
        new PrivateApi() {
          @Override
          public AccessLevel accessLevel() {
            return AccessLevel.JOINING_NODE;
          }

          @Override
          public short key() {
            return KEY;
          }

          @Override
          public String name() {
            return "AT_START";
          }

          @Override
          public short minVersion() {
            return 1;
          }

          @Override
          public short maxVersion() {
            return 1;
          }

          @Override
          public boolean isServedAtStart() {
            return true;
          }

          @Override
          public CompletionStage<? extends PrivateResponse> handle(
              ConnectionContext context, short version, ByteBuffer body) {
            return echo(body);
          }
        };
    try (WireServer server =
            WireServer.accept(
                WireServer.config(), Clock.system(), List.of(heartbeat), List.of(atStart));
        WireClient client = server.connect()) {
      client.send(WireClient.frame(ApiKeys.HEARTBEAT, 4, 1, new HeartbeatRequestData()));
      for (int i = 0; i < 10; i++) {
        assertThat(roundTrip(server.port(), (short) 1, new byte[] {7})).containsExactly(7);
      }
      isServing.set(true);
      server.server.start();
      client.receive(ApiKeys.HEARTBEAT, 4, 1, new HeartbeatResponseData());
    }
  }

  @Test
  void interleavesFileRegionsWithBytes(@TempDir Path directory) throws Exception {
    byte[] content = Produces.records(400_000, 5);
    Path file = directory.resolve("content");
    Files.write(file, content);
    try (FileRecords records = FileRecords.open(file.toFile(), false)) {
      Behaviour regions =
          (_, _) -> CompletableFuture.completedFuture(new WithRegion(records, content.length));
      try (WireServer server = start(regions)) {
        ByteBuffer response = ByteBuffer.wrap(roundTrip(server.port(), (short) 1, new byte[0]));
        assertThat(response.getInt()).isEqualTo(42);
        byte[] sent = new byte[content.length];
        response.get(sent);
        assertThat(sent).isEqualTo(content);
        assertThat(response.getLong()).isEqualTo(43);
        assertThat(response.hasRemaining()).isFalse();
      }
    }
  }

  private record WithRegion(FileRecords records, int recordsBytes) implements PrivateResponse {
    @Override
    public int memoryBytes() {
      return 12;
    }

    @Override
    public void write(Writable out) {
      out.writeInt(42);
      out.writeRecords(records);
      out.writeLong(43);
    }
  }

  @Test
  void unsupportedRequestClosesConnection() throws Exception {
    Behaviour refusing =
        (_, body) -> {
          if (body.hasRemaining()) {
            throw new MalformedFrameException("it has a body");
          }
          return CompletableFuture.failedFuture(new IllegalStateException("on purpose"));
        };
    Queue<byte[]> bad = new ArrayDeque<>();
    bad.add(frame((short) (KEY + 1), 1, 1, new byte[0]));
    bad.add(frame(PrivateApi.KEY_MAX, 1, 1, new byte[0]));
    bad.add(frame(KEY, 1, 1, new byte[] {1}));
    bad.add(ByteBuffer.allocate(7).putInt(3).putShort(KEY).array());
    bad.add(ByteBuffer.allocate(6).putInt(2).putShort(KEY).array());
    int count = bad.size();
    try (WireServer server = start(refusing)) {
      for (byte[] frame : bad) {
        try (WireClient client = server.connect()) {
          client.send(frame);
          assertThat(client.isClosedByServer()).isTrue();
        }
      }
      assertThat(server.metrics().malformed()).isEqualTo(count);
      // The request is valid, but its handler fails.
      try (WireClient client = server.connect()) {
        client.send(frame(KEY, 1, 1, new byte[0]));
        assertThat(client.isClosedByServer()).isTrue();
      }
      assertThat(server.metrics().malformed()).isEqualTo(count);
    }
  }

  /**
   * Between nodes of two releases, every common version works, and others are rejected with an
   * explicit error.
   */
  @Test
  void rejectsUnsupportedVersionAndKeepsConnectionOpen() throws Exception {
    try (WireServer server = start((_, body) -> echo(body));
        WireClient client = server.connect()) {
      for (int version : new int[] {0, 3}) {
        client.send(frame(KEY, version, 11, new byte[] {5}));
        assertResponse(client.receive(), ~11, new byte[] {0, 1, 0, 2});
      }
      for (int version : new int[] {1, 2}) {
        client.send(frame(KEY, version, 12, new byte[] {5}));
        assertResponse(client.receive(), 12, new byte[] {5});
      }
    }
  }

  @Test
  void doesNotSendResponseWithWrongDeclaredSize() throws Exception {
    PrivateResponse wrong =
        new PrivateResponse() {
          @Override
          public int memoryBytes() {
            return 5;
          }

          @Override
          public int recordsBytes() {
            return 0;
          }

          @Override
          public void write(Writable out) {
            out.writeInt(1);
          }
        };
    try (WireServer server = start((_, _) -> CompletableFuture.completedFuture(wrong));
        WireClient client = server.connect()) {
      client.send(frame(KEY, 1, 1, new byte[0]));
      assertThat(client.isClosedByServer()).isTrue();
    }
  }

  @Test
  void pendingRequestIsNotifiedOfDisconnect() throws Exception {
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Boolean> pending = new CompletableFuture<>();
    Behaviour never =
        (context, _) -> {
          context.onClose(() -> ended.set(true));
          pending.complete(true);
          return new CompletableFuture<>();
        };
    try (WireServer server = start(never)) {
      try (WireClient client = server.connect()) {
        client.send(frame(KEY, 1, 1, new byte[0]));
        assertThat(pending.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
      }
      WireServer.await("end heard of", ended::get);
    }
  }

  @Test
  void clientReportsCauseOfFailure() throws Exception {
    try (WireServer server = start((_, _) -> new CompletableFuture<>())) {
      assertThatThrownBy(() ->
              PrivateClient.ANONYMOUS.call(address(server.port()), KEY, (short) 1, empty(), 200))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("did not respond within 200 ms");
      assertThatThrownBy(() -> roundTrip(server.port(), (short) 9, new byte[0]))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("supports API 7 versions 1 to 2, but the request has version 9");
    }
    int free;
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      free = taken.getLocalPort();
    }
    assertThatThrownBy(() -> roundTrip(free, (short) 1, new byte[0]))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("127.0.0.1:" + free)
        .hasMessageContaining("refused");
  }

  @Test
  void rejectsKafkaApiKeyAndDuplicateHandler() {
    Behaviour none = (_, body) -> echo(body);
    assertThatThrownBy(() -> new Dispatcher(List.of(), List.of(new Scripted((short) 3, none))))
        .isInstanceOf(IllegalArgumentException.class);
    Scripted one = new Scripted(KEY, none);
    assertThatThrownBy(() -> new Dispatcher(List.of(), List.of(one, new Scripted(KEY, none))))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(Dispatcher.API_ID_MAX).isLessThan(PrivateApi.KEY_MIN);
  }

  private static WireServer start(Behaviour behaviour) throws IOException {
    return WireServer.start(
        WireServer.config(),
        Clock.system(),
        List.of(HEARTBEAT),
        List.of(new Scripted(KEY, behaviour)));
  }

  private static CompletionStage<PrivateResponse> echo(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return CompletableFuture.completedFuture(PrivateResponse.of(bytes));
  }

  private static byte[] roundTrip(int port, short version, byte[] body) throws IOException {
    ByteBuffer response =
        PrivateClient.ANONYMOUS.call(
            address(port), KEY, version, ByteBuffer.wrap(body), TIMEOUT_MS);
    byte[] bytes = new byte[response.remaining()];
    response.get(bytes);
    return bytes;
  }

  private static InetSocketAddress address(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private static ByteBuffer empty() {
    return ByteBuffer.allocate(0);
  }

  private static byte[] frame(short key, int version, int correlationId, byte[] body) {
    return ByteBuffer.allocate(12 + body.length)
        .putInt(8 + body.length)
        .putShort(key)
        .putShort((short) version)
        .putInt(correlationId)
        .put(body)
        .array();
  }

  private static <T> T next(LinkedBlockingQueue<T> queue) throws InterruptedException {
    T element = queue.poll(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    assertThat(element).isNotNull();
    return element;
  }

  private static void assertResponse(ByteBuffer response, int correlationId, byte[] body) {
    assertThat(response.getInt()).isEqualTo(correlationId);
    byte[] bytes = new byte[response.remaining()];
    response.get(bytes);
    assertThat(bytes).isEqualTo(body);
  }
}
