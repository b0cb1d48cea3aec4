package io.milena.sql.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

/**
 * Stops the process when Flink logs a fatal error, so that the supervisor restarts it. Flink's own
 * attempt fails since Java 24, because it first resets the security manager. The log is the only
 * hook of its handler, and {@code logback-sql.xml} attaches this appender to it.
 */
public final class FatalErrorAppender extends AppenderBase<ILoggingEvent> {
  @Override
  protected void append(ILoggingEvent event) {
    ServerMain.halt();
  }
}
