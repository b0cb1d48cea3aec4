package io.milena.security;

import io.milena.common.Clock;
import io.milena.common.notation.Excerpts;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs denied operations to the logger {@code milena.authorizer}, at most once per minute for each
 * principal and resource, at most {@value #PRINCIPAL_LINES_MAX} lines per minute for each
 * principal, and {@value #LINES_MAX} in total. This class is thread-safe.
 */
final class AuthorizationFailureLog {

  private static final Logger LOG = LoggerFactory.getLogger("milena.authorizer");
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int LINES_MAX = 1_000;

  /** One request can name thousands of resources, and must not hide the denials of other users. */
  private static final int PRINCIPAL_LINES_MAX = 50;

  private final Clock clock;
  private volatile Minute minute;

  AuthorizationFailureLog(Clock clock) {
    this.clock = clock;
    this.minute =
        new Minute(
            clock.monotonicNanos(), ConcurrentHashMap.newKeySet(), new ConcurrentHashMap<>());
  }

  /**
   * @param logged the denials that have been logged in this minute
   */
  private record Minute(
      long beganNanos, Set<Denial> logged, Map<KafkaPrincipal, Integer> linesByPrincipal) {}

  private record Denial(KafkaPrincipal principal, ResourceType type, String name)
      implements Comparable<Denial> {
    private static final Comparator<Denial> ORDER =
        Comparator.comparing(Denial::name)
            .thenComparing(Denial::type)
            .thenComparing(denial -> denial.principal.getName());

    @Override
    public int compareTo(Denial other) {
      return ORDER.compare(this, other);
    }
  }

  void logDenied(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name,
      Decision decision) {
    long nowNanos = clock.monotonicNanos();
    Minute current = minute;
    if (nowNanos - current.beganNanos() >= MINUTE_NANOS) {
      current = new Minute(nowNanos, ConcurrentHashMap.newKeySet(), new ConcurrentHashMap<>());
      minute = current;
    }
    if (current.logged().size() < LINES_MAX
        && current.linesByPrincipal().getOrDefault(principal, 0) < PRINCIPAL_LINES_MAX
        && current.logged().add(new Denial(principal, type, name))) {
      current.linesByPrincipal().merge(principal, 1, Integer::sum);
      LOG.info(
          "{} at {} was denied {} on {} {}: {}",
          principal,
          host.getHostAddress(),
          operation,
          type,
          Excerpts.of(name),
          Explanation.of(decision, principal, operation, type, name).reason());
    }
  }
}
