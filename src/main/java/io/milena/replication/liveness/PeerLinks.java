package io.milena.replication.liveness;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of this node's replication connections. A leader sends heartbeats, and its
 * follower acknowledges them, so every connection always has work pending. The link to another node
 * is as idle as the most idle of its connections, and it is also idle while it is expected but has
 * no connection. This class is thread-safe.
 */
public final class PeerLinks {

  /** The number of heartbeats per session timeout. */
  private static final int HEARTBEATS_MIN = 6;

  /**
   * The number of consecutive {@link Checks} without progress, by node ID. Links that are neither
   * open nor expected are absent.
   *
   * @param followers the links from the nodes that fetch from this one
   * @param leaders the links to the nodes from which this one fetches
   */
  public record Idleness(Map<Integer, Integer> followers, Map<Integer, Integer> leaders) {

    static final Idleness NONE = new Idleness(Map.of(), Map.of());

    int ofFollower(int nodeId) {
      return followers.getOrDefault(nodeId, 0);
    }

    int ofLeader(int nodeId) {
      return leaders.getOrDefault(nodeId, 0);
    }

    /** Returns whether any link has missed its heartbeats. */
    boolean hasSuspects() {
      return followers.values().stream().anyMatch(idle -> idle >= Checks.SUSPECT)
          || leaders.values().stream().anyMatch(idle -> idle >= Checks.SUSPECT);
    }
  }

  /**
   * A node that this one cannot reach.
   *
   * @param address its host name and port
   * @param reason a clause that describes the last error
   */
  public record Failure(int nodeId, String address, String reason) {

    /** Returns a phrase that completes "node 3 ...". */
    public String describe() {
      return "cannot reach node %d at %s (%s)".formatted(nodeId, address, reason);
    }
  }

  /** One connection, which records its progress. */
  public static final class Connection {

    private final int nodeId;
    private final Runnable onDead;
    private volatile boolean hasProgressed;
    private volatile boolean isClosed;
    private volatile @Nullable String error;

    // These are confined to the caller of check.
    private boolean hasEverProgressed;
    private int idleChecks;

    private Connection(int nodeId, Runnable onDead) {
      this.nodeId = nodeId;
      this.onDead = onDead;
    }

    /** Records that the other node has responded. */
    public void onProgress() {
      if (!hasProgressed) {
        hasProgressed = true;
        error = null;
      }
    }

    /** Records why an attempt to connect has failed, or why the connection was lost. */
    public void onError(String reason) {
      error = reason;
    }

    /** Ends the tracking. */
    public void close() {
      isClosed = true;
    }
  }

  private final Duration sessionTimeout;

  // A hash set would close dead connections in an order that a simulation cannot replay.
  private final Set<Connection> fromFollowers = new CopyOnWriteArraySet<>();
  private final Set<Connection> toLeaders = new CopyOnWriteArraySet<>();

  private volatile Consumer<Set<Integer>> connector = _ -> {};
  private volatile Map<Integer, Failure> failures = Map.of();

  /** Confined to the caller of {@link #check}. */
  private Idleness idleness = Idleness.NONE;

  /**
   * Creates a tracker.
   *
   * @param sessionTimeout {@code milena.cluster.session.timeout}
   */
  public PeerLinks(Duration sessionTimeout) {
    this.sessionTimeout = sessionTimeout;
  }

  public Duration sessionTimeout() {
    return sessionTimeout;
  }

  /** Returns the longest allowed time between two heartbeats, in milliseconds. */
  public int heartbeatMsMax() {
    return Math.clamp(sessionTimeout.toMillis() / HEARTBEATS_MIN, 1, Integer.MAX_VALUE);
  }

  /**
   * Starts to track a connection from a follower.
   *
   * @param onDead must close the connection without blocking. It runs when the connection has been
   *     idle for long enough that its follower has been removed from the ISRs.
   */
  public Connection openFromFollower(int nodeId, Runnable onDead) {
    Connection connection = new Connection(nodeId, onDead);
    fromFollowers.add(connection);
    return connection;
  }

  /** Starts to track a connection to a leader, which reconnects after its own timeout. */
  public Connection openToLeader(int nodeId) {
    Connection connection = new Connection(nodeId, () -> {});
    toLeaders.add(connection);
    return connection;
  }

  /** Sets the action that keeps a connection open to each of the given nodes. */
  public void useConnector(Consumer<Set<Integer>> newConnector) {
    connector = newConnector;
  }

  /**
   * Ends an interval of observation. Calls must not be concurrent.
   *
   * @param followers the nodes that are expected to connect to this one
   * @param leaders the nodes to which this one connects, even if it fetches no partition there
   */
  public Idleness check(Set<Integer> followers, Set<Integer> leaders) {
    connector.accept(leaders);
    idleness =
        new Idleness(
            check(fromFollowers, followers, idleness.followers()),
            check(toLeaders, leaders, idleness.leaders()));
    return idleness;
  }

  private static Map<Integer, Integer> check(
      Set<Connection> connections, Set<Integer> expected, Map<Integer, Integer> before) {
    Map<Integer, Integer> now = new HashMap<>();
    for (Connection connection : List.copyOf(connections)) {
      boolean isClosed = connection.isClosed;
      if (connection.hasProgressed) {
        connection.hasProgressed = false;
        connection.hasEverProgressed = true;
        connection.idleChecks = 0;
      } else if (++connection.idleChecks == Checks.TAKE_OVER && !isClosed) {
        connection.onDead.run();
      }
      if (isClosed) {
        connections.remove(connection);
      }
      if (!isClosed || connection.idleChecks == 0) {
        // Connecting again is no progress, because a link may drop only large packets.
        int idle =
            connection.hasEverProgressed
                ? connection.idleChecks
                : before.getOrDefault(connection.nodeId, 0) + 1;
        now.merge(connection.nodeId, idle, Math::max);
      }
    }
    expected.forEach(node -> now.computeIfAbsent(node, _ -> before.getOrDefault(node, 0) + 1));
    return now;
  }

  /** Returns the last error of the connections to a leader, or null if there was none. */
  public @Nullable String lastError(int nodeId) {
    return toLeaders.stream()
        .filter(connection -> connection.nodeId == nodeId)
        .map(connection -> connection.error)
        .filter(error -> error != null)
        .findAny()
        .orElse(null);
  }

  /** Returns the live nodes that this one cannot reach, by node ID. */
  public Map<Integer, Failure> failures() {
    return failures;
  }

  /** Sets {@link #failures()}. Only the caller of {@link #check} may do this. */
  public void setFailures(Map<Integer, Failure> current) {
    failures = Map.copyOf(current);
  }
}
