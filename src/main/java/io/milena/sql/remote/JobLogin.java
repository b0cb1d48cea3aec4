package io.milena.sql.remote;

import static java.util.Objects.requireNonNull;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.TokenCallbacks;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the token of a query's owner to the Kafka clients in Flink's processes, which create
 * this class by its name. No setting contains the token, so Flink neither displays nor logs it.
 */
public final class JobLogin extends TokenCallbacks {

  /** The JAAS option with the ID of the job's context. */
  static final String JOB = "job";

  /** Each job has its own class loader, so its entry disappears with the job. */
  private static final Map<String, Credentials.Token> TOKENS = new ConcurrentHashMap<>();

  /** Sets the first token, unless the process already has one, which may be newer. */
  static void offer(String jobId, Credentials.@Nullable Token token) {
    TOKENS.computeIfAbsent(jobId, _ -> token);
  }

  static void replace(String jobId, Credentials.@Nullable Token token) {
    TOKENS.compute(jobId, (_, _) -> token);
  }

  static Credentials.@Nullable Token token(String jobId) {
    return TOKENS.get(jobId);
  }

  @Override
  protected Credentials.Token latest(Map<String, ?> jaasOptions) {
    return requireNonNull(token(String.valueOf(jaasOptions.get(JOB))));
  }
}
