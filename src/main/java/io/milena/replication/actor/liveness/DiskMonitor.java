package io.milena.replication.actor.liveness;

import io.milena.common.TaskFailures;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LeaderPlacement;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.liveness.Checks;
import io.milena.replication.liveness.DiskStall;
import io.milena.storage.DiskProgress;
import io.milena.storage.LogDirectory;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects stalled log directories and single files that hang, and takes their replicas out of
 * service wherever enough other replicas are in sync. It never waits for a disk or for a replica's
 * actor. It is confined to one actor, except for the findings that it publishes.
 */
public final class DiskMonitor implements ReplicaHandle.Stalls {

  private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);

  /**
   * After this many checks without progress, a probe shows whether the disk has stopped or only one
   * operation is slow.
   */
  private static final int PROBE_AFTER_CHECKS = 2;

  private static final int SCANS_PER_TIMEOUT = 2;

  /** The parts of the node that the monitor uses. Only {@link #probe} may block. */
  public interface Node {

    /** Returns the log directories that have not failed. */
    List<LogDirectory> directories();

    /** Returns all replicas of the node. */
    Collection<ReplicaHandle> replicas();

    /** Writes and syncs a file in a directory. */
    void probe(LogDirectory directory);

    /** Requests to leave each ISR that has enough other members. */
    void leaveInSync();

    /** Reports to the metadata quorum whether a replica is {@linkplain #isWithdrawn withdrawn}. */
    void report(ReplicaHandle replica);

    /**
     * Disconnects the producers that wait for a {@linkplain ReplicaHandle#isStuck stuck} replica.
     */
    void disconnectProducers();
  }

  private final int nodeId;
  private final Node node;
  private final Executor io;
  private final TaskFailures tasks;
  private final Map<LogDirectory, DiskStall> stalls = new HashMap<>();
  private final Set<LogDirectory> probing = ConcurrentHashMap.newKeySet();
  private boolean wasAnyAvoided;

  /** Operations of a replica, and the number of later scans that have found one of them running. */
  private record Watched(ReplicaHandle.Pending operations, int scans) {}

  /** The replicas that were busy at the last scan. */
  private Map<ReplicaHandle, Watched> pending = Map.of();

  /** The operations that began a session timeout or more before the last scan. */
  private volatile Map<ReplicaHandle, ReplicaHandle.Pending> pendingEarlier = Map.of();

  private volatile Set<ReplicaHandle> suspended = Set.of();

  /** The replicas whose own files have hung lately, although their directories work. */
  private final Map<ReplicaHandle, DiskStall> fileStalls = new HashMap<>();

  /** The directories whose probe for a hung replica has started at the previous check. */
  private Set<LogDirectory> probedForFiles = Set.of();

  private volatile Set<ReplicaHandle> withdrawn = Set.of();

  private int checksSinceScan;

  /**
   * Creates a monitor.
   *
   * @param io runs the probes
   */
  public DiskMonitor(int nodeId, Node node, Executor io, TaskFailures tasks) {
    this.nodeId = nodeId;
    this.node = node;
    this.io = io;
    this.tasks = tasks;
  }

  /**
   * Checks all directories.
   *
   * @return false if no disk has work pending or is avoided, so that the next check can be late
   */
  public boolean check(MetadataImage image) {
    List<LogDirectory> directories = node.directories();
    stalls.keySet().stream()
        .filter(directory -> !directories.contains(directory))
        .forEach(failed -> failed.progress().setStalled(false));
    stalls.keySet().retainAll(directories);
    boolean isAnyBusy = false;
    for (LogDirectory directory : directories) {
      isAnyBusy |= check(directory);
    }
    if (++checksSinceScan >= Checks.TIMEOUT / SCANS_PER_TIMEOUT) {
      checksSinceScan = 0;
      findHungReplicas(node.replicas());
    }
    confirmHungReplicas(image);
    withdrawHungReplicas(image);
    boolean isAnyAvoided = stalls.values().stream().anyMatch(DiskStall::isAvoided);
    if (isAnyAvoided || wasAnyAvoided) {
      updateReplicas(image);
    }
    wasAnyAvoided = isAnyAvoided;
    return isAnyBusy || isAnyAvoided || !fileStalls.isEmpty() || !probedForFiles.isEmpty();
  }

  /** Marks the replicas whose own files hang, which a directory that otherwise works would hide. */
  private void findHungReplicas(Collection<ReplicaHandle> replicas) {
    Map<ReplicaHandle, Watched> now = new HashMap<>();
    Map<ReplicaHandle, ReplicaHandle.Pending> earlier = new HashMap<>();
    for (ReplicaHandle replica : replicas) {
      ReplicaHandle.Pending operations = replica.pending();
      if (operations == null) {
        continue;
      }
      Watched before = pending.get(replica);
      Watched watched =
          before != null && operations.continues(before.operations())
              ? new Watched(before.operations(), before.scans() + 1)
              : new Watched(operations, 0);
      now.put(replica, watched);
      if (watched.scans() >= SCANS_PER_TIMEOUT) {
        earlier.put(replica, watched.operations());
      }
    }
    pendingEarlier = Map.copyOf(earlier);
    pending = now;
  }

  /**
   * Blames a replica's files only if its directory completes a probe within one check. On a disk
   * that is slow as a whole, an operation with several flushes takes long too.
   */
  private void confirmHungReplicas(MetadataImage image) {
    Set<LogDirectory> probed = new HashSet<>();
    for (ReplicaHandle replica : pendingEarlier.keySet()) {
      LogDirectory directory = replica.directory();
      ReplicaSetImage set = image.replicaSets().get(replica.replicaSetId());
      if (directory == null
          || set == null
          || probing.contains(directory)
          || withdrawn.contains(replica)
          || !replica.isHung()
          || !hasEnoughOthers(image, set)) {
        continue;
      }
      if (probedForFiles.contains(directory)) {
        fileStalls.computeIfAbsent(replica, _ -> new DiskStall()).onCheck(Checks.TIMEOUT);
        LOG.error(
            "Replica {} goes offline until a hanging operation on its files ends, and another"
                + " replica takes over. Check the disk of {}",
            replica.partition(),
            directory.path());
      } else {
        probed.add(directory);
      }
    }
    probed.forEach(directory -> probe(directory, () -> node.probe(directory)));
    probedForFiles = probed;
  }

  /** Keeps replicas offline while their files hang, and for longer if that happens repeatedly. */
  private void withdrawHungReplicas(MetadataImage image) {
    Set<ReplicaHandle> before = withdrawn;
    Set<ReplicaHandle> now = new HashSet<>();
    fileStalls.forEach((replica, stall) -> {
      stall.onCheck(stall.isStalled() && replica.isHung() ? Checks.TIMEOUT : 0);
      ReplicaSetImage set = image.replicaSets().get(replica.replicaSetId());
      // The last replica that can lead is better than none.
      if (set != null
          && (stall.isStalled()
              || (stall.isAvoided() && set.leader() != ReplicaSetImage.NO_LEADER))) {
        now.add(replica);
      }
    });
    fileStalls.values().removeIf(stall -> !stall.hasHistory());
    withdrawn = now;
    before.stream().filter(replica -> !now.contains(replica)).forEach(node::report);
    for (ReplicaHandle replica : now) {
      ReplicaSetImage set = image.replicaSets().get(replica.replicaSetId());
      if (set != null && !set.offline().contains(nodeId)) {
        node.report(replica);
      }
    }
    if (now.stream().anyMatch(each -> each.isStuck() && each.view().role() == ReplicaRole.LEADER)) {
      node.disconnectProducers();
    }
  }

  /**
   * Returns whether a replica must be offline, because its files hang or have done so repeatedly.
   */
  public boolean isWithdrawn(ReplicaHandle replica) {
    return withdrawn.contains(replica);
  }

  @Override
  public ReplicaHandle.@Nullable Pending pendingEarlier(ReplicaHandle replica) {
    return pendingEarlier.get(replica);
  }

  @Override
  public boolean isSuspended(ReplicaHandle replica) {
    return suspended.contains(replica);
  }

  private boolean check(LogDirectory directory) {
    DiskProgress progress = directory.progress();
    int idleChecks = progress.check();
    if (idleChecks >= PROBE_AFTER_CHECKS) {
      probe(directory, () -> node.probe(directory));
    } else if (directory.reserve().isRejecting()) {
      probe(directory, directory.reserve()::isFull); // The producers may have given up.
    }
    DiskStall stall = stalls.computeIfAbsent(directory, _ -> new DiskStall());
    stall.onCheck(idleChecks);
    if (stall.isStalled() != progress.isStalled()) {
      progress.setStalled(stall.isStalled());
      report(directory);
    }
    return idleChecks >= 0;
  }

  private void probe(LogDirectory directory, Runnable probe) {
    if (probing.add(directory)) {
      io.execute(() -> {
        try {
          probe.run();
        } finally {
          probing.remove(directory);
        }
      });
    }
  }

  private void report(LogDirectory directory) {
    if (!directory.progress().isStalled()) {
      LOG.info("Log directory {} makes progress again", directory.path());
      return;
    }
    String cause = "a disk that has completed no write for the session timeout";
    String remedy =
        "Other replicas take over wherever enough of them are in sync. Check the disk. Its replicas"
            + " return automatically when it responds.";
    LOG.error("Log directory {} is stalled on {}. {}", directory.path(), cause, remedy);
    var _ =
        tasks.failed(
            "Log directory " + directory.path(), cause, remedy, directory.progress()::isStalled);
  }

  private void updateReplicas(MetadataImage image) {
    Map<Integer, Boolean> isSpare = new HashMap<>();
    Set<ReplicaHandle> spare = new HashSet<>();
    boolean mustLeave = false;
    boolean hasStuckLeader = false;
    for (ReplicaHandle replica : node.replicas()) {
      DiskStall stall = stalls.get(replica.directory());
      ReplicaSetImage set = image.replicaSets().get(replica.replicaSetId());
      if (stall != null && set != null && stall.isAvoided()) {
        if (isSpare.computeIfAbsent(set.id(), _ -> hasEnoughOthers(image, set))) {
          spare.add(replica);
          mustLeave |= stall.isStalled() && set.isr().contains(nodeId);
        }
        hasStuckLeader |= replica.isStuck() && replica.view().role() == ReplicaRole.LEADER;
      }
    }
    suspended = Set.copyOf(spare);
    if (mustLeave) {
      node.leaveInSync();
    }
    if (hasStuckLeader) {
      node.disconnectProducers();
    }
  }

  /** The metadata quorum applies the same rule to the request to leave. */
  private boolean hasEnoughOthers(MetadataImage image, ReplicaSetImage set) {
    long others = set.isr().stream().filter(each -> each != nodeId).count();
    return others >= ReplicaSetConfigs.minIsr(image, set)
        && LeaderPlacement.successor(image, set.id(), nodeId).isPresent();
  }
}
