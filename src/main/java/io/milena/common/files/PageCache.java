package io.milena.common.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides what the page cache of Linux is worth after a restart. The writes of a killed process
 * remain in it and still reach the disk, unless the machine has rebooted, the file system was
 * mounted again, or a sync has failed.
 */
public final class PageCache {

  /** A random ID that the kernel generates at each boot. All containers on a host share it. */
  private static final String BOOT_ID = "/proc/sys/kernel/random/boot_id";

  private static final int BUFFER_BYTES = 256 << 10;

  private PageCache() {}

  /**
   * Returns an ID of 36 characters that changes whenever a directory's file system may have lost
   * its unflushed writes.
   *
   * <p>The ID of a mount does not serve: the kernel reuses it, and every container or sandboxed
   * service has its own. However, ext4 and XFS create a directory in sysfs each time that they read
   * their superblock, and its inode number is not reused.
   *
   * @return empty on other platforms and file systems, where any crash may have lost writes
   */
  public static Optional<String> id(Path directory) {
    try {
      Mount mount = Mount.of(directory).orElse(null);
      if (mount == null) {
        return Optional.empty();
      }
      Path uevent = directory.resolve("/sys/dev/block/" + mount.device() + "/uevent");
      String device = PropertiesFile.read(uevent).get("DEVNAME");
      Path superblock = directory.resolve("/sys/fs/" + mount.type() + "/" + device);
      String id =
          Files.readString(directory.resolve(BOOT_ID)) + Files.getAttribute(superblock, "unix:ino");
      return Optional.of(UUID.nameUUIDFromBytes(id.getBytes(UTF_8)).toString());
    } catch (IOException unknown) {
      return Optional.empty();
    }
  }

  /**
   * Writes the bytes of a file again, from a position to its end, so that the next sync covers
   * them. After a failed sync, Linux keeps the pages readable but marks them as clean, and later
   * syncs succeed without writing them. Nothing else may write to the file meanwhile.
   *
   * <p>A lack of space is ignored. Only a copy-on-write file system needs space for this, and none
   * of those keeps such pages.
   */
  public static void markDirty(Path file, long position) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer buffer =
          ByteBuffer.allocate(Math.clamp(channel.size() - position, 1, BUFFER_BYTES));
      for (long at = position; channel.read(buffer.clear(), at) > 0; ) {
        for (buffer.flip(); buffer.hasRemaining(); ) {
          at += channel.write(buffer, at);
        }
      }
    } catch (IOException e) {
      if (ResourceShortage.of(e) != ResourceShortage.SPACE) {
        throw e;
      }
    }
  }
}
