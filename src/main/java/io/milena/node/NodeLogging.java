package io.milena.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logging of a node process: to standard output, one line an event, quiet when all is well. Set up
 * in code because looking for a configuration file means opening every jar, which with reading it
 * costs a tenth of a start; {@code -Dlogback.configurationFile=FILE} replaces it, {@code
 * -Dmilena.debug=true} (start --debug) says more.
 */
public final class NodeLogging extends LogbackServiceProvider {

  /** Makes this the logging of the process; to be called before anything asks for a logger. */
  static void use() {
    if (System.getProperty("logback.configurationFile") == null) {
      System.setProperty("slf4j.provider", NodeLogging.class.getName());
      System.setProperty("slf4j.internal.verbosity", "WARN"); // else it prints which one it takes
    }
  }

  /**
   * Moves writing to a separate thread. The startup logs directly, so its output stays in order.
   */
  static void startBackgroundWriter() {
    backgroundAppender().ifPresent(Appender::start);
  }

  /** Writes the events that are still queued. Later events are not logged. */
  static void stopBackgroundWriter() {
    backgroundAppender().ifPresent(Appender::stop);
  }

  /** Returns nothing if the operator has configured logging. */
  private static Optional<BackgroundAppender> backgroundAppender() {
    return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
            && context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(BackgroundAppender.NAME)
                instanceof BackgroundAppender appender
        ? Optional.of(appender)
        : Optional.empty();
  }

  @Override
  public void initialize() {
    LoggerContext context = (LoggerContext) getLoggerFactory();
    context.setMDCAdapter(getMDCAdapter());
    LogLayout layout = new LogLayout();
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(context);
    console.setEncoder(encoder);
    console.addFilter(new EarlyAnswers());
    console.start();
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(new BackgroundAppender(console));
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    context
        .getLogger("io.milena")
        .setLevel(Boolean.getBoolean("milena.debug") ? Level.DEBUG : Level.INFO);
    // Who was refused what, and who has changed what.
    context.getLogger("milena").setLevel(Level.INFO);
    context.getLogger("org.apache.kafka").setLevel(Level.ERROR);
    // What is wrong with a JSON Schema is told to the client that uses it.
    context.getLogger("com.networknt").setLevel(Level.OFF);
    // What is wrong with certificates is said in one line, by who asked for them.
    context.getLogger("org.apache.kafka.common.security.ssl").setLevel(Level.OFF);
    // Lines about nodes that are stopped or slow, every second or two; the metadata leader says it.
    context.getLogger("akka.stream.Materializer").setLevel(Level.ERROR);
    context.getLogger("akka.remote.PhiAccrualFailureDetector").setLevel(Level.ERROR);
    context.start();
  }

  /**
   * Akka HTTP warns of each stream of records that is answered while it comes, as it is meant to
   * be.
   */
  private static final class EarlyAnswers extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
      return String.valueOf(event.getFormattedMessage())
              .startsWith("Sending an 2xx 'early' response")
          ? FilterReply.DENY
          : FilterReply.NEUTRAL;
    }
  }

  /** The level in force of each logger there is, by name; the one above all is called root. */
  static Map<String, String> levels() {
    Map<String, String> levels = new TreeMap<>();
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      for (ch.qos.logback.classic.Logger logger : context.getLoggerList()) {
        boolean isRoot = logger.getName().equals(Logger.ROOT_LOGGER_NAME);
        levels.put(isRoot ? "root" : logger.getName(), logger.getEffectiveLevel().toString());
      }
    }
    return levels;
  }
}
