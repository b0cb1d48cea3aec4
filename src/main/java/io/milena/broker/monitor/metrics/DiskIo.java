package io.milena.broker.monitor.metrics;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;

/**
 * The bytes that this process has caused to be read from and written to storage since it started.
 */
public record DiskIo(long readBytes, long writtenBytes) {

  /** Reads the kernel's counters, or returns empty on a system that does not provide them. */
  static Optional<DiskIo> ofProcess() {
    Properties counters = new Properties();
    try (Reader lines = Files.newBufferedReader(Path.of("/proc/self/io"))) {
      counters.load(lines);
      return Optional.of(
          new DiskIo(
              Long.parseLong(counters.getProperty("read_bytes")),
              Long.parseLong(counters.getProperty("write_bytes"))));
    } catch (IOException | NumberFormatException unavailable) {
      return Optional.empty();
    }
  }
}
