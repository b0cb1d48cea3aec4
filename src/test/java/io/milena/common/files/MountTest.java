package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.files.memory.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MountTest {

  private static final String TABLE =
      """
      23 28 0:22 / /proc rw,relatime shared:12 - proc proc rw
      28 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
      40 28 8:16 / /disks/one rw shared:2 master:3 - xfs /dev/sdb rw
      41 28 254:0 /disks/two /disks/two rw - ext4 /dev/vda rw
      42 28 8:32 /logs /my\\040disk rw - ext4 /dev/sdc rw
      43 28 8:48 / /hidden rw - ext4 /dev/sdd rw
      44 43 8:64 / /hidden rw - xfs /dev/sde rw
      """;

  @ParameterizedTest
  @CsvSource({
    "/var/lib/milena, ext4, 254:0, /var/lib/milena",
    "/disks/one, xfs, 8:16, /",
    "/disks/one/milena, xfs, 8:16, /milena",
    "/disks/one-more, ext4, 254:0, /disks/one-more",
    "/disks/two, ext4, 254:0, /disks/two",
    "/my disk/a, ext4, 8:32, /logs/a",
    "/hidden, xfs, 8:64, /"
  })
  void findsTheInnermostVisibleMount(String path, String type, String device, String location)
      throws IOException {
    assertThat(Mount.of(machine().resolve(path))).contains(new Mount(type, device, location));
  }

  @ParameterizedTest
  @CsvSource({
    "/var/lib/milena, false",
    "/disks/one/milena, false",
    "/late disk, true",
    "/late disk/milena, true",
    "/late disks, false",
    "/manual/milena, false",
    "/former, false"
  })
  void aDirectoryIsPendingIfItsListedFileSystemIsNotMounted(String path, boolean isPending)
      throws IOException {
    Path root = machine();
    Files.writeString(
        Files.createDirectory(root.resolve("etc")).resolve("fstab"),
        """
        /dev/vda / ext4 defaults 0 1
        /dev/sdb\t/disks/one/   xfs defaults 0 2

          UUID=1 /late\\040disk ext4 nofail,_netdev
        UUID=2 /manual ext4 noauto 0 0
        #UUID=3 /former ext4 defaults 0 0
        UUID=4 none swap sw 0 0
        """);
    assertThat(Mount.isPending(root.resolve(path))).isEqualTo(isPending);
  }

  private static Path machine() {
    MemoryDisk disk = new MemoryDisk();
    disk.setMountTable(TABLE);
    return disk.root();
  }
}
