package io.milena.connect.worker;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.sift.SiftingAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.sift.AbstractDiscriminator;
import ch.qos.logback.core.spi.ContextAware;
import ch.qos.logback.core.spi.LifeCycle;
import io.milena.common.files.RollingLog;
import io.milena.connect.pipeline.ResolvedSecrets;
import io.milena.connect.pipeline.UrlPasswords;
import io.milena.connect.pipeline.WorkerDirectory;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.internals.PartitionLeaderStrategy;
import org.apache.kafka.connect.runtime.errors.LogReporter;
import org.apache.kafka.connect.util.LoggingContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Configures one log for each pipeline and one for everything else. Each log is limited to 30 MB.
 */
final class WorkerLogs {

  private static final String CONTEXT = "connector.context";
  private static final long FILE_BYTES = 10 * 1024 * 1024;
  private static final int OLD_FILES = 2;

  /**
   * The logging context for threads that a task starts, as Debezium does. Connect sets the context
   * only on its own threads.
   */
  private static final ThreadLocal<String> INHERITED =
      new InheritableThreadLocal<>() {
        @Override
        protected String initialValue() {
          return "";
        }

        @Override
        protected String childValue(String parent) {
          return Thread.currentThread().getName().matches("(task-thread|dry-run)-.*")
              ? Objects.toString(MDC.get(CONTEXT), "")
              : parent;
        }
      };

  /**
   * The connector or task that a thread works for.
   *
   * @param pipeline the pipeline name, or empty for the worker itself
   * @param task the task number, or {@link #CONNECTOR} for the connector
   */
  record Origin(String pipeline, int task) {

    static final int CONNECTOR = -1;

    /** KIP-449: {@code [orders|task-0] }, {@code [orders|worker] }. */
    private static final Pattern FORM = Pattern.compile("\\[([^|]+)\\|(?:task-(\\d+))?");

    static Origin ofThisThread() {
      Matcher context = FORM.matcher(Objects.toString(MDC.get(CONTEXT), INHERITED.get()));
      return context.lookingAt()
          ? new Origin(
              context.group(1),
              context.group(2) == null ? CONNECTOR : Integer.parseInt(context.group(2)))
          : new Origin("", CONNECTOR);
    }
  }

  private WorkerLogs() {}

  /** Configures logging, and attaches {@code taskErrors} as an additional appender. */
  static void open(WorkerDirectory directory, TaskErrorAppender taskErrors, boolean isDebug) {
    INHERITED.set("");
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    SiftingAppender files = new SiftingAppender();
    files.setDiscriminator(started(new ByPipeline(), context));
    files.setAppenderFactory((_, pipeline) -> file(context, directory.log(pipeline)));
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(started(files, context));
    root.addAppender(started(taskErrors, context));
    // This logger would write entire records to the log. The error appender logs only their
    // position.
    var records = context.getLogger(LogReporter.class);
    records.setAdditive(false);
    records.addAppender(taskErrors);
    context.addTurboFilter(started(new OversizedRecords(taskErrors::noteOversized), context));
    if (!isDebug) {
      Stream.of("org.apache.kafka", "org.eclipse.jetty", "org.hibernate", "com.mchange")
          .forEach(name -> context.getLogger(name).setLevel(Level.WARN));
      // These log a line per second while a topic is missing, and hundreds while a node is down.
      context.getLogger(NetworkClient.class).setLevel(Level.ERROR);
      context.getLogger(PartitionLeaderStrategy.class).setLevel(Level.OFF);
      java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.SEVERE);
    }
  }

  /** Routes this thread's log messages to a pipeline's log until the result is closed. */
  static LoggingContext of(String pipeline) {
    return LoggingContext.forConnector(pipeline);
  }

  static Appender<ILoggingEvent> file(Context context, Path path) {
    PatternLayout layout = new WithoutPasswords();
    layout.setPattern("%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0}: %msg%n%ex{8}");
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setLayout(started(layout, context));
    return new RollingLog(path, FILE_BYTES, OLD_FILES).appender(context, started(encoder, context));
  }

  private static <T extends ContextAware & LifeCycle> T started(T part, Context context) {
    part.setContext(context);
    part.start();
    return part;
  }

  private static final class WithoutPasswords extends PatternLayout {

    @Override
    public String doLayout(ILoggingEvent event) {
      return UrlPasswords.hidden(ResolvedSecrets.hidden(super.doLayout(event)));
    }
  }

  private static final class ByPipeline extends AbstractDiscriminator<ILoggingEvent> {

    @Override
    public String getDiscriminatingValue(ILoggingEvent event) {
      return Origin.ofThisThread().pipeline();
    }

    @Override
    public String getKey() {
      return "pipeline";
    }
  }
}
