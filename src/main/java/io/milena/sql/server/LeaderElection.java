package io.milena.sql.server;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredServer;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.Leadership;
import io.milena.sql.recovery.Location;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link Leadership} of a server on a file beside the shared checkpoints. */
final class LeaderElection {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);
  private static final JsonMapper JSON = new JsonMapper();

  /** A candidate waits this long for the claims of servers that have started at the same time. */
  private static final long CONFIRMATION_MS = 300;

  private final Location file;
  private final Admin admin;
  private final Metastore metastore;
  private final StoredServer process = new StoredServer(UUID.randomUUID().toString());
  private final Leadership leadership;
  private final CompletableFuture<Void> elected = new CompletableFuture<>();
  private volatile long connectedMs = nowMs();
  private volatile boolean isReleased;
  private volatile boolean isAnnounced;

  /**
   * Takes part in the election, and returns when this server is either active or a standby.
   *
   * @param onDeposed is called if another server takes over from this one
   * @throws IOException if the shared checkpoints are unavailable
   */
  LeaderElection(
      Location shared, String directoryId, Admin admin, Metastore metastore, Runnable onDeposed)
      throws IOException {
    this.file = shared.resolve("active.json");
    this.admin = admin;
    this.metastore = metastore;
    this.leadership = new Leadership(process.incarnation(), directoryId);
    while (step() == Leadership.Role.CANDIDATE) {
      Utils.sleep(CONFIRMATION_MS);
    }
    Thread.ofPlatform().name("sql-election").daemon().start(() -> run(onDeposed));
  }

  boolean isElected() {
    return elected.isDone();
  }

  /** Waits until this server is active, and notifies a predecessor that cannot read the file. */
  void awaitElection() {
    elected.join();
    metastore.putServer(file.parent().url(), process);
    isAnnounced = true;
  }

  private boolean hasSuccessor() {
    try {
      return isAnnounced
          && !metastore.read().servers().getOrDefault(file.parent().url(), process).equals(process);
    } catch (StatementException | KafkaException _) {
      return false;
    }
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private void run(Runnable onDeposed) {
    boolean isFailing = false;
    for (Leadership.Role role = Leadership.Role.STANDBY; role != Leadership.Role.DEPOSED; ) {
      Utils.sleep(role == Leadership.Role.CANDIDATE ? CONFIRMATION_MS : Leadership.INTERVAL_MS);
      try {
        var _ = admin.describeCluster().clusterId().thenApply(_ -> connectedMs = nowMs());
        // A server that cannot reach the nodes leaves the queries to one that can.
        if (nowMs() - connectedMs < Leadership.TIMEOUT_MS) {
          role = step();
        }
        isFailing = false;
      } catch (IOException | RuntimeException | OutOfMemoryError failure) {
        if (!isFailing) {
          LOG.warn("Cannot access {}: {}", file, failure.toString());
        }
        isFailing = true;
        if (hasSuccessor()) {
          break;
        }
      }
    }
    if (!isReleased) {
      onDeposed.run();
    }
  }

  private synchronized Leadership.Role step() throws IOException {
    write(leadership.onRead(read(), nowMs()));
    if (leadership.role() == Leadership.Role.ACTIVE) {
      elected.complete(null);
    }
    return leadership.role();
  }

  private Leadership.@Nullable Claim read() throws IOException {
    try {
      return JSON.readValue(file.read().orElse("null"), Leadership.Claim.class);
    } catch (JsonProcessingException _) {
      return null; // The next write repairs the file.
    }
  }

  private void write(Leadership.@Nullable Claim claim) throws IOException {
    if (claim != null) {
      file.write(JSON.writeValueAsString(claim));
    }
  }

  /** Lets a standby take over at once. The queries of this server must have stopped. */
  synchronized void release() {
    isReleased = true;
    try {
      write(leadership.release());
    } catch (IOException failure) {
      LOG.warn("Cannot write {}, so a standby takes over only after a timeout", file, failure);
    }
  }
}
