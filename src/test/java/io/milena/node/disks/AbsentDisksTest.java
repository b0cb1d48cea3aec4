package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.node.settings.StartupException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AbsentDisksTest {

  private final MemoryDisk machine = new MemoryDisk();
  private final Path root = machine.root().resolve("/data");
  private final Path logs = machine.root().resolve("/disks/two/logs");

  /** Mounts a disk, given the directory within it and the mount point. */
  private void mount(String rootAndMountPoint) {
    machine.setMountTable(
        "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 8:2 %s rw - xfs /dev/sdb rw"
            .formatted(rootAndMountPoint));
  }

  @ParameterizedTest
  @CsvSource({
    "/ /disks/two, / /elsewhere, true",
    "/ /disks/two/logs, / /elsewhere, true",
    "/ /disks/two/logs, /disks/two/logs /disks/two/logs, true",
    "/ /disks/two, / /disks/two, false",
    "/ /disks/two/logs, / /disks/two/logs, false",
    "/ /elsewhere, / /elsewhere, false",
    "/ /elsewhere, / /disks/two, false",
    "/ /disks/two, / /disks/two/logs, false"
  })
  void anEmptyDirectoryIsANewDiskUnlessItsMountIsGone(String before, String after, boolean isAbsent)
      throws IOException {
    mount(before);
    try (DataDirectory data = DataDirectory.open(root, List.of(logs))) {
      data.assignTo(new Owner("cluster", 1, Uuid.ONE_UUID));
      var _ = data.logDirectories();
      data.rememberLogDirectories(false);
    }
    mount(after);
    assertThat(AbsentDisks.find(root, List.of(logs))).as("while it has its files").isEmpty();

    LogFiles.deleteRecursively(logs);
    assertThat(AbsentDisks.find(root, List.of(logs))).hasSize(isAbsent ? 1 : 0);
  }

  @Test
  void newDirectoriesAreNotCreatedBeneathAFileSystemThatIsListedButNotMounted() throws IOException {
    Files.writeString(
        Files.createDirectory(machine.root().resolve("etc")).resolve("fstab"),
        "/dev/sdb /disks/two xfs nofail 0 2");
    assertThat(AbsentDisks.find(root, List.of(logs))).containsExactly(logs);
    assertThatThrownBy(() -> AbsentDisks.await(logs, List.of(), Clock.system()))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("/disks/two/logs is on a file system that /etc/fstab lists");

    mount("/ /disks/two");
    assertThat(AbsentDisks.find(root, List.of(logs))).isEmpty();
  }
}
