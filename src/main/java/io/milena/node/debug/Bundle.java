package io.milena.node.debug;

import io.milena.common.BuildInfo;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * A ZIP file of diagnostic texts. Every text is redacted when it is added, and a part that cannot
 * be collected is listed in {@code README.txt} instead of failing the bundle.
 */
final class Bundle implements AutoCloseable {

  private final Redactor redactor;
  private final ZipOutputStream zip;
  private final List<String> missing = new ArrayList<>();

  /**
   * Creates a file that only its owner can read.
   *
   * @param redactor must already know all secrets
   * @throws java.nio.file.FileAlreadyExistsException if the file exists
   */
  Bundle(Path file, Redactor redactor) throws IOException {
    this.redactor = redactor;
    Files.createFile(
        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    this.zip = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(file)));
  }

  /** Adds the text that a task returns, or records why the task failed. */
  void add(String name, Callable<String> task) throws IOException {
    String text;
    try {
      text = task.call();
    } catch (Exception failure) {
      if (failure instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      skip(name, Objects.requireNonNullElseGet(failure.getMessage(), failure::toString));
      return;
    }
    zip.putNextEntry(new ZipEntry(name));
    zip.write(redactor.redact(text).getBytes(StandardCharsets.UTF_8));
    zip.closeEntry();
  }

  /** Records why a part is not in the bundle. */
  void skip(String name, String reason) {
    missing.add(redactor.redact(name + ": " + reason));
  }

  /** Returns the parts that are not in the bundle, each with the reason. */
  List<String> missing() {
    return List.copyOf(missing);
  }

  @Override
  public void close() throws IOException {
    try (zip) {
      add("README.txt", this::summary);
    }
  }

  private String summary() {
    return """
    Debug bundle of %s, collected at %s
    %s %s (%s), %d processors, Java %s

    Not collected:
    %s
    """
        .formatted(
            BuildInfo.current().describe(),
            Instant.now(),
            System.getProperty("os.name"),
            System.getProperty("os.version"),
            System.getProperty("os.arch"),
            Runtime.getRuntime().availableProcessors(),
            Runtime.version(),
            missing.isEmpty() ? "nothing" : String.join("\n", missing));
  }
}
