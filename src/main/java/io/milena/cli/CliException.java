package io.milena.cli;

/**
 * A command failure with an exit code and a self-contained message that names the problem and the
 * remedy.
 */
public final class CliException extends RuntimeException {

  private final int exitCode;

  public CliException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public CliException(int exitCode, String message, Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  /** Creates an exception for a usage error that the argument parser cannot detect. */
  public static CliException usage(String message) {
    return new CliException(ExitCode.USAGE, message);
  }

  /** Returns one of the {@link ExitCode} constants. */
  public int exitCode() {
    return exitCode;
  }
}
