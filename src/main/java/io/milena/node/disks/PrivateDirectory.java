package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Manages directories that only their owner can access, regardless of the permissions of the files
 * in them.
 */
final class PrivateDirectory {

  private static final String PERMISSIONS = "rwx------";

  private PrivateDirectory() {}

  /** Creates a private directory and any missing parents. */
  static void create(Path directory) throws IOException {
    Files.createDirectories(directory, AtomicFileWriter.permissions(directory, PERMISSIONS));
  }

  /** Restricts an existing directory to its owner. */
  static void restrictToOwner(Path directory) throws IOException {
    var view = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
    Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(PERMISSIONS);
    if (view != null && !wanted.containsAll(view.readAttributes().permissions())) {
      view.setPermissions(wanted);
    }
  }
}
