package io.milena.sql.cli;

import java.io.IOException;
import java.nio.file.Path;

/** Provides the SQL server's libraries to tests whose servers cannot download them. */
public final class SqlLibraries {

  private SqlLibraries() {}

  /** Returns the directory of the libraries, after downloading them if it does not exist. */
  public static Path install() throws IOException, InterruptedException {
    return ServerJava.install(_ -> {});
  }
}
