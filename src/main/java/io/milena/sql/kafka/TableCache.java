package io.milena.sql.kafka;

import io.milena.sql.model.Definition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Shares materialized tables among the queries of one user, and limits the memory of all of them. A
 * table stays in memory after its last use, so that the next pull query is fast. This class is
 * thread-safe.
 */
public final class TableCache {

  private static final Duration IDLE_MAX = Duration.ofMinutes(10);
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofMinutes(1);
  private static final int IDLE_TABLES_MAX = 50;

  private record Key(Cluster cluster, Definition definition, Uuid topicId, int partitionCount) {}

  private static final class Entry {
    final MaterializedTable table;
    int leases;
    long releasedNanos;
    boolean isDropped;

    Entry(MaterializedTable table) {
      this.table = table;
    }
  }

  /** The use of a table, which stays in memory until the lease is closed. */
  public final class Lease implements AutoCloseable {
    private final Entry entry;

    /** The caller must hold the lock of the cache. */
    private Lease(Entry entry) {
      this.entry = entry;
      entry.leases++;
    }

    /** Returns the table, which the caller must refresh. */
    public MaterializedTable table() {
      return entry.table;
    }

    @Override
    public void close() {
      synchronized (TableCache.this) {
        entry.leases--;
        entry.releasedNanos = System.nanoTime();
        if (entry.isDropped) {
          evict(IDLE_MAX);
        }
      }
    }
  }

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();
  private final Map<Key, Entry> entries = new HashMap<>();
  private long maintainedNanos = System.nanoTime();

  /** Creates a cache whose tables have an estimated size of at most {@code bytesMax} in total. */
  public TableCache(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /**
   * Leases a table.
   *
   * @throws StatementException if the topic does not exist or the user may not read it
   */
  public Lease lease(Cluster cluster, Definition definition) {
    Topic topic = cluster.require(definition.topic(), AclOperation.READ);
    synchronized (this) {
      if (entries.values().stream().filter(entry -> entry.leases == 0).count() > IDLE_TABLES_MAX) {
        evict(Duration.ZERO);
      }
      Entry entry =
          entries.computeIfAbsent(
              new Key(cluster, definition, topic.id(), topic.partitionCount()),
              _ ->
                  new Entry(
                      new MaterializedTable(
                          cluster, definition, topic, growth -> reserve(definition, growth))));
      return new Lease(entry);
    }
  }

  private void reserve(Definition definition, long growth) {
    if (growth > 0 && bytes.get() + growth > bytesMax) {
      evict(Duration.ZERO);
      if (bytes.get() + growth > bytesMax) {
        throw new StatementException(
            "Table %s does not fit in the %d MB that the server has for tables. Restart the server with a larger heap, such as MILENA_SQL_OPTS=-Xmx4g, or on a Flink cluster its task managers."
                .formatted(definition.name(), bytesMax >> 20));
      }
    }
    bytes.addAndGet(growth);
  }

  /** Frees the copies of a dropped table, or else lets the queries that still use them do so. */
  public synchronized void evict(Definition dropped) {
    entries.forEach((key, entry) -> entry.isDropped |= key.definition().equals(dropped));
    evict(IDLE_MAX);
  }

  /** Frees all tables, each after its last use. */
  public synchronized void close() {
    entries.values().forEach(entry -> entry.isDropped = true);
    evict(IDLE_MAX);
  }

  private synchronized void evict(Duration idle) {
    for (Iterator<Entry> all = entries.values().iterator(); all.hasNext(); ) {
      Entry entry = all.next();
      if (entry.leases == 0
          && (entry.isDropped || System.nanoTime() - entry.releasedNanos >= idle.toNanos())) {
        all.remove();
        entry.table.close();
      }
    }
  }

  /**
   * Evicts the tables that have been idle for a while, and occasionally refreshes the others. A
   * table that a quiet join uses would otherwise miss tombstones that compaction has removed.
   */
  public void maintain() {
    List<Lease> inUse;
    synchronized (this) {
      if (System.nanoTime() - maintainedNanos < MAINTENANCE_INTERVAL.toNanos()) {
        return;
      }
      maintainedNanos = System.nanoTime();
      evict(IDLE_MAX);
      inUse = entries.values().stream().filter(entry -> entry.leases > 0).map(Lease::new).toList();
    }
    try {
      inUse.forEach(lease -> lease.table().refresh());
    } finally {
      inUse.forEach(Lease::close);
    }
  }
}
