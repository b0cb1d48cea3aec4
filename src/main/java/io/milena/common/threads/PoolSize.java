package io.milena.common.threads;

/**
 * The number of threads in each of a node's pools, as a share of the processors that the JVM may
 * use. The minimums apply to small machines. Akka's own dispatchers are sized in {@code
 * milena-akka.conf}.
 */
public enum PoolSize {
  /**
   * The event loops of the Kafka listeners, which do nearly all the work of producing and
   * consuming. They leave an eighth of the processors, and at least one, to the other threads.
   */
  NETWORK_LOOPS(7 / 8.0, 1),
  /** The selectors of the HTTP port, which only signal that a socket is ready. */
  HTTP_SELECTORS(1 / 8.0, 1),
  /** The threads that serve HTTP connections. */
  HTTP_WORKERS(1, 4),
  /** The threads of the replica dispatcher, and those of the coordinator dispatcher. */
  ACTORS(1, 2),
  /** The threads on which replica actors wait for syncs. */
  BLOCKING_BACKGROUND(1, 4),
  /** The threads on which coordinators compute assignments and do other long work. */
  COMPUTING_BACKGROUND(1, 2),
  /** The threads that access logs for the event loops while a disk is slow. */
  DISK_TASKS(1, 2),
  /** The threads for background flushes, checkpoints and file deletions. */
  IO(1, 16),
  /** The threads for the flushes of fsync mode. */
  FLUSHES(2, 16),
  /** The threads for repairs, and those for elections. Both mostly wait for other nodes. */
  REPAIRS(1 / 4.0, 4),
  /** The threads that compute TLS handshakes. */
  HANDSHAKES(1, 1),
  /** The threads that verify passwords and tokens. */
  AUTHENTICATION(1 / 2.0, 1),
  /** The threads that validate produced records against schemas. */
  VALIDATION(1 / 2.0, 2),
  /** The threads that parse and compare schemas for the registry. */
  SCHEMA_QUERIES(1 / 4.0, 4),
  /** The threads that upload to the store of tiered storage, for which they mostly wait. */
  UPLOADS(1 / 2.0, 8),
  /** The threads that download from it. More would compete with the event loops. */
  DOWNLOADS(2, 4);

  private final double perProcessor;
  private final int min;

  PoolSize(double perProcessor, int min) {
    this.perProcessor = perProcessor;
    this.min = min;
  }

  /** Returns the size of this pool on this machine, which is at least 1. */
  public int threads() {
    return threads(Runtime.getRuntime().availableProcessors());
  }

  int threads(int processors) {
    return Math.max(min, (int) (perProcessor * processors));
  }
}
