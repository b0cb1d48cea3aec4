package io.milena.replication.stream;

import io.milena.storage.segment.LogView;

/**
 * The end of a log, by which two replicas compare their logs (KIP-595).
 *
 * @param offset the log end offset
 * @param epoch the latest leader epoch in the log, or -1 if it has none
 */
public record LogEnd(long offset, int epoch) {

  public static LogEnd of(LogView log) {
    return new LogEnd(log.logEndOffset(), log.latestLeaderEpoch());
  }
}
