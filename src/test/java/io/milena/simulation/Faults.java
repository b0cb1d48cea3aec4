package io.milena.simulation;

import io.milena.common.files.memory.DiskDamage;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.NodeImage;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stops, starts and disturbs the nodes. In each round, the files of at most one node are damaged,
 * once, just before that node starts.
 */
final class Faults {

  private static final int BACKUPS_MAX = 4;

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final Map<Integer, List<MemoryDisk>> backups = new HashMap<>();

  /** The nodes that are stopping or down, and whose next start is already arranged. */
  private final Set<Integer> stopped = new HashSet<>();

  /** The actions to run when the nodes that are stopping have stopped. */
  private final Map<Integer, Runnable> onStopped = new HashMap<>();

  /** The nodes that lose power when their process ends. */
  private final Set<Integer> losingPower = new HashSet<>();

  private final int restartThousandths;
  private final int disturbanceThousandths;
  private boolean hasPowerFailures;
  private boolean flipsEpochs;
  private boolean isRestartingAll;
  private @Nullable DiskDamage damage;

  int damages;

  Faults(ClusterSimulation cluster) {
    this.cluster = cluster;
    this.time = cluster.time;
    this.restartThousandths = time.random.nextInt(80);
    this.disturbanceThousandths = time.random.nextInt(80);
    this.hasPowerFailures = time.random.nextInt(3) == 0;
  }

  /**
   * Adds power failures, and makes every damage a flipped bit in the epoch of a log's last batch.
   */
  void targetLeaderEpochs() {
    hasPowerFailures = true;
    flipsEpochs = true;
  }

  /** Returns the damage of this round, or null. */
  @Nullable DiskDamage damage() {
    return damage;
  }

  void beginRound() {
    damage = null;
    time.after(
        2_000 + time.random.nextInt(6_000),
        () -> {
          if (hasPowerFailures && time.chance(400)) {
            cutAllPower();
          } else if (time.chance(800)) {
            restartAll();
          }
        });
  }

  /** Injects faults. This is called a few times per second. */
  void step() {
    SimulatedBroker node = time.anyOf(cluster.nodes);
    SimulatedBroker.Incarnation running = node.running();
    if (!isRestartingAll && time.chance(restartThousandths)) {
      stop(node, () -> startAfter(node, time.random.nextInt(4_000)));
    }
    if (hasPowerFailures && time.chance(restartThousandths / 2)) {
      failFlush(node);
    }
    if (time.chance(40)) {
      backUp(node);
    }
    if (time.chance(40)) {
      node.disk.flushAll();
    }
    if (running != null && time.chance(disturbanceThousandths)) {
      int millis = time.random.nextInt(3_000);
      time.trace("node {} pauses for {} ms", node.id, millis);
      running.process.pause(millis);
    }
    if (time.chance(disturbanceThousandths / 2)) {
      fence(node);
    }
    cluster.nodes.stream()
        .filter(each -> each.running() == null && time.random.nextBoolean())
        .forEach(this::fence);
    if (time.chance(disturbanceThousandths)) {
      int addresses = cluster.nodes.size() + 1;
      cluster.network.partition(
          time.random.nextInt(addresses),
          time.random.nextInt(addresses),
          time.random.nextInt(3_000));
    }
  }

  /** Fails a flush of a log, and then restarts the node, as its error message advises. */
  private void failFlush(SimulatedBroker node) {
    if (isRestartingAll || node.serving() == null || stopped.contains(node.id)) {
      return;
    }
    time.trace("the next flush of a log fails on node {}", node.id);
    cluster.checker.onFailedFlush(node.id);
    String suffix = time.random.nextInt(4) == 0 ? ManifestFile.NAME : LogFiles.LOG;
    node.disk.failNextFlush(path -> path.endsWith(suffix));
    time.after(
        time.random.nextInt(1_500),
        () -> stop(node, () -> startAfter(node, time.random.nextInt(1_000))));
  }

  /** Cuts the power of all running nodes in the same instant. */
  private void cutAllPower() {
    time.trace("all nodes lose power");
    for (SimulatedBroker node : cluster.nodes) {
      if (node.running() != null) {
        losingPower.add(node.id);
        crash(node);
      }
    }
  }

  private void backUp(SimulatedBroker node) {
    List<MemoryDisk> copies = backups.computeIfAbsent(node.id, _ -> new ArrayList<>());
    if (copies.size() == BACKUPS_MAX) {
      copies.remove(time.random.nextInt(BACKUPS_MAX));
    }
    copies.add(node.disk.copy());
  }

  /** Stops all nodes in a random order while writes continue, and starts them in another. */
  private void restartAll() {
    if (!isRestartingAll) {
      isRestartingAll = true;
      time.trace("all nodes restart");
      stopInTurn(shuffledNodes(), new ArrayList<>(), time.random.nextInt(4) == 0 ? 1 : 2_000);
    }
  }

  private void stopInTurn(List<SimulatedBroker> left, List<SimulatedBroker> down, int gapMsMax) {
    if (left.isEmpty()) {
      isRestartingAll = false;
      // The last node to stop is the one that the others would believe.
      if (!down.isEmpty() && time.random.nextBoolean()) {
        inflictDamage(down.getLast());
      }
      // Rarely, a node stays down for longer than an election waits for it.
      down.forEach(node -> startAfter(node, time.random.nextInt(time.chance(50) ? 25_000 : 4_000)));
      return;
    }
    SimulatedBroker node = left.removeFirst();
    Runnable next =
        () -> time.after(time.random.nextInt(gapMsMax), () -> stopInTurn(left, down, gapMsMax));
    if (!stop(
        node,
        () -> {
          down.add(node);
          next.run();
        })) {
      next.run();
    }
  }

