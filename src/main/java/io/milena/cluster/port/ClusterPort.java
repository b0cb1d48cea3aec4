package io.milena.cluster.port;

import akka.actor.AbstractActorWithTimers;
import akka.actor.ActorRef;
import akka.actor.Props;
import akka.actor.SupervisorStrategy;
import akka.actor.Terminated;
import akka.io.Tcp;
import akka.io.TcpMessage;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.network.PeerLog;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Listens on the cluster port on behalf of Akka's remoting, and limits the number and the lifetime
 * of connections that have not authenticated. Without TLS, a peer authenticates with its first
 * bytes ({@link Preamble}), before remoting learns of it. With TLS, it authenticates in the
 * handshake, which remoting performs and {@link RemotingTls} reports.
 */
final class ClusterPort extends AbstractActorWithTimers {

  /** The maximum number of connections that have not authenticated. */
  static final int UNAUTHENTICATED_MAX = 128;

  private static final Duration AUTHENTICATION_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration ADMISSION_INTERVAL = Duration.ofSeconds(2);

  /** The thread of remoting also runs these actors, so a message needs no further thread switch. */
  static final String DISPATCHER = "akka.remote.default-remote-dispatcher";

  /** The sender's connection has a valid {@link Preamble}. */
  record Checked() {}

  /** A connection must be closed for this reason, unless it has authenticated. */
  record Rejected(ActorRef relay, String reason) {}

  /** Remoting has created the engine for an accepted connection. */
  record HandshakeStarted(SSLEngine engine) {}

  /** The peer of an accepted connection has presented the certificate of a node. */
  record HandshakeCompleted(SSLSession session, BooleanSupplier isAdmitted) {}

  /** The connections of removed nodes must be closed. */
  private record CheckAdmission() {}

  /** A node has connected from this address and authenticated. */
  record Accepted(InetAddress from) {}

  private final ActorRef manager;
  private final Tcp.Bind bind;
  private final ActorRef remoting;
  private final Preamble preamble;
  private final PeerLog log;
  private @Nullable ActorRef listener;

  /** The connections that have not authenticated, by their relay, oldest first. */
  private final Map<ActorRef, Tcp.Connected> unauthenticated = new LinkedHashMap<>();

  private final Map<ActorRef, SSLEngine> engines = new HashMap<>();

  /** Whether the peer of each authenticated TLS connection is still a node, by its relay. */
  private final Map<ActorRef, BooleanSupplier> admitted = new HashMap<>();

  /**
   * The TLS connections that wait for an engine. Remoting does not report which connection an
   * engine is for, so it is notified of only one at a time: {@link #offered}.
   */
  private final Queue<ActorRef> waiting = new ArrayDeque<>();

  private @Nullable ActorRef offered;

  private ClusterPort(ActorRef manager, Tcp.Bind bind) {
    this.manager = manager;
    this.bind = bind;
    this.remoting = bind.handler();
    var system = getContext().getSystem();
    this.preamble =
        new Preamble(
            system.name(),
            system.settings().config().getString("akka.remote.artery.transport").equals("tls-tcp"));
    this.log =
        new PeerLog(
            Clock.system(),
            summary -> {
              var _ =
                  system
                      .scheduler()
                      .scheduleOnce(
                          Durations.ofMillis(PeerLog.INTERVAL_MS), summary, system.dispatcher());
            });
  }

  /** Returns an actor that performs remoting's request to the TCP manager. */
  static Props props(ActorRef manager, Tcp.Bind bind) {
    return Props.create(ClusterPort.class, () -> new ClusterPort(manager, bind))
        .withDispatcher(DISPATCHER);
  }

  @Override
  public void preStart() {
    getContext().watch(remoting);
    getContext().getSystem().getEventStream().subscribe(getSelf(), HandshakeStarted.class);
    getContext().getSystem().getEventStream().subscribe(getSelf(), HandshakeCompleted.class);
    manager.tell(
        new Tcp.Bind(
            getSelf(),
            bind.localAddress(),
            bind.backlog(),
            // The peer's deadline must expire first, because the peer logs the failure.
            DeadlineOption.addTo(bind.options(), getContext().getSystem(), 2),
            bind.pullMode()),
        getSelf());
  }

  @Override
  public SupervisorStrategy supervisorStrategy() {
    return SupervisorStrategy.stoppingStrategy();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(
            Tcp.Bound.class,
            bound -> {
              listener = getSender();
              remoting.forward(bound, getContext());
            })
        .match(Tcp.CommandFailed.class, failure -> remoting.forward(failure, getContext()))
        .match(Tcp.Connected.class, this::onConnected)
        .match(Checked.class, _ -> onChecked(getSender()))
        .match(HandshakeStarted.class, started -> onHandshakeStarted(started.engine()))
        .match(HandshakeCompleted.class, this::onHandshakeCompleted)
        .match(CheckAdmission.class, _ -> closeRemoved())
        .match(Rejected.class, rejected -> reject(rejected.relay(), rejected.reason()))
        .match(Terminated.class, ended -> onTerminated(ended.actor()))
        .build();
  }

