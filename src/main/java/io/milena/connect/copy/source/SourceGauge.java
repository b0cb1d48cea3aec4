package io.milena.connect.copy.source;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The measurements of a Debezium source's task. Any thread may read it. */
public final class SourceGauge {

  /** A source that has found no change for this long is up to date. */
  private static final long IDLE_MS = 1_000;

  private final AtomicLong records = new AtomicLong();
  private final Set<String> tableTopics = ConcurrentHashMap.newKeySet();
  private volatile long currentAtMs;
  private volatile long changeAtMs;
  private volatile String activity = "";
  private volatile List<String> warnings = List.of();

  public SourceGauge(long nowMs) {
    currentAtMs = nowMs;
    changeAtMs = nowMs;
  }

  /** Returns how long ago the database was in the state that the topics have, in milliseconds. */
  public long delayMs(long nowMs) {
    return Math.max(0, nowMs - currentAtMs);
  }

  /** Returns the number of records since the task started, without heartbeats. */
  public long records() {
    return records.get();
  }

  /** Returns the topics that hold the rows of tables, and must therefore be compacted. */
  public Set<String> tableTopics() {
    return tableTopics;
  }

  /** Describes what the source does instead of reading changes; empty if it reads them. */
  public String activity() {
    return activity;
  }

  void activity(String text) {
    activity = text;
  }

  /** Describes the tables that the source cannot follow, each with the remedy. */
  public List<String> warnings() {
    return warnings;
  }

  void warnings(List<String> texts) {
    warnings = texts;
  }

  void started(long nowMs) {
    records.set(0);
    changeAtMs = nowMs;
    activity = "";
  }

  void written() {
    records.incrementAndGet();
  }

  /** Notes that a change was written, which the database made at {@code madeAtMs}. */
  void changed(long madeAtMs, long nowMs) {
    currentAtMs = madeAtMs;
    changeAtMs = nowMs;
  }

  void foundNothing(long nowMs) {
    if (nowMs - changeAtMs >= IDLE_MS) {
      currentAtMs = nowMs;
    }
  }
}
