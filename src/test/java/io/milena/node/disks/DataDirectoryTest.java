package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {

  @TempDir Path directory;

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void restrictsNewDirectoriesToOwnerAndExistingOnesOnRequest() throws Exception {
    Path root = directory.resolve("data");
    Path disk = directory.resolve("disk");
    Path mounted = Files.createDirectory(directory.resolve("mounted"));
    Files.setPosixFilePermissions(mounted, PosixFilePermissions.fromString("rwxr-xr-x"));

    try (DataDirectory data = DataDirectory.open(root, List.of(disk, mounted))) {
      assertThat(permissions(root)).isEqualTo("rwx------");
      assertThat(permissions(disk)).isEqualTo("rwx------");
      assertThat(permissions(mounted)).isEqualTo("rwxr-xr-x");

      data.restrictToOwner();
      assertThat(permissions(mounted)).isEqualTo("rwx------");
    }
  }
}
