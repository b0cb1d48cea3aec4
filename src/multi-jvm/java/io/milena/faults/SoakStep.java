package io.milena.faults;

/**
 * A step of {@link SoakIT}. Each step begins and ends with all replicas in sync, and has at most
 * one node down at a time.
 */
sealed interface SoakStep {

  /** The ways in which a node stops. */
  enum Stop {
    /** A controlled shutdown. */
    SHUTDOWN,
    /** SIGKILL. */
    KILL,
    /** A power failure, which discards unflushed data. */
    POWER_OFF
  }

  /** The role of the node that fails while replicas move. */
  enum Victim {
    /** The leader of the metadata quorum. */
    CONTROLLER,
    /** The leader of a moving partition, or the node that it leaves. */
    SOURCE,
    /** The node that receives a moving partition. */
    TARGET
  }

  /** The replicas that are corrupted, in one partition of each topic of the load. */
  enum Corruption {
    NONE,
    ONE_REPLICA,
    /** Every replica is corrupted in a different batch. */
    ALL_REPLICAS
  }

  /**
   * The faults that accompany replica moves.
   *
   * @param corruption is injected before the moves, and scrubbed only after them
   */
  record MoveFaults(Victim victim, Stop stop, Corruption corruption) {}

  /** Stops a node of the previous release, and starts it with this build. */
  record Upgrade(int node, Stop stop) implements SoakStep {}

  /** Enables the formats of this build, which balancing requires. */
  record RaiseFormatLevel() implements SoakStep {}

  /** Stops a node, and starts it again after the load has progressed without it. */
  record Restart(int node, Stop stop) implements SoakStep {}

  /** Restarts a node while it is in maintenance. */
  record Maintain(int node, Stop stop) implements SoakStep {}

  /** Corrupts segment files of running nodes, and repairs them by scrubbing. */
  record Corrupt(Corruption corruption) implements SoakStep {}

  /** Joins a node, which automatically receives its share of replicas. */
  record Add(int node, MoveFaults faults) implements SoakStep {}

  /** Decommissions a running node, and then shuts it down. */
  record DecommissionLive(int node, MoveFaults faults) implements SoakStep {}

  /** Stops a node permanently, and then decommissions it. */
  record DecommissionDead(int node, Stop stop, Corruption corruption) implements SoakStep {}
}
