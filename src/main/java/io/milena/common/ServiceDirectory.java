package io.milena.common;

import java.nio.file.Path;

/**
 * The files that a Connect worker or a SQL server shares with the commands that run on its machine.
 */
public interface ServiceDirectory {

  /** Returns the directory, which only its owner can enter. */
  Path path();

  /** Returns the word with which the names of the service's files begin, such as "worker". */
  String kind();

  /** Returns the file with the settings and credentials that the start command assembled. */
  default Path settings() {
    return path().resolve("started.properties");
  }

  /** Returns the file with the process ID. It is locked while the service runs. */
  default Path pid() {
    return path().resolve(kind() + ".pid");
  }

  /** Returns the file that the service writes once it is ready. */
  default Path ready() {
    return path().resolve(kind() + ".ready");
  }

  /** Returns the file with the standard output and error of a service in the background. */
  default Path output() {
    return path().resolve(kind() + ".out");
  }

  /** Returns the service's log file. */
  default Path log() {
    return path().resolve("logs").resolve(kind() + ".log");
  }
}
