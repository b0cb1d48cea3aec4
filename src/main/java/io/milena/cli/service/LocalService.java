package io.milena.cli.service;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.common.ServiceDirectory;
import io.milena.common.files.PidFile;
import io.milena.common.files.PropertiesFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A Connect worker or a SQL server on this machine.
 *
 * @param name the kind of process, for messages
 * @param command the subcommand of {@code bin/milena} that manages it, for messages
 */
public record LocalService(String name, String command, ServiceDirectory directory) {

  /** How a service runs. */
  public enum Mode {
    /** In place of {@code bin/milena}, once the command has exited. */
    FOREGROUND,
    /** In the background. */
    DAEMON,
    /** In the background, with a {@link Supervisor} that restarts it after a crash. */
    SUPERVISED
  }

  /** The file that serializes concurrent start commands. It is the first file in the directory. */
  public static final String START_LOCK = "start.lock";

  private static final Duration POLL_PAUSE = Duration.ofMillis(25);
  private static final Duration READY_WAIT = Duration.ofMinutes(5);

  /** Returns the process ID of the service, if it is running. */
  public OptionalLong pid() throws IOException {
    return new PidFile(directory.pid()).owner();
  }

  /** Returns the process ID of the service's supervisor, if it has one. */
  public OptionalLong supervisorPid() throws IOException {
    return Supervisor.pidFile(directory.path()).owner();
  }

  /** Returns whether the service is running or is about to be restarted. */
  public boolean isActive() throws IOException {
    return pid().isPresent() || supervisorPid().isPresent();
  }

  /** Returns whether the service is running and has completed its startup. */
  public boolean isReady() throws IOException {
    return pid().isPresent() && directory.ready().toFile().length() > 0;
  }

  /** Returns the file with the standard output and error of a service in the background. */
  public Path output() {
    return directory.output();
  }

  /** Returns the failure of a start command for a service that is active. */
  public CliException alreadyRunning() throws IOException {
    OptionalLong pid = pid();
    return new CliException(
        ExitCode.CONFLICT,
        "a %s is already running on %s (%s): stop it with 'bin/milena %s stop', or give the new one its own --data and --listen"
            .formatted(
                name,
                directory.path(),
                pid.isPresent() ? "pid " + pid.getAsLong() : "restarting",
                command));
  }

  /** Returns the failure of a command that needs a service, if none is active. */
  public CliException notRunning(String remedy) {
    return new CliException(
        ExitCode.NOT_FOUND, "no %s is running on %s: %s".formatted(name, directory.path(), remedy));
  }

  /** Creates the directory if it is missing. */
  public void createDirectory() throws IOException {
    DataDirectory.checkOwnership(directory.path());
    Files.createDirectories(
        directory.path(),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  /**
   * Writes the settings and starts the service. In the background, it is ready when this method
   * returns. If it exits instead, the previous settings are restored.
   *
   * @return false if the service is already active, in which case nothing is changed
   * @throws CliException with the output of the service, if it exits
   */
  public boolean start(Mode mode, Map<String, String> settings, List<String> commandLine)
      throws IOException, InterruptedException {
    createDirectory();
    try (FileChannel lock = FileChannel.open(directory.path().resolve(START_LOCK), CREATE, WRITE);
        var _ = lock.lock()) {
      if (isActive()) {
        return false;
      }
      Map<String, String> previous =
          Files.exists(directory.settings()) ? PropertiesFile.read(directory.settings()) : Map.of();
      replaceSettings(settings);
      Files.deleteIfExists(directory.ready());
      if (mode == Mode.FOREGROUND) {
        ProcessReplacement.execute(commandLine);
        return true;
      }
      Process process =
          detach(
              mode == Mode.SUPERVISED ? Supervisor.prepare(directory, commandLine) : commandLine);
      if (!awaitReady(process::isAlive)) {
        replaceSettings(previous);
        throw exited(process.exitValue());
      }
      return true;
    }
  }

  private void replaceSettings(Map<String, String> settings) throws IOException {
    if (settings.isEmpty()) {
      Files.deleteIfExists(directory.settings());
    } else {
      PropertiesFile.writeSecret(
          directory.settings(),
          settings,
          "Overwritten by every 'bin/milena %s start'".formatted(command));
    }
  }

  /** Starts a process that does not receive the terminal's signals. */
  private Process detach(List<String> commandLine) throws IOException {
    List<String> detached =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "exec \"$(command -v setsid || echo nohup)\" \"$@\" < /dev/null",
                "sh"));
    detached.addAll(commandLine);
    Files.write(output(), new byte[0]);
    // Without appending, the process would continue at its old position in a truncated file.
    return new ProcessBuilder(detached)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(output().toFile()))
        .start();
  }

  private CliException exited(int exitCode) throws IOException {
    String last = Files.readString(output()).strip().replace("milena: ", "");
    return new CliException(
        exitCode == ExitCode.USAGE ? ExitCode.USAGE : ExitCode.FAILURE,
        last.isEmpty() ? "the %s has exited: see %s".formatted(name, directory.log()) : last);
  }

  /**
   * Waits for a service that another command or its supervisor is starting.
   *
   * @return false if the service is not active
   * @throws CliException if it is not ready after five minutes
   */
  public boolean awaitReady() throws IOException, InterruptedException {
    return awaitReady(this::isActive);
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private boolean awaitReady(Condition isStarting) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + READY_WAIT.toNanos();
    while (!isReady()) {
      if (!isStarting.holds()) {
        return false;
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw notReady();
      }
      Thread.sleep(POLL_PAUSE);
    }
    return true;
  }

  /** Returns the failure of a command that needs a service, if that is still starting. */
  public CliException notReady() {
    return new CliException(
        ExitCode.UNREACHABLE, "the %s is still starting: see %s".formatted(name, directory.log()));
  }

  /**
   * Stops the service and its supervisor, and waits until they have exited.
   *
   * @param wait the time after which they are killed
   * @return whether a process had to be killed
   * @throws CliException if the service is not active or belongs to another user
   */
  public boolean stop(Duration wait) throws IOException, InterruptedException {
    if (!isActive()) {
      throw notRunning("nothing to stop");
    }
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    boolean isSupervisorKilled = stop(Supervisor.pidFile(directory.path()), deadlineNanos);
    return stop(new PidFile(directory.pid()), deadlineNanos) || isSupervisorKilled;
  }

  private static boolean stop(PidFile file, long deadlineNanos)
      throws IOException, InterruptedException {
    OptionalLong pid = file.owner();
    if (pid.isEmpty()) {
      return false;
    }
    Optional<ProcessHandle> process =
        ProcessHandle.of(pid.getAsLong()).filter(ProcessHandle::destroy);
    boolean isKilled = false;
    while (file.owner().equals(pid)) {
      if (process.isEmpty()) {
        throw new CliException(
            ExitCode.FAILURE,
            "cannot stop process %d: stop it as the user who started it"
                .formatted(pid.getAsLong()));
      }
      if (!isKilled && System.nanoTime() - deadlineNanos > 0) {
        isKilled = process.get().destroyForcibly();
      }
      Thread.sleep(POLL_PAUSE);
    }
    return isKilled;
  }
}