  private List<SimulatedBroker> shuffledNodes() {
    List<SimulatedBroker> nodes = new ArrayList<>(cluster.nodes);
    Collections.shuffle(nodes, time.random);
    return nodes;
  }

  /** Stops a node in a random way. Returns false if it is stopping or down already. */
  private boolean stop(SimulatedBroker node, Runnable then) {
    SimulatedBroker.Incarnation running = node.running();
    if (running == null || !stopped.add(node.id)) {
      return false;
    }
    onStopped.put(node.id, then);
    if (hasPowerFailures && time.chance(400)) {
      losingPower.add(node.id);
    }
    if (time.random.nextInt(3) == 0) {
      node.disk.crashAfter(time.random.nextInt(40));
    }
    if (node.serving() != null && time.random.nextBoolean()) {
      time.trace("node {} shuts down", node.id);
      running.process.after(0, () -> running.shutDown(() -> crash(node)));
    } else {
      running.process.after(time.random.nextInt(300), () -> crash(node));
    }
    return true;
  }

  /** Ends the process of a node, if it has not ended yet. */
  void crash(SimulatedBroker node) {
    if (node.running() == null && !node.disk.hasCrashed()) {
      return;
    }
    if (node.disk.hasCrashed()) {
      cluster.checker.onInterruptedWrite(node.id);
    }
    node.kill();
    node.disk.failNextFlush(_ -> false);
    stopped.add(node.id);
    if (losingPower.remove(node.id)) {
      if (time.random.nextInt(3) == 0) {
        time.trace("the file system of node {} shuts down, and is mounted again", node.id);
        node.disk.remount(time.random);
      } else {
        time.trace("node {} loses power", node.id);
        node.disk.losePower(time.random);
      }
      cluster.checker.onPowerFailure(node.id);
    } else {
      time.trace("node {} has exited", node.id);
    }
    if (time.chance(300)) {
      backUp(node);
    }
    Runnable then = onStopped.remove(node.id);
    time.after(0, then != null ? then : () -> startAfter(node, time.random.nextInt(1_000)));
  }

  private void startAfter(SimulatedBroker node, int delayMs) {
    time.after(
        delayMs,
        () -> {
          if (time.chance(250)) {
            inflictDamage(node);
          }
          if (time.chance(50)) {
            node.disk.crashAfter(time.random.nextInt(60));
          }
          stopped.remove(node.id);
          node.start();
        });
  }

  private void inflictDamage(SimulatedBroker node) {
    if (damage != null || time.isCalm()) {
      return;
    }

    List<MemoryDisk> copies = backups.getOrDefault(node.id, List.of());
    if (cluster.bug != PlantedBug.NONE || flipsEpochs) {
      try {
        damage = flipsEpochs ? flipLastEpoch(node.disk) : cluster.bug.inflict(node.disk, copies);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } else if (time.random.nextInt(3) == 0) {
      damage = DiskDamage.inflictOnRecentWrites(node.disk, copies, time.random);
    } else {
      damage = DiskDamage.inflict(node.disk, copies, time.random);
    }
    if (damage != null) {
      damages++;
      time.trace("node {} suffers {}", node.id, damage);
      cluster.checker.onDamage(node.id);
    }
  }

  private @Nullable DiskDamage flipLastEpoch(MemoryDisk disk) throws IOException {
    for (Path file : disk.list().reversed()) {
      if (file.toString().endsWith(LogFiles.LOG)
          && file.getParent().endsWith(RunSettings.TOPIC + "-0")) {
        long last = -1;
        try (FileChannel channel = FileChannel.open(file)) {
          for (var batches = BatchScanner.headers(channel, 0, channel.size());
              batches.next() != null; ) {
            last = batches.position();
          }
        }
        if (last >= 0) {
          // A low bit yields an epoch that the partition can really have had.
          int bit = time.random.nextInt(time.random.nextBoolean() ? 3 : Integer.SIZE);
          int at = (int) last + BatchLayout.LEADER_EPOCH;
          ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
          Files.write(file, bytes.putInt(at, bytes.getInt(at) ^ (1 << bit)).array());
          disk.flushAll();
          return new DiskDamage(DiskDamage.Kind.FLIP, file, 8 * (at + 3 - bit / 8) + bit % 8);
        }
      }
    }
    return null;
  }

  private void fence(SimulatedBroker node) {
    NodeImage known = cluster.quorum.image().nodes().get(node.id);
    if (known != null && !known.fenced()) {
      cluster.quorum.decide(new MetadataCommand.FenceNode(node.id, known.nodeEpoch()));
    }
  }

  /** Lets the remaining faults end. Returns whether they have. */
  boolean haveEnded() {
    cluster.nodes.stream()
        .filter(node -> !stopped.contains(node.id))
        .forEach(node -> node.disk.crashAfter(Long.MAX_VALUE));
    return stopped.isEmpty() && !isRestartingAll;
  }
}
