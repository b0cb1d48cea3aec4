package io.milena.link.copy;

import io.milena.common.threads.Threads;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.metadata.image.Link;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that repeats a step with its own connections to the source. It is never interrupted,
 * because that would close the log files that it reads.
 */
public abstract class LinkThread {

  private static final Logger LOG = LoggerFactory.getLogger(LinkThread.class);

  /** The pause after a failed step. */
  protected static final long RETRY_MS = 1_000;

  protected final LocalBrokers local;
  protected final Link link;
  private final Semaphore wakeups = new Semaphore(0);
  private volatile boolean isStopped;
  private volatile @Nullable SourceClient source;

  protected LinkThread(LocalBrokers local, Link link) {
    this.local = local;
    this.link = link;
  }

  /** Runs one step, and returns the pause before the next one in milliseconds. */
  protected abstract long step();

  /** Receives the reason why a step has failed. */
  protected abstract void onProblem(String problem);

  /** Runs on the thread after its last step. */
  protected void onStopped() {}

  /** Creates the client that {@link #source} returns. */
  protected SourceClient connect() {
    return new SourceClient(local.secrets().opened(link));
  }

  /** Returns the thread's client. Only a step may call this. */
  protected final SourceClient source() {
    SourceClient client = source;
    if (client == null) {
      client = connect();
      source = client;
    }
    return client;
  }

  /** Starts the thread, whose name ends with its role. */
  public final void start(String role) {
    Threads.platform("link-" + link.name() + "-" + role).start(this::run);
  }

  /** Ends the current pause, or skips the next one. */
  public final void wake() {
    wakeups.release();
  }

  /** Makes the thread end soon, without waiting for it. */
  public final void stop() {
    isStopped = true;
    wake();
    Optional.ofNullable(source).ifPresent(SourceClient::abort);
  }

  private void run() {
    try {
      while (!isStopped) {
        var _ = wakeups.tryAcquire(tryStep(), TimeUnit.MILLISECONDS);
        wakeups.drainPermits();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      onStopped();
      disconnect();
    }
  }

  private void disconnect() {
    Utils.closeQuietly(source, "the connections of a link");
    source = null;
  }

  private long tryStep() {
    if (Optional.ofNullable(source).filter(SourceClient::needsNewLogin).isPresent()) {
      disconnect();
    }
    try {
      return step();
    } catch (KafkaException failure) {
      LOG.debug("A step of {} failed", link, failure);
      onProblem(String.valueOf(failure.getMessage()));
      // Kafka's client logs each failed authentication.
      return failure instanceof InvalidConfigurationException ? 10 * RETRY_MS : RETRY_MS;
    } catch (RuntimeException | OutOfMemoryError failure) {
      if (!isStopped) {
        LOG.error("A step of {} failed unexpectedly, and will be retried", link, failure);
        local.node().failures().failedOnce("A thread of " + link, failure);
      }
      onProblem(failure.toString());
      disconnect(); // A request may be in flight.
      return 10 * RETRY_MS;
    }
  }
}
