package io.milena.network;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Collects the warnings that listeners log about their peers after this object is created. */
final class LoggedWarnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.milena.network");

  private final List<String> messages = new CopyOnWriteArrayList<>();

  LoggedWarnings() {
    start();
    LOGGER.addAppender(this);
  }

  List<String> messages() {
    return messages;
  }

  @Override
  protected void append(ILoggingEvent event) {
    messages.add(event.getFormattedMessage());
  }

  @Override
  public void close() {
    LOGGER.detachAppender(this);
  }
}
