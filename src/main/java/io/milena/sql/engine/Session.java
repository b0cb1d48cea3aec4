package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one request. The server keeps nothing between requests, so a client sends its
 * properties and variables with each one. This class is not thread-safe.
 */
public final class Session {

  /** The ways to execute a script. */
  public enum Purpose {
    EXECUTE,
    /** Creates or replaces what the script defines, unless the same statement has created it. */
    APPLY,
    /** Validates what {@link #APPLY} would do, without changing anything. */
    DRY_RUN
  }

  /** A node ends a request whose response has not begun after 70 seconds. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  private final long deadlineNanos = System.nanoTime() + WAIT_MAX.toNanos();
  private final User user;
  private final Purpose purpose;
  private final Map<String, String> defaults;
  private final Map<String, String> settings = new TreeMap<>();
  private final Map<String, String> variables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final Set<String> applied = new HashSet<>();
  private Metastore.@Nullable Snapshot draft;
  private boolean isDeferred;

  /**
   * Creates a session.
   *
   * @param defaults the server's settings, which are already validated
   * @throws StatementException if a property is invalid
   */
  public Session(
      User user,
      Purpose purpose,
      Map<String, String> defaults,
      Map<String, String> properties,
      Map<String, String> variables) {
    this.user = user;
    this.purpose = purpose;
    this.defaults = defaults;
    this.settings.putAll(defaults);
    this.settings.putAll(Setting.validated(properties));
    this.variables.putAll(variables);
  }

  /** Announces all statements of the request, before the first one is executed. */
  public void begin(List<Script.Entry> script) {
    if (purpose == Purpose.EXECUTE) {
      return;
    }
    Map<String, String> defined = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    defined.putAll(variables);
    for (Script.Entry entry : script) {
      try {
        Script.Entry substituted = Script.substitute(entry, defined);
        applied.add(substituted.text());
        if (Script.startsWith(substituted.text(), "DEFINE")
            && Parser.parse(substituted, Map.of()) instanceof Statement.Define define) {
          defined.compute(define.name(), (_, _) -> define.value());
        }
      } catch (SqlException _) {
        // The error is reported when the statement is executed.
      }
    }
  }

  /** Returns whether the applied script contains a statement, with its variables substituted. */
  boolean applies(String statement) {
    return applied.contains(statement);
  }

  /** Returns the time until which the statements wait for their rebuilds. */
  long deadlineNanos() {
    return deadlineNanos;
  }

  /** Leaves the rest of an applied script to a later request. */
  void deferRest() {
    isDeferred = purpose == Purpose.APPLY;
  }

  boolean isDeferred() {
    return isDeferred;
  }

  User user() {
    return user;
  }

  Cluster cluster() {
    return user.cluster();
  }

  Purpose purpose() {
    return purpose;
  }

  boolean isDryRun() {
    return purpose == Purpose.DRY_RUN;
  }

  /** Returns the stored definitions. In a dry run, this is a copy that statements change. */
  Metastore.Snapshot stored(Metastore metastore) {
    if (isDryRun() && draft == null) {
      draft = metastore.read().copy();
    }
    return draft == null ? metastore.read() : draft;
  }

  Map<String, String> settings() {
    return settings;
  }

  Map<String, String> variables() {
    return variables;
  }

  /** Sets a property, or restores the server's default if the value is null. */
  String set(String name, @Nullable String value) {
    Setting setting = Setting.named(name);
    settings.putAll(Setting.validated(Map.of(name, value == null ? setting.in(defaults) : value)));
    return "'%s' is '%s'.".formatted(setting.key(), setting.in(settings));
  }
}