  private void onConnected(Tcp.Connected connected) {
    ActorRef relay =
        getContext()
            .actorOf(ConnectionRelay.props(getSender(), preamble).withDispatcher(DISPATCHER));
    getContext().watch(relay);
    unauthenticated.put(relay, connected);
    getTimers()
        .startSingleTimer(
            relay,
            new Rejected(
                relay,
                "it did not authenticate within " + AUTHENTICATION_TIMEOUT.toSeconds() + " s"),
            AUTHENTICATION_TIMEOUT);
    if (unauthenticated.size() > UNAUTHENTICATED_MAX) {
      reject(oldestOfBusiestHost(), "too many connections have not authenticated");
    }
    if (listener != null) {
      listener.tell(TcpMessage.resumeAccepting(1), getSelf());
    }
  }

  /** Chooses the connection to evict, so that a flood from one host does not affect the others. */
  private ActorRef oldestOfBusiestHost() {
    Map<String, Integer> counts = new HashMap<>();
    unauthenticated.values().forEach(each -> counts.merge(host(each), 1, Integer::sum));
    return Collections.max(
            unauthenticated.entrySet(),
            Comparator.comparingInt(each -> counts.getOrDefault(host(each.getValue()), 0)))
        .getKey();
  }

  private static String host(Tcp.Connected connected) {
    return connected.remoteAddress().getHostString();
  }

  private void onChecked(ActorRef relay) {
    Tcp.Connected connected = unauthenticated.get(relay);
    if (connected == null) {
      return;
    }
    if (preamble.isEncrypted()) {
      waiting.add(relay);
      offerNext();
    } else {
      onAuthenticated(relay);
      remoting.tell(connected, relay);
    }
  }

  private void offerNext() {
    if (offered == null && !waiting.isEmpty()) {
      offered = waiting.remove();
      remoting.tell(unauthenticated.get(offered), offered);
    }
  }

  private void onHandshakeStarted(SSLEngine engine) {
    if (offered != null && unauthenticated.containsKey(offered)) {
      engines.put(offered, engine);
    }
    offered = null;
    offerNext();
  }

  private void onHandshakeCompleted(HandshakeCompleted completed) {
    Optional<ActorRef> relay =
        engines.entrySet().stream()
            .filter(each -> isSame(each.getValue().getSession(), completed.session()))
            .map(Map.Entry::getKey)
            .findAny();
    if (relay.isPresent()) {
      onAuthenticated(relay.get());
      admitted.put(relay.get(), completed.isAdmitted());
      if (!getTimers().isTimerActive(CheckAdmission.class)) {
        getTimers()
            .startTimerWithFixedDelay(
                CheckAdmission.class, new CheckAdmission(), ADMISSION_INTERVAL);
      }
    }
  }

  private void closeRemoved() {
    admitted.forEach((relay, isAdmitted) -> {
      if (!isAdmitted.getAsBoolean()) {
        getContext().stop(relay);
      }
    });
  }

  private void onAuthenticated(ActorRef relay) {
    Tcp.Connected connected = unauthenticated.get(relay);
    if (connected != null) {
      var accepted = new Accepted(connected.remoteAddress().getAddress());
      getContext().getSystem().getEventStream().publish(accepted);
    }
    forget(relay);
  }

  @SuppressWarnings(
      "ReferenceEquality") // Sessions are equal if their IDs are, which a peer can copy.
  private static boolean isSame(SSLSession one, SSLSession other) {
    return one == other;
  }

  private void reject(ActorRef relay, String reason) {
    Tcp.Connected connected = unauthenticated.get(relay);
    if (connected != null) {
      InetSocketAddress peer = connected.remoteAddress();
      log.warn(
          host(connected),
          "Rejected a connection from %s to the cluster port: %s".formatted(peer, reason));
      forget(relay);
      getContext().stop(relay);
    }
  }

  private void onTerminated(ActorRef actor) {
    if (actor.equals(remoting)) {
      getContext().stop(getSelf());
    } else {
      admitted.remove(actor);
      forget(actor);
    }
  }

  private void forget(ActorRef relay) {
    unauthenticated.remove(relay);
    engines.remove(relay);
    waiting.remove(relay);
    getTimers().cancel(relay);
  }
}
