package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.TestMemory;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.settings.AccessControl;
import io.milena.network.settings.ConnectionLimits;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.ListenerSecurity;
import io.milena.network.settings.NetworkConfig;
import io.milena.node.Await;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import io.milena.security.quota.QuotaManager;
import io.milena.security.quota.QuotaWindow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.Uuid;

/** A server on a free port for one test. Closing it verifies that all buffers were released. */
public final class WireServer implements AutoCloseable {

  /** A guard that allows every operation. */
  public static final AccessControl GUARD =
      new AccessControl(
          Authorizer.NONE,
          new ClusterSecret("of the tests", Uuid.ZERO_UUID),
          new QuotaManager(QuotaWindow.DEFAULT, QuotaWindow.DEFAULT));

  static final long DEADLINE_MS = 60_000;

  final KafkaServer server;

  private final PeerSecurity ofClients;

  private WireServer(KafkaServer server, PeerSecurity ofClients) {
    this.server = server;
    this.ofClients = ofClients;
  }

  static WireServer start(ApiHandler... handlers) throws IOException {
    return start(config(), Clock.system(), handlers);
  }

  static WireServer start(NetworkConfig config, Clock clock, ApiHandler... handlers)
      throws IOException {
    return start(config, clock, List.of(handlers), List.of());
  }

  static WireServer start(
      NetworkConfig config, Clock clock, List<ApiHandler> handlers, List<PrivateApi> privateApis)
      throws IOException {
    WireServer started = accept(config, clock, handlers, privateApis);
    started.server.start();
    return started;
  }

  /** Starts a server with a secured listener and matching client settings. */
  static WireServer start(
      ListenerSecurity security,
      PeerSecurity ofClients,
      NetworkConfig config,
      Clock clock,
      ApiHandler... handlers)
      throws IOException {
    WireServer started = accept(security, ofClients, config, clock, List.of(handlers), List.of());
    started.server.start();
    return started;
  }

  /** Starts a server that accepts connections for a node that is not serving yet. */
  static WireServer accept(
      NetworkConfig config, Clock clock, List<ApiHandler> handlers, List<PrivateApi> privateApis)
      throws IOException {
    return accept(ListenerSecurity.NONE, PeerSecurity.NONE, config, clock, handlers, privateApis);
  }

  /** Starts a server with a secured listener for a node that is not serving yet. */
  static WireServer accept(
      ListenerSecurity security,
      PeerSecurity ofClients,
      NetworkConfig config,
      Clock clock,
      List<ApiHandler> handlers,
      List<PrivateApi> privateApis)
      throws IOException {
    KafkaServer server =
        KafkaServer.bind(
            List.of(new ListenAddress("LISTENER", "127.0.0.1", 0, security)),
            handlers,
            privateApis,
            WireServer.GUARD,
            PeerSecurity.NONE,
            config,
            TestMemory.ofProcess(),
            clock);
    server.accept();
    return new WireServer(server, ofClients);
  }

  /** Returns the default configuration with two event loops. */
  static NetworkConfig config() {
    return config(NetworkConfig.REQUEST_MAX_BYTES_DEFAULT, MemoryPlan.DEFAULT_REQUEST_BUFFER_BYTES);
  }

  static NetworkConfig config(int requestMaxBytes, long queuedRequestMaxBytes) {
    return new NetworkConfig(
        2,
        NetworkConfig.SOCKET_BUFFER_BYTES_DEFAULT,
        NetworkConfig.SOCKET_BUFFER_BYTES_DEFAULT,
        50,
        requestMaxBytes,
        queuedRequestMaxBytes,
        NetworkConfig.IDLE_MAX_MS_DEFAULT,
        ConnectionLimits.NONE);
  }

  int port() {
    return server.ports().get("LISTENER");
  }

  WireClient connect() throws IOException {
    return new WireClient(port(), 0, ofClients);
  }

  NetworkMetrics.Snapshot metrics() {
    return server.metrics();
  }

  /** Polls until the condition holds; fails at the deadline. */
  static void await(String description, BooleanSupplier condition) {
    Await.await(description).pollInterval(Duration.ofMillis(1)).until(condition::getAsBoolean);
  }

  @Override
  public void close() {
    assertThat(server.stop(5_000)).succeedsWithin(java.time.Duration.ofMillis(DEADLINE_MS));
    assertThat(metrics().bufferBytesUsed()).as("request memory still held").isZero();
    assertThat(server.outstandingBuffers()).as("buffers still held").isZero();
    assertThat(metrics().connectionsOpen()).isZero();
  }

  /** Returns a thread-safe list for recording handler calls in order. */
  static <T> List<T> recording() {
    return java.util.Collections.synchronizedList(new ArrayList<>());
  }
}
