package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.LogCapture;
import io.milena.common.Clock;
import io.milena.common.budget.SharedBudget;
import io.milena.common.budget.TestMemory;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.protocol.MessageCodec;
import io.milena.network.settings.ConnectionLimits;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.NetworkConfig;
import java.net.BindException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests slow peers, connection limits, idle connections and shutdown. */
class BackpressureTest {
  private static final ScriptedHandler HEARTBEAT =
      ScriptedHandler.responding(ApiKeys.HEARTBEAT, (_, _) -> new HeartbeatResponseData());

  @Test
  @Tag("slow")
  void aPeerThatDoesNotReadIsNotReadFrom() throws Exception {
    int count = 400;
    AtomicInteger served = new AtomicInteger();
    MetadataResponseData response = new MetadataResponseData().setClusterId("x".repeat(20_000));
    for (int i = 0; i < 2_000; i++) {
      response
          .topics()
          .add(
              new MetadataResponseData.MetadataResponseTopic()
                  .setName("topic-" + "y".repeat(50) + i));
    }
    ScriptedHandler metadata =
        ScriptedHandler.responding(
            ApiKeys.METADATA,
            (_, _) -> {
              served.incrementAndGet();
              return response;
            });
    try (WireServer server = WireServer.start(metadata, HEARTBEAT);
        WireClient slow = new WireClient(server.port(), 4096);
        WireClient other = server.connect()) {
      for (int i = 0; i < count; i++) {
        slow.send(WireClient.frame(ApiKeys.METADATA, 9, i, new MetadataRequestData()));
      }
      WireServer.await(
          "output of the slow peer held", () -> server.server.outstandingBuffers() > 4);
      for (int i = 0; i < 50; i++) {
        heartbeat(other, i);
      }
      assertThat(served.get()).isLessThan(count / 2);
      for (int i = 0; i < count; i++) {
        assertThat(slow.receive(ApiKeys.METADATA, 9, i, new MetadataResponseData()))
            .isEqualTo(response);
      }
    }
  }

  @Test
  @Tag("slow")
  void waitingRequestsOfOneTenantUseOnlyItsShareOfTheHeap() throws Exception {
    CompletableFuture<LeaveGroupResponseData> release = new CompletableFuture<>();
    AtomicInteger started = new AtomicInteger();
    ScriptedHandler leave =
        ScriptedHandler.of(
            ApiKeys.LEAVE_GROUP,
            (context, _) -> {
              started.incrementAndGet();
              return context.tenant().endsWith("127.0.0.1")
                  ? release
                  : CompletableFuture.completedFuture(new LeaveGroupResponseData());
            });
    // Each entry is estimated at 400 bytes, so two of these requests fill the budget.
    int entries = (int) (MessageCodec.HEAP_BYTES_MAX / 700);
    byte[] large = leaveGroup(entries);
    try (LogCapture log = LogCapture.of(SharedBudget.class);
        WireServer server = WireServer.start(leave);
        WireClient first = server.connect();
        WireClient second = server.connect();
        WireClient third = server.connect();
        WireClient other = WireClient.ofOtherTenant(server.port())) {
      first.send(large);
      second.send(large);
      WireServer.await("two requests are in progress", () -> started.get() == 2);
      third.send(leaveGroup(1_000));
      WireServer.await("the tenant is named", () -> log.contains("large requests in progress"));

      other.send(leaveGroup(1_000));
      other.receive();
      assertThat(started).hasValue(3);
      release.complete(new LeaveGroupResponseData());
      third.receive();
    }
  }

  private static byte[] leaveGroup(int members) {
    var request =
        new LeaveGroupRequestData()
            .setMembers(Collections.nCopies(members, new LeaveGroupRequestData.MemberIdentity()));
    return WireClient.frame(ApiKeys.LEAVE_GROUP, 4, 1, request);
  }

  @Test
  void incompleteFramesOfOneTenantDoNotStopAnother() throws Exception {
    NetworkConfig config = WireServer.config(16 << 20, 4 << 20);
    byte[] records = Produces.records(600_000, 1);
    try (LogCapture log = LogCapture.of(SharedBudget.class);
        WireServer server = WireServer.start(config, Clock.system(), Produces.hashing());
        WireClient stalled = server.connect();
        WireClient waiting = server.connect();
        WireClient other = WireClient.ofOtherTenant(server.port())) {
      byte[] start = ByteBuffer.allocate(8).putInt(16 << 20).array();
      stalled.send(start);
      waiting.send(start);
      WireServer.await(
          "the largest tenant is named", () -> log.contains("address 127.0.0.1 with 16777220"));

      for (int i = 0; i < 10; i++) {
        other.send(Produces.frame(i, records));
        assertThat(Produces.receiveOffset(other, i))
            .isEqualTo(Produces.hash(ByteBuffer.wrap(records)));
      }
    }
  }

