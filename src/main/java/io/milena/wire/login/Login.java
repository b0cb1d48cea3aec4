package io.milena.wire.login;

import io.milena.metadata.image.security.Principals;
import io.milena.wire.handler.PrivateApi;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * How far the login of one connection has come: what it may ask, who it is, and what it is
 * answered, in Kafka's words. Rules only, without clock, thread and cryptography.
 *
 * <p>A client asks for ApiVersions if it likes, agrees on a mechanism by SaslHandshake, and then
 * sends tokens until the mechanism is satisfied: as SaslAuthenticate requests, or bare where the
 * handshake had version 0. Once it is in, another SaslHandshake begins all that anew. A node of the
 * cluster shows its secret instead, and one that is to join its token.
 */
final class Login {

  enum Phase {
    /** ApiVersions and SaslHandshake are served, and nothing else. */
    HANDSHAKE,
    /** SaslAuthenticate is served, and nothing else. */
    TOKENS,
    /** Every frame is a token. */
    BARE_TOKENS,
    /** Everything is served, until the session ends. */
    DONE,
    /** The connection is to be closed. */
    FAILED
  }

  private final LoginRules rules;
  private Phase phase = Phase.HANDSHAKE;
  private String mechanism = "";

  /** Who has logged in, now or before the login that is under way. */
  private @Nullable KafkaPrincipal principal;

  /** When the session ends, by the monotonic clock; null for never. */
  private @Nullable Long endNanos;

  private String failure = "";

  Login(LoginRules rules) {
    this.rules = rules;
  }

  Phase phase() {
    return phase;
  }

  /** The mechanism agreed on. */
  String mechanism() {
    return mechanism;
  }

  /** Who has logged in; null before. */
  @Nullable KafkaPrincipal principal() {
    return principal;
  }

  /** Why the client was not let in, for the log; once {@link Phase#FAILED}. */
  String failure() {
    return failure;
  }

  /**
   * Whether a request may be served now.
   *
   * @param apiKey of any API, known or not, private or not
   * @return null if it may, else why the connection is closed: one clause for the log
   */
  @Nullable String refusal(short apiKey, long nowNanos) {
    return switch (phase) {
      case HANDSHAKE ->
          apiKey == ApiKeys.API_VERSIONS.id
                  || apiKey == ApiKeys.SASL_HANDSHAKE.id
                  || apiKey == PrivateApi.NODE_PROOF
                  || apiKey == PrivateApi.JOIN
              ? null
              : "it asked for %s without having logged in: this listener wants SASL, so set security.protocol, sasl.mechanism (%s) and sasl.jaas.config in the client"
                  .formatted(name(apiKey), String.join(" or ", rules.mechanisms()));
      case TOKENS ->
          apiKey == ApiKeys.SASL_AUTHENTICATE.id
              ? null
              : "it asked for %s in the middle of its login".formatted(name(apiKey));
      case BARE_TOKENS -> null;
      case DONE ->
          endNanos == null || nowNanos - endNanos <= 0 || apiKey == ApiKeys.SASL_HANDSHAKE.id
              ? null
              : "the session of %s has ended, and it did not log in again: use a client that does (KIP-368), or raise connections.max.reauth.ms"
                  .formatted(principal);
      case FAILED -> "it could not log in";
    };
  }

  private static String name(short apiKey) {
    return PrivateApi.isPrivate(apiKey)
        ? "what nodes ask each other"
        : ApiKeys.hasId(apiKey) ? ApiKeys.forId(apiKey).name : "API " + apiKey;
  }

  /**
   * Answers SaslHandshake, which {@link #refusal} has let through.
   *
   * @param version 0 where bare tokens follow
   */
  SaslHandshakeResponseData handshake(String asked, short version) {
    // Who logs in again has to do it the same way.
    List<String> allowed = principal == null ? rules.mechanisms() : List.of(mechanism);
    SaslHandshakeResponseData answer = new SaslHandshakeResponseData().setMechanisms(allowed);
    if (!allowed.contains(asked)) {
      fail(
          "it wanted to log in by %s: set sasl.mechanism in the client to %s, or add it to sasl.enabled.mechanisms here"
              .formatted(SaslExchange.shown(asked), String.join(" or ", allowed)));
      return answer.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism = asked;
    phase = version == 0 ? Phase.BARE_TOKENS : Phase.TOKENS;
    return answer;
  }

  /** The peer is a node of this cluster, as it has shown by other means. */
  void proved() {
    phase = Phase.DONE;
    principal = null;
    endNanos = null;
  }

  /** Answers a token, of which the mechanism has thought this. */
  SaslAuthenticateResponseData answer(Outcome outcome, long nowMs, long nowNanos) {
    return switch (outcome) {
      case Outcome.Challenge(byte[] token) ->
          new SaslAuthenticateResponseData().setAuthBytes(token);
      case Outcome.Accepted accepted -> accept(accepted, nowMs, nowNanos);
      case Outcome.Refused(String message, String reason) ->
          refuse(
              message != null
                  ? message
                  : "Authentication failed during %s due to invalid credentials with SASL mechanism %s"
                      .formatted(
                          principal == null ? "authentication" : "re-authentication", mechanism),
              reason);
    };
  }

  private SaslAuthenticateResponseData accept(Outcome.Accepted it, long nowMs, long nowNanos) {
    KafkaPrincipal former = principal;
    if (former != null && !Principals.base(former).equals(Principals.base(it.principal()))) {
      String message =
          "Cannot change principals during re-authentication from %s.%s: %s.%s"
              .formatted(
                  former.getPrincipalType(),
                  former.getName(),
                  it.principal().getPrincipalType(),
                  it.principal().getName());
      return refuse(message, message);
    }
    long lifetimeMs = Long.MAX_VALUE;
    if (it.expiresMs() != null) {
      lifetimeMs = Math.max(0, it.expiresMs() - nowMs);
    }
    long sessionMaxMs = rules.sessionMaxMs().getOrDefault(mechanism, 0L);
    if (sessionMaxMs > 0) {
      lifetimeMs = Math.min(lifetimeMs, sessionMaxMs);
    }
    boolean ends = lifetimeMs < Long.MAX_VALUE;
    endNanos = ends ? nowNanos + TimeUnit.MILLISECONDS.toNanos(lifetimeMs) : null;
    principal = it.principal();
    phase = Phase.DONE;
    return new SaslAuthenticateResponseData()
        .setAuthBytes(it.token())
        .setSessionLifetimeMs(ends ? lifetimeMs : 0);
  }

  private SaslAuthenticateResponseData refuse(String message, String reason) {
    fail(reason);
    return new SaslAuthenticateResponseData()
        .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
        .setErrorMessage(message);
  }

  private void fail(String reason) {
    phase = Phase.FAILED;
    failure = reason;
  }
}
