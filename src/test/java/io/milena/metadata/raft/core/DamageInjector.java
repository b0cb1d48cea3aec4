package io.milena.metadata.raft.core;

import io.milena.common.files.memory.DiskDamage;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.raft.RaftStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Damages any file or directory of a stopped server, and waits until that server has recovered
 * before it damages another. It spares a sole voter, whose entries may exist nowhere else.
 */
final class DamageInjector {
  private static final int BACKUPS_MAX = 4;

  /**
   * @param isRecognizable whether the other servers can tell the server that the copy is old. A
   *     server whose copy is that of a sole voter or of a new node does not ask them.
   */
  private record Backup(MemoryDisk disk, boolean isRecognizable) {}

  private record Victim(CheckedServer server, long committedIndex) {}

  private final SafetyChecker checker;
  private final SplittableRandom random;
  private final boolean restoresWholeDisks;
  private final Map<Integer, List<Backup>> backups = new HashMap<>();
  private Optional<Victim> victim = Optional.empty();
  private long count;

  /**
   * @param restoresWholeDisks whether a whole disk may be replaced by an older copy
   */
  DamageInjector(SafetyChecker checker, SplittableRandom random, boolean restoresWholeDisks) {
    this.checker = checker;
    this.random = random;
    this.restoresWholeDisks = restoresWholeDisks;
  }

  /** Returns how often a disk was damaged. */
  long count() {
    return count;
  }

  void backUp(CheckedServer server) {
    List<Backup> own = backups.computeIfAbsent(server.nodeId, _ -> new ArrayList<>());
    if (own.size() == BACKUPS_MAX) {
      own.remove(random.nextInt(BACKUPS_MAX));
    }
    boolean isRecognizable = server.hasRun && !server.mayBeSoleVoter && !isVictim(server);
    own.add(new Backup(server.disk.copy(), isRecognizable));
  }

  /**
   * Ends the wait once the damaged server has stored an entry that was committed after the damage.
   */
  void observe() {
    victim =
        victim.filter(known ->
            !known.server().isUp()
                || known.server().core().orElseThrow().condition() != RaftStatus.Condition.NORMAL
                || known.server().isFlushing()
                || known.server().appliedIndex() <= known.committedIndex());
  }

  /** Damages the disk of a stopped server if that is allowed, and returns the damage. */
  Optional<DiskDamage> damage(CheckedServer server) {
    if (victim.isPresent() || !server.hasRun || server.mayBeSoleVoter) {
      return Optional.empty();
    }
    List<Backup> own = backups.getOrDefault(server.nodeId, List.of());
    MemoryDisk before = server.disk.copy();
    DiskDamage damage;
    if (restoresWholeDisks && !own.isEmpty() && random.nextBoolean()) {
      // This is the only damage that no local check can find, so it gets a large share.
      damage =
          new DiskDamage(DiskDamage.Kind.ROLL_BACK, server.disk.root(), random.nextInt(own.size()));
      restore(server.disk, own.get(damage.detail()).disk());
    } else {
      damage = DiskDamage.inflict(server.disk, own.stream().map(Backup::disk).toList(), random);
    }
    if (damage == null) {
      return Optional.empty();
    }
    boolean isWholeCopy =
        damage.kind() == DiskDamage.Kind.ROLL_BACK && damage.path().equals(server.disk.root());
    if (isWholeCopy && !(restoresWholeDisks && own.get(damage.detail()).isRecognizable())) {
      restore(server.disk, before);
      return Optional.empty();
    }
    count++;
    victim = Optional.of(new Victim(server, checker.committedIndex()));
    return Optional.of(damage);
  }

  private boolean isVictim(CheckedServer server) {
    return victim.isPresent() && victim.get().server() == server;
  }

  private static void restore(MemoryDisk disk, MemoryDisk backup) {
    try {
      disk.restore(disk.root(), backup);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
