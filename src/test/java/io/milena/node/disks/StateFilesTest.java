package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.command.MetadataCommand.RegistrationHistory;
import io.milena.replication.actor.LogDirectories;
import io.milena.storage.LogDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Corrupts the files {@code node} and {@code meta.properties} between the starts of a node. */
class StateFilesTest {

  private static final Owner OWNER = new Owner("cluster", 1, new Uuid(1, 1));
  private static final String HOME_META = "partitions/meta.properties";
  private static final String DISK = "disk =2";

  @TempDir Path root;
  private long nodeEpoch;

  private record Start(boolean isOldCopy, List<Path> lost) {}

  @BeforeEach
  void startOnce() throws IOException {
    try (DataDirectory data = open()) {
      assertThat(data.loadOwner()).isEmpty();
      data.assignTo(OWNER);
    }
    Files.createFile(root.resolve(RaftStorage.MARKER_FILE));
    assertThat(DataDirectory.hasServed(root)).isFalse();
    start(false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"node", HOME_META, DISK + "/meta.properties"})
  void missingCorruptOrOldFileMakesTheNodeAnOldCopyOnce(String name) throws IOException {
    Path file = root.resolve(name);
    String old = Files.readString(file);
    for (String text : List.of(old, "", old.replace("node.id=1", "node.id=3"), old.strip())) {
      assertThat(start(false)).isEqualTo(new Start(false, List.of()));
      Files.writeString(file, text);
      assertThat(DataDirectory.hasServed(root)).isTrue();
      assertThat(start(false).isOldCopy()).isTrue();
    }
    Files.delete(file);
    assertThat(start(false).isOldCopy()).isTrue();
  }

  @Test
  void lostDirectoryIsRememberedEvenWithoutTheNodeFile() throws IOException {
    Path disk = root.resolve(DISK);
    Utils.delete(disk.toFile());
    assertThat(start(true).lost()).containsExactly(disk);
    assertThat(start(true).lost()).containsExactly(disk);

    Files.delete(root.resolve("node"));

    assertThat(start(false).lost()).contains(disk);
    assertThat(start(false).lost()).isEmpty();
  }

  @Test
  void nodeThatHasLostBothCopiesOfItsOwnerIsNotNew() throws IOException {
    Files.delete(root.resolve("node"));
    Files.delete(root.resolve(HOME_META));

    assertThatThrownBy(() -> start(false)).hasMessageContaining("restore one of them");
  }

  @ParameterizedTest
  @ValueSource(strings = {HOME_META, DISK + "/meta.properties"})
  void directoryOfAnotherNodeIsRejected(String name, @TempDir Path other) throws IOException {
    try (DataDirectory data = DataDirectory.open(other, List.of())) {
      data.assignTo(new Owner("cluster", 2, new Uuid(2, 2)));
    }
    Files.copy(other.resolve(HOME_META), root.resolve(name), StandardCopyOption.REPLACE_EXISTING);

    assertThatThrownBy(() -> start(false)).hasMessageContaining("belongs to node 2");
  }

  @Test
  void newIdsApplyToAllLogDirectories() {
    try (DataDirectory data = open()) {
      data.assignTo(new Owner("copy", 2, OWNER.directoryId()));

      LogDirectories directories = data.logDirectories();
      assertThat(directories.usable()).hasSize(2);
      assertThat(directories.hasLostDirectory()).isFalse();
    }
  }

  private DataDirectory open() {
    return DataDirectory.open(root, List.of(root.resolve("partitions"), root.resolve(DISK)));
  }

  private Start start(boolean hasLostLogs) {
    try (DataDirectory data = open()) {
      assertThat(data.loadOwner()).contains(OWNER);
      LogDirectories directories = data.logDirectories();
      RegistrationHistory history = data.beginRegistration(Uuid.randomUuid(), directories);
      boolean isOldCopy =
          history != null
              && Math.min(history.nodeEpoch(), history.ofLogs().nodeEpoch()) < nodeEpoch;
      data.completeRegistration(++nodeEpoch, directories);
      directories.usable().forEach(LogDirectory::markInUse);
      data.rememberLogDirectories(hasLostLogs);
      return new Start(isOldCopy, directories.lost());
    }
  }
}
