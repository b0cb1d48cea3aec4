package io.milena;

import io.milena.clients.ForeignClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures the resources of a node's process on Linux. */
public record ProcessUsage(long pid) {

  /** Returns a number from {@code /proc/PID/status}, such as {@code VmRSS} in KiB. */
  public long status(String field) throws IOException {
    return numberAfter(field + ":", Files.readString(proc("status")));
  }

  /** Returns the number of open file descriptors. */
  public long descriptors() throws IOException {
    try (Stream<Path> files = Files.list(proc("fd"))) {
      return files.count();
    }
  }

  /** Returns the number of memory mappings, which {@code vm.max_map_count} limits. */
  public long mappings() throws IOException {
    return Files.readAllLines(proc("maps")).size();
  }

  /** Runs a full collection, saves the class histogram, and returns the live heap in KiB. */
  public long liveHeapKib(Path histogramFile) throws Exception {
    String histogram = jcmd("GC.class_histogram");
    Files.writeString(histogramFile, histogram);
    return numberAfter("Total +\\d+ ", histogram) / 1024;
  }

  /** Runs a diagnostic command in the JVM, and returns its output. */
  public String jcmd(String command) throws Exception {
    return ForeignClient.run(
        System.getProperty("java.home") + "/bin/jcmd", Long.toString(pid), command);
  }

  /** Returns the number that follows the first match of a regular expression at a line's start. */
  public static long numberAfter(String label, String text) {
    return Long.parseLong(
        Pattern.compile("(?m)^" + label + "\\s*(\\d+)")
            .matcher(text)
            .results()
            .findFirst()
            .orElseThrow(() -> new AssertionError("no line matches " + label + " in " + text))
            .group(1));
  }

  private Path proc(String name) {
    return Path.of("/proc", Long.toString(pid), name);
  }
}
