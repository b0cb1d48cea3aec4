package io.milena.cli;

/** The exit codes of the CLI, as listed by {@code milena --help}. */
public final class ExitCode {

  /** The command succeeded. */
  public static final int OK = 0;

  /** The operation was rejected or failed, in the cluster or locally. */
  public static final int FAILURE = 1;

  /** The command line or a configuration value is invalid. Nothing was changed. */
  public static final int USAGE = 2;

  /** The resource does not exist, or the node is not running. */
  public static final int NOT_FOUND = 3;

  /** The cluster is unreachable, or the request timed out. */
  public static final int UNREACHABLE = 4;

  /** The resource already exists or is in use. */
  public static final int CONFLICT = 5;

  /** A dry run of {@code apply} has found differences. */
  public static final int DIFFERENT = 6;

  private ExitCode() {}
}