  @Test
  void connectionsBeyondLimitAndReserveWaitForFreeSlot() throws Exception {
    try (WireServer server = WireServer.start(limited(1, 100), new ManualClock(), HEARTBEAT);
        WireClient first = server.connect();
        WireClient silent = server.connect();
        WireClient third = server.connect()) {
      heartbeat(first, 1);
      third.send(heartbeatFrame(7));
      heartbeat(first, 2);
      assertThat(server.metrics().connectionsAccepted()).isEqualTo(2);
      first.close();
      third.receive(ApiKeys.HEARTBEAT, 4, 7, new HeartbeatResponseData());
      assertThat(server.metrics().connectionsAccepted()).isEqualTo(3);
      silent.send(heartbeatFrame(1));
      assertThat(silent.isClosedByServer()).as("its tenant has reached the limit").isTrue();
    }
  }

  @Test
  void tenantAtConnectionLimitDoesNotLockOutAnother() throws Exception {
    try (WireServer server = WireServer.start(limited(2, 100), Clock.system(), HEARTBEAT);
        WireClient first = server.connect();
        WireClient second = server.connect()) {
      heartbeat(first, 1);
      heartbeat(second, 1);
      try (WireClient silent = server.connect();
          WireClient other = WireClient.ofOtherTenant(server.port())) {
        heartbeat(other, 1);
        assertThat(silent.isClosedByServer()).as("it occupied the reserve").isTrue();
      }
      heartbeat(first, 2);
    }
  }

  @Test
  void connectionsBeyondTheLimitOfAnAddressAreClosed() throws Exception {
    try (WireServer server = WireServer.start(limited(100, 2), Clock.system(), HEARTBEAT);
        WireClient first = server.connect();
        WireClient second = server.connect()) {
      heartbeat(first, 1);
      heartbeat(second, 1);
      try (WireClient third = server.connect()) {
        assertThat(third.isClosedByServer()).isTrue();
      }
      first.close();
      WireServer.await("place free", () -> server.metrics().connectionsOpen() == 1);
      try (WireClient fourth = server.connect()) {
        heartbeat(fourth, 1);
      }
      assertThat(server.metrics().connectionsRefused()).isEqualTo(1);
    }
  }

  @Test
  void limitsMayChangeWhileConnectionsAreOpen() throws Exception {
    try (WireServer server = WireServer.start(limited(1, 100), new ManualClock(), HEARTBEAT);
        WireClient first = server.connect();
        WireClient other = WireClient.ofOtherTenant(server.port());
        WireClient second = server.connect()) {
      heartbeat(first, 1);
      second.send(heartbeatFrame(7));
      heartbeat(first, 2);
      server.server.limit(limits(100, 2));
      heartbeat(other, 1);
      second.receive(ApiKeys.HEARTBEAT, 4, 7, new HeartbeatResponseData());
      try (WireClient third = server.connect()) {
        assertThat(third.isClosedByServer()).isTrue();
      }
      InetAddress own = InetAddress.getByName("127.0.0.1");
      server.server.limit(new ConnectionLimits(100, 0, Map.of(own, 3), Integer.MAX_VALUE));
      try (WireClient fourth = server.connect()) {
        heartbeat(fourth, 1);
      }
      heartbeat(first, 3);
    }
  }

