package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.TestMemory;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.network.handler.ApiHandler;
import io.milena.network.peer.NodeAuthentication;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.settings.AccessControl;
import io.milena.network.settings.ConnectionLimits;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.NetworkConfig;
import io.milena.security.quota.QuotaManager;
import io.milena.security.quota.QuotaType;
import io.milena.security.quota.QuotaWindow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.pcollections.HashTreePMap;

/** Tests the throttling of clients with quotas, over real sockets and in virtual time. */
@Timeout(60)
class ThrottleTest {

  private final ManualClock clock = new ManualClock();
  private final QuotaManager quotas = new QuotaManager(QuotaWindow.DEFAULT, QuotaWindow.DEFAULT);
  private final AtomicInteger produced = new AtomicInteger();
  private KafkaServer server;

  @BeforeEach
  void start() throws IOException {
    List<ApiHandler> handlers =
        List.of(
            ScriptedHandler.responding(ApiKeys.HEARTBEAT, (_, _) -> new HeartbeatResponseData()),
            ScriptedHandler.responding(
                ApiKeys.PRODUCE,
                (_, _) -> {
                  produced.incrementAndGet();
                  return new ProduceResponseData();
                }));
    server =
        KafkaServer.bind(
            List.of(new ListenAddress("PLAINTEXT", "127.0.0.1", 0)),
            handlers,
            List.of(),
            new AccessControl(WireServer.GUARD.authorizer(), WireServer.GUARD.secret(), quotas),
            PeerSecurity.NONE,
            new NetworkConfig(1, -1, -1, 50, 1_000_000, 10_000_000, -1, ConnectionLimits.NONE),
            TestMemory.ofProcess(),
            clock);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(1_000).join();
    assertThat(server.outstandingBuffers()).isZero();
  }

  private WireClient connect() throws IOException {
    return new WireClient(server.ports().get("PLAINTEXT"));
  }

  private void limit(String entity, Optional<String> name, QuotaType type, double value) {
    quotas.limit(
        HashTreePMap.singleton(
            new QuotaEntity(Map.of(entity, name)), HashTreePMap.singleton(type.key(), value)));
  }

  private static int produce(WireClient client, int correlationId, int bytes) throws IOException {
    client.send(Produces.frame(correlationId, new byte[bytes]));
    return produced(client, correlationId);
  }

  private static int produced(WireClient client, int correlationId) throws IOException {
    return client
        .receive(ApiKeys.PRODUCE, Produces.VERSION, correlationId, new ProduceResponseData())
        .throttleTimeMs();
  }

  private static void heartbeat(WireClient client, int correlationId) throws IOException {
    client.send(WireClient.frame(ApiKeys.HEARTBEAT, 4, correlationId, new HeartbeatRequestData()));
    client.receive(ApiKeys.HEARTBEAT, 4, correlationId, new HeartbeatResponseData());
  }

  /** Waits until the event loop has read its input and run the timers that are due. */
  private void letItWork() throws Exception {
    for (int i = 0; i < 3; i++) {
      // Use a timer, because all tasks of one iteration may run before its timers.
      CompletableFuture<Void> due = new CompletableFuture<>();
      server.loops().getFirst().schedule(0, () -> due.complete(null));
      due.get(20, TimeUnit.SECONDS);
    }
  }

  @Test
  void respondsImmediatelyAndDelaysNextRequestByThrottleTime() throws Exception {
    limit("client-id", Optional.of("wire-client"), QuotaType.PRODUCER_BYTE_RATE, 10_000);
    try (WireClient client = connect()) {
      assertThat(produce(client, 1, 50_000)).isZero();
      int waitMs = produce(client, 2, 60_000);
      assertThat(waitMs).isBetween(1_000, 1_100);
      client.send(Produces.frame(3, new byte[1]));
      letItWork();
      clock.advanceMs(waitMs - 1);
      letItWork();
      assertThat(produced).hasValue(2);
      clock.advanceMs(1);
      letItWork();
      produced(client, 3);
      NetworkMetrics.Snapshot metrics = server.metrics();
      assertThat(metrics.throttled().get(QuotaType.PRODUCER_BYTE_RATE).seconds())
          .isGreaterThanOrEqualTo(waitMs / 1_000.0);
      assertThat(metrics.quotas())
          .singleElement()
          .satisfies(use -> {
            assertThat(use.names()).isEqualTo(Map.of("client-id", "wire-client"));
            assertThat(use.ratio()).isGreaterThan(1);
          });
    }
  }

  @Test
  void removingQuotaReleasesThrottledClient() throws Exception {
    limit("user", Optional.of("ANONYMOUS"), QuotaType.PRODUCER_BYTE_RATE, 1);
    try (WireClient client = connect()) {
      assertThat(produce(client, 1, 100_000)).isGreaterThan(90_000_000);
      client.send(Produces.frame(2, new byte[100_000]));
      quotas.limit(HashTreePMap.empty());
      clock.advanceMs(1_000);
      letItWork();
      assertThat(produced(client, 2)).isZero();
    }
  }

  @Test
  void throttlesNewConnectionsPerAddressExceptFromNodes() throws Exception {
    limit("ip", Optional.empty(), QuotaType.CONNECTION_CREATION_RATE, 1);
    for (int i = 0; i < 10; i++) {
      try (WireClient client = connect()) {
        heartbeat(client, i);
      }
    }
    try (WireClient waiting = connect();
        WireClient node = connect()) {
      waiting.send(Produces.frame(1, new byte[1]));
      node.send(WireClient.frame(new NodeAuthentication(null)));
      heartbeat(node, 1);
      letItWork();
      assertThat(produced).hasValue(0);
      clock.advanceMs(1_000);
      letItWork();
      produced(waiting, 1);
    }
  }

  @Test
  void closesConnectionsThrottledTooLongExceptFromNodes() throws Exception {
    limit("ip", Optional.empty(), QuotaType.CONNECTION_CREATION_RATE, 1);
    List<WireClient> clients = new ArrayList<>();
    for (int i = 0; i < 10 + 15; i++) {
      clients.add(connect());
    }
    try (WireClient rejected = connect();
        WireClient node = connect()) {
      node.send(WireClient.frame(new NodeAuthentication(null)));
      heartbeat(node, 1);
      clock.advanceMs(1_000);
      letItWork();
      assertThat(rejected.isClosedByServer()).isTrue();
      heartbeat(node, 2);
      clock.advanceMs(14_000);
      letItWork();
      heartbeat(clients.getLast(), 1);
    } finally {
      for (WireClient client : clients) {
        client.close();
      }
    }
  }

  /** Responses go through the codec, because versions without the field drop it. */
  @Test
  void setsThrottleTimeInSameResponsesAsKafka() {
    for (ApiKeys api : ApiKeys.values()) {
      for (short version : api.allVersions()) {
        ApiMessage response = api.messageType.newResponse();
        AbstractResponse kafkas = reread(api, version, response);
        kafkas.maybeSetThrottleTimeMs(7);
        ThrottleTime.set(response, 7);
        assertThat(reread(api, version, response).throttleTimeMs())
            .as("%s v%d", api, version)
            .isGreaterThanOrEqualTo(reread(api, version, kafkas.data()).throttleTimeMs());
      }
    }
  }

  private static AbstractResponse reread(ApiKeys api, short version, ApiMessage response) {
    return AbstractResponse.parseResponse(
        api, MessageUtil.toByteBufferAccessor(response, version), version);
  }
}
