package io.milena.cli.service;

import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.common.ServiceDirectory;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.OutputCap;
import io.milena.common.files.PidFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A small process that runs a service and restarts it after a crash, like {@code
 * Restart=on-failure} in systemd. It forwards SIGTERM to the service, and exits when the service
 * has stopped. If the first start fails, it exits with the service's exit code.
 *
 * <p>Only Milena's own classes are on its class path.
 */
public final class Supervisor {

  private static final Backoff BACKOFF = new Backoff(1_000, 60_000);

  /** A normal exit, invalid settings, SIGINT and SIGTERM. */
  private static final Set<Integer> FINAL_EXIT_CODES =
      Set.of(ExitCode.OK, ExitCode.USAGE, 130, 143);

  private final PidFile pidFile;
  private final Path readyFile;
  private final List<String> commandLine;
  private @Nullable Process service;
  private boolean isStopping;

  private Supervisor(PidFile pidFile, Path readyFile, List<String> commandLine) {
    this.pidFile = pidFile;
    this.readyFile = readyFile;
    this.commandLine = commandLine;
  }

  static PidFile pidFile(Path directory) {
    return new PidFile(directory.resolve("supervisor.pid"));
  }

  /** The command line is in a file, so that a search for the service finds only one process. */
  private static Path commandFile(Path directory) {
    return directory.resolve("supervisor.command");
  }

  /** Stores the command line of a service, and returns that of its supervisor. */
  static List<String> prepare(ServiceDirectory directory, List<String> commandLine)
      throws IOException {
    AtomicFileWriter.writeSecret(commandFile(directory.path()), String.join("\0", commandLine));
    return List.of(
        Installation.java().toString(),
        "-Xint",
        "-Xmx16m",
        "-XX:+UseSerialGC",
        "-XX:+UseCompactObjectHeaders",
        "-XX:-UsePerfData",
        "-XX:-UseBASE64Intrinsics", // See config/jvm.options.
        "-cp",
        Installation.classes().toString(),
        Supervisor.class.getName(),
        directory.path().toString(),
        directory.ready().toString(),
        directory.output().toString());
  }

  /** The arguments are the directory of the service, its ready file and its output file. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Path.of(arguments[0]);
    if (!pidFile(directory).acquire()) {
      System.err.println("milena: another supervisor is already running in " + directory);
      System.exit(ExitCode.CONFLICT);
    }
    OutputCap.keep(Path.of(arguments[2]), Clock.system());
    List<String> commandLine = List.of(Files.readString(commandFile(directory)).split("\0", -1));
    Supervisor supervisor = new Supervisor(pidFile(directory), Path.of(arguments[1]), commandLine);
    Runtime.getRuntime().addShutdownHook(new Thread(supervisor::stop, "supervisor-shutdown"));
    System.exit(supervisor.run());
  }

  private int run() throws IOException, InterruptedException {
    boolean hasBeenReady = false;
    Duration delay = Duration.ZERO;
    for (Process process; (process = startService()) != null; ) {
      long startNanos = System.nanoTime();
      int exitCode = process.waitFor();
      hasBeenReady |= Files.deleteIfExists(readyFile);
      // A missing PID file means that the directory was deleted.
      if (!hasBeenReady || FINAL_EXIT_CODES.contains(exitCode) || !Files.exists(pidFile.path())) {
        return exitCode;
      }
      delay = nextDelay(delay, Duration.ofNanos(System.nanoTime() - startNanos));
      System.err.printf(
          "%s Process %d has exited with code %d. Restarting it in %d s.%n",
          Instant.now().truncatedTo(ChronoUnit.SECONDS),
          process.pid(),
          exitCode,
          delay.toSeconds());
      Thread.sleep(delay);
    }
    return ExitCode.OK;
  }

  /** Doubles the delay for a service that keeps failing soon after its start. */
  static Duration nextDelay(Duration previous, Duration uptime) {
    return Duration.ofMillis(
        BACKOFF.nextMs(uptime.toMillis() > BACKOFF.maxMs() ? 0 : previous.toMillis()));
  }

  /** Returns null if the supervisor is stopping. */
  private synchronized @Nullable Process startService() throws IOException {
    service = isStopping ? null : new ProcessBuilder(commandLine).inheritIO().start();
    return service;
  }

  private synchronized void stop() {
    isStopping = true;
    if (service != null) {
      service.destroy();
      var _ = service.onExit().join();
    }
  }
}