  @Test
  void connectionsThatComeTooFastWaitInTheBacklog() throws Exception {
    ManualClock clock = new ManualClock();
    ConnectionLimits onePerSecond =
        new ConnectionLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, Map.of(), 1);
    NetworkConfig config = new NetworkConfig(2, -1, -1, 50, 1_000_000, 1_000_000, -1, onePerSecond);
    try (WireServer server = WireServer.start(config, clock, HEARTBEAT);
        WireClient first = server.connect();
        WireClient second = server.connect();
        WireClient third = server.connect()) {
      heartbeat(first, 1);
      heartbeat(second, 1);
      third.send(heartbeatFrame(7));
      heartbeat(second, 2);
      assertThat(server.metrics().connectionsAccepted()).isEqualTo(2);
      clock.advanceMs(1_000);
      wake(server);
      third.receive(ApiKeys.HEARTBEAT, 4, 7, new HeartbeatResponseData());
    }
  }

  @Test
  void closesIdleConnectionButNotOneAwaitingResponse() throws Exception {
    ManualClock clock = new ManualClock();
    CompletableFuture<ApiMessage> response = new CompletableFuture<>();
    CompletableFuture<Void> started = new CompletableFuture<>();
    ScriptedHandler waiting =
        ScriptedHandler.of(
            ApiKeys.METADATA,
            (_, _) -> {
              started.complete(null);
              return response;
            });
    try (WireServer server = WireServer.start(WireServer.config(), clock, HEARTBEAT, waiting);
        WireClient idle = server.connect();
        WireClient busy = server.connect()) {
      heartbeat(idle, 1);
      busy.send(WireClient.frame(ApiKeys.METADATA, 9, 1, new MetadataRequestData()));
      started.get(WireServer.DEADLINE_MS, TimeUnit.MILLISECONDS);
      clock.advanceMs(NetworkConfig.IDLE_MAX_MS_DEFAULT / 2);
      wake(server);
      heartbeat(idle, 2);
      clock.advanceMs(NetworkConfig.IDLE_MAX_MS_DEFAULT / 2 + 1);
      wake(server);
      heartbeat(idle, 3);
      clock.advanceMs(NetworkConfig.IDLE_MAX_MS_DEFAULT + 1);
      wake(server);
      assertThat(idle.isClosedByServer()).isTrue();
      response.complete(new MetadataResponseData());
      busy.receive(ApiKeys.METADATA, 9, 1, new MetadataResponseData());
    }
  }

  @Test
  void shutdownCompletesInFlightRequestsAndClosesConnections() throws Exception {
    CompletableFuture<ApiMessage> response = new CompletableFuture<>();
    CompletableFuture<Void> started = new CompletableFuture<>();
    ScriptedHandler waiting =
        ScriptedHandler.of(
            ApiKeys.METADATA,
            (_, _) -> {
              started.complete(null);
              return response;
            });
    try (WireServer server = WireServer.start(waiting, HEARTBEAT);
        WireClient idle = server.connect();
        WireClient busy = server.connect()) {
      heartbeat(idle, 1);
      busy.send(WireClient.frame(ApiKeys.METADATA, 9, 1, new MetadataRequestData()));
      started.get(WireServer.DEADLINE_MS, TimeUnit.MILLISECONDS);
      CompletableFuture<?> stopped = server.server.stop(WireServer.DEADLINE_MS);
      assertThat(idle.isClosedByServer()).isTrue();
      assertThat(stopped).isNotDone();
      response.complete(new MetadataResponseData());
      busy.receive(ApiKeys.METADATA, 9, 1, new MetadataResponseData());
      assertThat(busy.isClosedByServer()).isTrue();
      stopped.get(WireServer.DEADLINE_MS, TimeUnit.MILLISECONDS);
    }
  }

  @Test
  void portInUseErrorNamesPortAndRemedy() throws Exception {
    try (WireServer server = WireServer.start(HEARTBEAT)) {
      ListenAddress taken = new ListenAddress("PLAINTEXT", "127.0.0.1", server.port());
      assertThatThrownBy(() ->
              KafkaServer.bind(
                  List.of(taken),
                  List.of(HEARTBEAT),
                  List.of(),
                  WireServer.GUARD,
                  PeerSecurity.NONE,
                  WireServer.config(),
                  TestMemory.ofProcess(),
                  Clock.system()))
          .isInstanceOf(BindException.class)
          .hasMessage(
              "Kafka port %s is in use by another process: stop it or choose another with --kafka"
                  + " HOST:PORT",
              taken);
    }
  }

  @Test
  void tasksRunOnTheLoopInTheirOrder() throws Exception {
    try (WireServer server = WireServer.start(HEARTBEAT)) {
      NetworkLoop loop = server.server.loops().getFirst();
      List<Integer> order = new ArrayList<>();
      CompletableFuture<NetworkLoop> done = new CompletableFuture<>();
      for (int i = 0; i < 1_000; i++) {
        int task = i;
        loop.execute(() -> order.add(task));
      }
      loop.execute(() -> loop.execute(() -> done.complete(NetworkLoop.currentLoop())));
      assertThat(done.get(WireServer.DEADLINE_MS, TimeUnit.MILLISECONDS)).isSameAs(loop);
      assertThat(order).hasSize(1_000).isSorted();
      assertThat(NetworkLoop.currentLoop()).isNull();
    }
  }

  private static void wake(WireServer server) throws Exception {
    // Run two tasks in sequence, because the first iteration may have started before the clock
    // advanced.
    for (int i = 0; i < 2; i++) {
      for (NetworkLoop loop : server.server.loops()) {
        CompletableFuture.runAsync(() -> {}, loop)
            .get(WireServer.DEADLINE_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  private static void heartbeat(WireClient client, int correlationId) throws Exception {
    client.send(heartbeatFrame(correlationId));
    client.receive(ApiKeys.HEARTBEAT, 4, correlationId, new HeartbeatResponseData());
  }

  private static byte[] heartbeatFrame(int correlationId) {
    return WireClient.frame(
        ApiKeys.HEARTBEAT,
        4,
        correlationId,
        new HeartbeatRequestData().setGroupId("g").setMemberId("m"));
  }

  private static NetworkConfig limited(int connectionsMax, int connectionsPerIpMax) {
    return new NetworkConfig(
        2, -1, -1, 50, 1_000_000, 1_000_000, -1, limits(connectionsMax, connectionsPerIpMax));
  }

  private static ConnectionLimits limits(int max, int perIp) {
    return new ConnectionLimits(max, perIp, Map.of(), Integer.MAX_VALUE);
  }
}
