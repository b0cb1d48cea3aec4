package io.milena.node.disks;

import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Directories into which their owner alone gets, whatever the permissions of what is in them. */
final class PrivateDirectory {

  private static final String PERMISSIONS = "rwx------";

  private PrivateDirectory() {}

  /** Makes one, and those above it, where there is none. */
  static void create(Path directory) throws IOException {
    Files.createDirectories(directory, AtomicFileWriter.permissions(directory, PERMISSIONS));
  }

  /** Makes one of a directory that others may get into. */
  static void close(Path directory) throws IOException {
    var view = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
    Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(PERMISSIONS);
    if (view != null && !wanted.containsAll(view.readAttributes().permissions())) {
      view.setPermissions(wanted);
    }
  }
}
