package io.milena.node.monitoring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.milena.common.files.RollingLog;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures logging for a node process: one line per event on standard output, and little output
 * in normal operation. The configuration is in code because searching every jar for a configuration
 * file and parsing it costs a tenth of the startup time. {@code -Dlogback.configurationFile=FILE}
 * replaces it, and {@code -Dmilena.debug=true} ({@code start --debug}) enables debug logging.
 * {@code MILENA_LOG_FORMAT=json} writes each event as a JSON object. For a daemon, {@code
 * -Dmilena.log=FILE} redirects the standard output and error to a file that is rotated.
 */
public final class NodeLogging extends LogbackServiceProvider {

  private static final String FORMAT_VARIABLE = "MILENA_LOG_FORMAT";

  private static final long FILE_BYTES = 20 * 1024 * 1024;
  private static final int ROTATED_FILES = 4;

  /** Returns the path of the log file, or an empty string if the node is not a daemon. */
  public static String file() {
    return System.getProperty("milena.log", "");
  }

  /**
   * Redirects the standard output and error of a daemon to its log file. Unlike an appender, this
   * also covers uncaught exceptions, the output of plugins and a custom logging configuration.
   *
   * @throws StartupException if the file cannot be opened
   */
  public static void openFile() {
    if (file().isEmpty()) {
      return;
    }
    try {
      RollingLog log = new RollingLog(Path.of(file()), FILE_BYTES, ROTATED_FILES);
      PrintStream stream = new PrintStream(log.open(), false, StandardCharsets.UTF_8);
      System.setOut(stream);
      System.setErr(stream);
    } catch (IOException failure) {
      throw new StartupException(String.valueOf(failure.getMessage()), failure);
    }
  }

  /** Installs this logging provider. Must be called before the first logger is created. */
  public static void use() {
    if (System.getProperty("logback.configurationFile") == null) {
      System.setProperty("slf4j.provider", NodeLogging.class.getName());
      System.setProperty("slf4j.internal.verbosity", "WARN"); // suppresses the provider notice
    }
  }

  /** Returns whether every line of the standard output must be a JSON object. */
  public static boolean isJson() {
    return "json".equals(System.getenv(FORMAT_VARIABLE));
  }

  /**
   * Checks the log format.
   *
   * @throws StartupException if it is unknown
   */
  public static void checkFormat() {
    String format = System.getenv(FORMAT_VARIABLE);
    if (format != null && !List.of("", "text", "json").contains(format)) {
      throw StartupException.wrongConfiguration(
          FORMAT_VARIABLE + " is '" + format + "': it must be text or json");
    }
  }

  /**
   * Moves writing to a separate thread. The startup logs directly, so its output stays in order.
   */
  public static void startBackgroundWriter() {
    backgroundAppender().ifPresent(Appender::start);
  }

  /** Writes the events that are still queued. Later events are not logged. */
  public static void stopBackgroundWriter() {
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
    LayoutBase<ILoggingEvent> layout = isJson() ? new JsonLogLayout() : new LogLayout();
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(context);
    console.setEncoder(encoder);
    console.addFilter(new AkkaNoiseFilter());
    console.start();
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(new BackgroundAppender(console));
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    context
        .getLogger("io.milena")
        .setLevel(Boolean.getBoolean("milena.debug") ? Level.DEBUG : Level.INFO);
    // Authorization failures and the audit log.
    context.getLogger("milena").setLevel(Level.INFO);
    context.getLogger("org.apache.kafka").setLevel(Level.ERROR);
    // Errors in a JSON Schema are reported to the client that uses it.
    context.getLogger("com.networknt").setLevel(Level.OFF);
    // Avro ignores an invalid logical type, as specified, but warns about each one in every parse.
    context.getLogger("org.apache.avro").setLevel(Level.ERROR);
    // Certificate problems are reported in a single line by the code that loads the certificates.
    context.getLogger("org.apache.kafka.common.security.ssl").setLevel(Level.OFF);
    // These log about stopped or slow nodes every second or two. The metadata leader reports those.
    context.getLogger("akka.stream.Materializer").setLevel(Level.ERROR);
    context.getLogger("akka.remote.PhiAccrualFailureDetector").setLevel(Level.ERROR);
    context.start();
  }

  /** Suppresses messages of Akka that need no action by an operator. */
  static final class AkkaNoiseFilter extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
      String message = String.valueOf(event.getFormattedMessage());
      // The response to a stream of records is meant to start before the request has ended.
      boolean isEarlyResponse = message.startsWith("Sending an 2xx 'early' response");
      // While a node is paused, sharding logs its first timeouts as warnings, which are kept.
      // It then repeats them as errors every second.
      boolean isRepeatedTimeout =
          event.getLevel().equals(Level.ERROR)
              && event.getLoggerName().endsWith(".DDataShardCoordinator")
              && message.contains("-state-timeout'")
              && message.contains("(retrying)");
      // This is repeated every second without a metadata quorum, which the node reports itself.
      boolean lacksCoordinator =
          event.getLoggerName().endsWith(".ShardRegion")
              && message.contains("No coordinator found to register");
      return isEarlyResponse || isRepeatedTimeout || lacksCoordinator
          ? FilterReply.DENY
          : FilterReply.NEUTRAL;
    }
  }
}
