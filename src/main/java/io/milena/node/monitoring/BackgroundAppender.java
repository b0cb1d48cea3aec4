package io.milena.node.monitoring;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;

/**
 * Writes log events on a separate thread once it is started, and on the calling thread before that.
 * The output is often a file on the same disk as the partitions, and a blocked write must not stall
 * a network loop. No event is discarded: if the queue is full, the caller waits.
 */
final class BackgroundAppender extends AsyncAppender {

  static final String NAME = "milena-log";

  private static final int QUEUED_EVENTS_MAX = 8192;

  /** How long {@link #stop} waits for the queued events to be written. */
  private static final int STOP_WAIT_MS = 5_000;

  private final Appender<ILoggingEvent> output;

  BackgroundAppender(Appender<ILoggingEvent> output) {
    this.output = output;
    setContext(output.getContext());
    setName(NAME);
    setQueueSize(QUEUED_EVENTS_MAX);
    setDiscardingThreshold(0);
    setMaxFlushTime(STOP_WAIT_MS);
    addAppender(output);
  }

  @Override
  public void doAppend(ILoggingEvent event) {
    if (isStarted()) {
      super.doAppend(event);
    } else {
      output.doAppend(event);
    }
  }
}
