package io.milena.cli.launch;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * A local process that accompanies a cluster: a Connect worker or the SQL server.
 *
 * @param name the kind of process, for messages
 * @param pidFile the file that contains the process ID, and that the process locks while it runs
 * @param readyFile the file that the process writes once it is ready
 * @param log the log of the process, for messages
 */
public record BackgroundProcess(String name, Path pidFile, Path readyFile, Path log) {

  private static final Duration POLL_PAUSE = Duration.ofMillis(50);
  private static final Duration READY_WAIT = Duration.ofMinutes(5);

  /** Returns the process ID if the process is running. */
  public OptionalLong running() throws IOException {
    try (FileChannel file = FileChannel.open(pidFile)) {
      String pid = Files.readString(pidFile).strip();
      return !pid.isEmpty() && file.tryLock(0, Long.MAX_VALUE, true) == null
          ? OptionalLong.of(Long.parseLong(pid))
          : OptionalLong.empty();
    } catch (NoSuchFileException _) {
      return OptionalLong.empty();
    }
  }

  /**
   * Starts the process, waits until it is ready, and returns its ID. The caller must have deleted
   * the ready file of the previous process.
   *
   * @throws CliException with the output of the process, if it exits
   */
  public long start(List<String> command, Path outputFile)
      throws IOException, InterruptedException {
    // Detach the process so that it does not receive the terminal's signals.
    List<String> detached =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "exec \"$(command -v setsid || echo nohup)\" \"$@\" < /dev/null",
                "sh"));
    detached.addAll(command);
    Process process =
        new ProcessBuilder(detached)
            .redirectErrorStream(true)
            .redirectOutput(outputFile.toFile())
            .start();
    long deadlineNanos = System.nanoTime() + READY_WAIT.toNanos();
    while (readyFile.toFile().length() == 0) {
      if (process.waitFor(POLL_PAUSE)) {
        String last = Files.readString(outputFile).strip().replace("milena: ", "");
        throw new CliException(
            process.exitValue() == ExitCode.USAGE ? ExitCode.USAGE : ExitCode.FAILURE,
            last.isEmpty() ? "the %s has exited: see %s".formatted(name, log) : last);
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new CliException(
            ExitCode.UNREACHABLE,
            "the %s is not ready yet, and still trying (pid %d): see %s"
                .formatted(name, process.pid(), log));
      }
    }
    return process.pid();
  }

  /**
   * Stops the process and waits until it has exited.
   *
   * @param wait the time after which the process is killed
   * @return whether the process had to be killed
   * @throws CliException if the process is not running or belongs to another user
   */
  public boolean stop(Duration wait) throws IOException, InterruptedException {
    long pid =
        running()
            .orElseThrow(() ->
                new CliException(
                    ExitCode.NOT_FOUND,
                    "no %s is running on %s: nothing to stop"
                        .formatted(name, pidFile.getParent())));
    ProcessHandle process =
        ProcessHandle.of(pid)
            .filter(ProcessHandle::destroy)
            .orElseThrow(() ->
                new CliException(
                    ExitCode.FAILURE,
                    "cannot stop process %d: stop it as the user who started it".formatted(pid)));
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    boolean isKilled = false;
    while (running().equals(OptionalLong.of(pid))) {
      if (!isKilled && System.nanoTime() - deadlineNanos > 0) {
        isKilled = process.destroyForcibly();
      }
      Thread.sleep(POLL_PAUSE);
    }
    return isKilled;
  }
}
