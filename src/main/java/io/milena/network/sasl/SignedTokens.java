package io.milena.network.sasl;

import io.milena.common.Clock;
import io.milena.common.threads.Threads;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.utils.Utils;
import org.jose4j.lang.UnresolvableKeyException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates tokens with the keys of a provider that may be down when the node starts, and that may
 * sign with a key as soon as it publishes it. A token whose key is missing waits briefly while the
 * keys are fetched, because Kafka's clients do not retry a rejected login. Thread-safe.
 */
final class SignedTokens implements JwtValidator {

  private static final Logger LOG = LoggerFactory.getLogger(SignedTokens.class);

  /** Tokens wait for a fifth of the time at most, so forged ones cannot stall other logins. */
  private static final Duration PERIOD = Duration.ofSeconds(10);

  private static final Duration WAIT = PERIOD.dividedBy(5);
  private static final Duration POLL = Duration.ofMillis(50);

  /** Longer than the 300 ms for which jose4j serves a refresh from its cache. */
  private static final Duration SECOND_ATTEMPT = Duration.ofMillis(500);

  private static final Executor THREADS = Threads.perTask("signing-keys");

  private final String url;
  private final Supplier<JwtValidator> fetch;
  private final Clock clock;
  private final AtomicBoolean isFetching = new AtomicBoolean(true);
  private volatile @Nullable JwtValidator validator;
  private volatile String failure;
  private long periodStartNanos;
  private boolean isFetchDue;

  /**
   * Fetches the keys for the first time. Blocks.
   *
   * @param url the location of the keys, for messages
   * @param fetch returns a validator that has the keys, and refreshes them when it meets a new one
   * @throws ConfigException if a setting is invalid, or the keys are in a file that is unusable
   */
  SignedTokens(String url, Supplier<JwtValidator> fetch, Clock clock) {
    this(url, fetch, clock, Runnable::run);
  }

  private SignedTokens(String url, Supplier<JwtValidator> fetch, Clock clock, Executor first) {
    this.url = url;
    this.fetch = fetch;
    this.clock = clock;
    this.periodStartNanos = clock.monotonicNanos() - PERIOD.toNanos();
    this.failure = "is still fetching the signing keys from " + url;
    first.execute(this::fetchFirst);
  }

  /** Like the constructor, but does not wait for the keys. */
  static SignedTokens inBackground(String url, Supplier<JwtValidator> fetch, Clock clock) {
    return new SignedTokens(url, fetch, clock, THREADS);
  }

  private void fetchFirst() {
    fetch();
    if (validator == null) {
      if (url.startsWith("file:")) {
        throw new ConfigException(failure);
      }
      LOG.warn("OAUTHBEARER logins fail until the provider responds, because the node {}", failure);
    }
  }

  @Override
  public OAuthBearerToken validate(String token) throws JwtValidatorException {
    long deadlineNanos = 0;
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return validateNow(token);
      } catch (JwtValidatorException rejected) {
        if (isFirst && isKeyMissing(rejected)) {
          deadlineNanos = awaitKeys();
        }
        if (!isKeyMissing(rejected) || clock.monotonicNanos() - deadlineNanos >= 0) {
          throw rejected;
        }
        fetchOncePerPeriod();
        if (!clock.sleep(POLL)) {
          throw rejected;
        }
      }
    }
  }

  private OAuthBearerToken validateNow(String token) {
    JwtValidator current = validator;
    if (current == null) {
      throw new JwtValidatorException("the node " + failure, new UnresolvableKeyException(url));
    }
    return current.validate(token);
  }

  /** Returns the time until which a token may wait for its key. */
  private synchronized long awaitKeys() {
    long nowNanos = clock.monotonicNanos();
    if (nowNanos - periodStartNanos >= PERIOD.toNanos()) {
      periodStartNanos = nowNanos;
      isFetchDue = true;
    }
    return periodStartNanos + WAIT.toNanos();
  }

  /** A fetch that began before the period may still fail, so it does not count. */
  private synchronized void fetchOncePerPeriod() {
    JwtValidator current = validator;
    if (isFetchDue && current == null && isFetching.compareAndSet(false, true)) {
      isFetchDue = false;
      THREADS.execute(this::fetch);
    } else if (isFetchDue
        && current != null
        && clock.monotonicNanos() - periodStartNanos >= SECOND_ATTEMPT.toNanos()) {
      isFetchDue = false;
      refresh(current);
    }
  }

  /**
   * Kafka's validator requests each key ID only once a minute, even if that attempt has failed or
   * was served from a cache. Only another unknown ID causes another request.
   */
  private static void refresh(JwtValidator validator) {
    String header = "{\"alg\":\"RS256\",\"kid\":\"%s\"}".formatted(Uuid.randomUuid());
    try {
      var _ =
          validator.validate(
              Base64.getUrlEncoder().withoutPadding().encodeToString(Utils.utf8(header))
                  + ".e30.AA");
    } catch (JwtValidatorException _) {
      // The rejection has begun the refresh.
    }
  }

  private void fetch() {
    try {
      install(fetch.get());
    } catch (ConfigException wrong) {
      throw wrong;
    } catch (KafkaException unreachable) {
      failure =
          "cannot fetch the signing keys from %s: %s"
              .formatted(url, Objects.requireNonNullElse(unreachable.getCause(), unreachable));
    } finally {
      isFetching.set(false);
    }
  }

  /** Ends the period, whose fetch is used up, so that the next new key has one of its own. */
  private synchronized void install(JwtValidator fetched) {
    validator = fetched;
    periodStartNanos = clock.monotonicNanos() - PERIOD.toNanos();
    isFetchDue = false;
  }

  private static boolean isKeyMissing(Throwable rejection) {
    return Stream.iterate(rejection, Objects::nonNull, Throwable::getCause)
        .anyMatch(UnresolvableKeyException.class::isInstance);
  }
}
