package io.milena.metadata.raft;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state that a server stores apart from its journal, so that the information survives
 * corruption of the journal (Alagappan et al., <em>Protocol-Aware Recovery for Consensus-Based
 * Storage</em>, FAST 2018). It is written after the journal, so it may lag but is never ahead.
 *
 * @param hardState a copy of the journal's hard state
 * @param committed the last entry that the server knows to be committed
 * @param isSoleVoter whether the server commits entries alone, so that no other may have them
 * @param hasPeers whether the quorum has other members
 * @param isRecovering whether the server has lost state and has not caught up since
 * @param run a number that grows whenever the server rejoins other voters after a restart, or
 *     {@link #UNKNOWN_RUN}
 * @param seenRuns the highest run that each other voter has reported. A voter that reports a lower
 *     one was started on an old copy of its disk.
 */
public record Marker(
    HardState hardState,
    LogPosition committed,
    boolean isSoleVoter,
    boolean hasPeers,
    boolean isRecovering,
    long run,
    Map<Integer, Long> seenRuns) {

  /** The run of a server whose marker is missing or corrupt. */
  public static final long UNKNOWN_RUN = -1;

  /** The marker of a new server. */
  public static final Marker INITIAL =
      new Marker(HardState.INITIAL, LogPosition.START, false, false, false, 0, Map.of());

  public Marker {
    seenRuns = Collections.unmodifiableMap(new TreeMap<>(seenRuns));
  }

  /** Returns whether a server's run is older than one that it has reported before. */
  public static boolean isOldCopy(long run, long seenRun) {
    return run != UNKNOWN_RUN && run < seenRun;
  }

  /** Returns this marker for a server whose journal was lost. */
  public Marker recovering() {
    return new Marker(hardState, committed, false, true, true, run, seenRuns);
  }

  /** Returns this marker for a server that may have had later runs. */
  public Marker withUnknownRun() {
    return new Marker(
        hardState, committed, isSoleVoter, hasPeers, isRecovering, UNKNOWN_RUN, seenRuns);
  }
}
