package io.milena.common.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Opens files whose reads and writes bypass the page cache. */
public final class DirectIo {

  private static final @Nullable OpenOption DIRECT = directOption();

  private DirectIo() {}

  /** The option is in the module jdk.unsupported, whose use causes a compiler warning. */
  private static @Nullable OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException missing) {
      return null;
    }
  }

  /**
   * Opens an existing file. Returns null if that fails, as on a file system without direct I/O.
   *
   * @param alignmentBytes a power of two that divides all positions, sizes and buffer addresses
   */
  public static @Nullable FileChannel open(Path file, OpenOption mode, int alignmentBytes) {
    try {
      return DIRECT == null || alignmentBytes % Files.getFileStore(file).getBlockSize() != 0
          ? null
          : FileChannel.open(file, mode, DIRECT);
    } catch (IOException | UnsupportedOperationException unsupported) {
      return null;
    }
  }
}
