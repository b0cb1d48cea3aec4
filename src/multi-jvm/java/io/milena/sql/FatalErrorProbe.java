package io.milena.sql;

import org.apache.flink.util.FatalExitExceptionHandler;

/** Reports a fatal error to Flink on the server's class path. It exits with 0 if it survives. */
final class FatalErrorProbe {
  private FatalErrorProbe() {}

  public static void main(String[] arguments) {
    System.setProperty("milena.sql.log", arguments[0]);
    System.setProperty("logback.configurationFile", "logback-sql.xml");
    Thread.ofPlatform()
        .uncaughtExceptionHandler(FatalExitExceptionHandler.INSTANCE)
        .start(() -> {
          throw new IllegalStateException("a simulated error");
        });
  }
}
