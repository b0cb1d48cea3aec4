package io.milena.common.files.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MemoryDiskTest {

  private static final int SEEDS = 200;

  @Test
  void powerFailureCanLoseAnUnflushedFileOrItsContent() throws IOException {
    Set<String> outcomes = new HashSet<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      MemoryDisk disk = new MemoryDisk();
      Path file = disk.root().resolve("file");
      Files.writeString(file, "ab");
      disk.losePower(new SplittableRandom(seed));
      outcomes.add(Files.exists(file) ? Files.readString(file) : "missing");
    }
    assertThat(outcomes).containsExactlyInAnyOrder("missing", "", "a", "a\0", "ab");
  }

  @Test
  void atomicReplacementSurvivesAPowerFailureAtEveryStep() throws IOException {
    Set<String> outcomes = new HashSet<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      MemoryDisk disk = new MemoryDisk();
      Path file = disk.root().resolve("file");
      AtomicFileWriter.write(file, "old");
      disk.crashAfter(seed % 5);
      assertThatThrownBy(() -> AtomicFileWriter.write(file, "new"))
          .isInstanceOf(MemoryDisk.ProcessKilled.class);
      disk.losePower(new SplittableRandom(seed));
      outcomes.add(Files.readString(file));
    }
    assertThat(outcomes).containsExactlyInAnyOrder("old", "new");
  }

  @Test
  void everyKindOfDamageChangesTheDisk() throws IOException {
    Set<DiskDamage.Kind> kinds = EnumSet.noneOf(DiskDamage.Kind.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      MemoryDisk disk = new MemoryDisk();
      Path file = Files.createDirectories(disk.root().resolve("a/b")).resolve("file");
      Files.writeString(file, "old");
      MemoryDisk backup = disk.copy();
      Files.writeString(file, "new");
      MemoryDisk before = disk.copy();
      kinds.add(DiskDamage.inflict(disk, List.of(backup), new SplittableRandom(seed)).kind());
      assertThat(disk.isSameIn(before, disk.root())).isFalse();
    }
    assertThat(kinds).containsExactly(DiskDamage.Kind.values());
  }
}
