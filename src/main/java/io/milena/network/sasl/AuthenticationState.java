package io.milena.network.sasl;

import io.milena.common.Durations;
import io.milena.common.Principals;
import io.milena.network.handler.PrivateApi;
import java.util.List;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The SASL authentication state machine of one connection. It determines which requests are
 * allowed, who the principal is, and which Kafka responses to send. It uses no clock, threads or
 * cryptography.
 *
 * <p>A client optionally sends ApiVersions, negotiates a mechanism with SaslHandshake, and then
 * sends SASL tokens until the mechanism completes. Tokens are sent in SaslAuthenticate requests, or
 * as raw frames after a version 0 handshake. Another SaslHandshake starts re-authentication. A node
 * of the cluster proves the cluster secret instead, and a joining node presents its join token.
 */
final class AuthenticationState {

  enum Phase {
    /** The only Kafka requests allowed are ApiVersions and SaslHandshake. */
    HANDSHAKE,
    /** Only SaslAuthenticate is allowed. */
    TOKENS,
    /** Every frame is a raw SASL token. */
    BARE_TOKENS,
    /** All requests are allowed until the session expires. */
    DONE,
    /** Authentication failed, and the connection must be closed. */
    FAILED
  }

  private final AuthenticationSettings rules;
  private Phase phase = Phase.HANDSHAKE;
  private String mechanism = "";

  /** The authenticated principal. During re-authentication, it is the previous one. */
  private @Nullable KafkaPrincipal principal;

  /** The monotonic time at which the session expires, or null if it never does. */
  private @Nullable Long endNanos;

  private Revocation revocation = Revocation.NEVER;

  private String failure = "";

  AuthenticationState(AuthenticationSettings rules) {
    this.rules = rules;
  }

  Phase phase() {
    return phase;
  }

  /** Returns the negotiated mechanism. */
  String mechanism() {
    return mechanism;
  }

  /** Returns the authenticated principal, or null before authentication. */
  @Nullable KafkaPrincipal principal() {
    return principal;
  }

  /** Returns the reason for the log, once the phase is {@link Phase#FAILED}. */
  String failure() {
    return failure;
  }

  /**
   * Checks whether a request is allowed in the current phase.
   *
   * @param apiKey any API key, including unknown and inter-node keys
   * @return null if it is allowed, otherwise the reason for closing the connection, as a clause for
   *     the log
   */
  @Nullable String rejectionReason(short apiKey, long nowNanos) {
    return switch (phase) {
      case HANDSHAKE ->
          apiKey == ApiKeys.API_VERSIONS.id
                  || apiKey == ApiKeys.SASL_HANDSHAKE.id
                  || apiKey == PrivateApi.NODE_PROOF
                  || apiKey == PrivateApi.JOIN
              ? null
              : "the client sent %s before authenticating: this listener requires SASL, so set security.protocol, sasl.mechanism (%s) and sasl.jaas.config in the client"
                  .formatted(name(apiKey), String.join(" or ", rules.mechanisms()));
      case TOKENS ->
          apiKey == ApiKeys.SASL_AUTHENTICATE.id
              ? null
              : "the client sent %s during SASL authentication".formatted(name(apiKey));
      case BARE_TOKENS -> null;
      case DONE -> apiKey == ApiKeys.SASL_HANDSHAKE.id ? null : endOfSession(apiKey, nowNanos);
      case FAILED -> "authentication failed";
    };
  }

  private @Nullable String endOfSession(short apiKey, long nowNanos) {
    if (endNanos != null && nowNanos - endNanos > 0) {
      return "the session of %s has expired without re-authentication: use a client that supports re-authentication (KIP-368), or increase connections.max.reauth.ms"
          .formatted(principal);
    }
    // These two are frequent, and cannot extend the access, so the periodic check suffices.
    return apiKey == ApiKeys.PRODUCE.id || apiKey == ApiKeys.FETCH.id ? null : revocationReason();
  }

  /** Returns why the session must end, as a clause for the log, if its credential was revoked. */
  @Nullable String revocationReason() {
    return revocation.isRevoked()
        ? "the password or token of %s has been changed or deleted".formatted(principal)
        : null;
  }

  private static String name(short apiKey) {
    return PrivateApi.isPrivate(apiKey)
        ? "an inter-node request"
        : ApiKeys.hasId(apiKey) ? ApiKeys.forId(apiKey).name : "API " + apiKey;
  }

  /**
   * Handles a SaslHandshake request that {@link #rejectionReason} has allowed.
   *
   * @param version the request version; raw tokens follow version 0
   */
  SaslHandshakeResponseData handshake(String requested, short version) {
    // Re-authentication must use the same mechanism.
    List<String> allowed = principal == null ? rules.mechanisms() : List.of(mechanism);
    SaslHandshakeResponseData response = new SaslHandshakeResponseData().setMechanisms(allowed);
    if (!allowed.contains(requested)) {
      fail(
          "the client requested SASL mechanism %s, which is not enabled: set sasl.mechanism in the client to %s, or add the mechanism to sasl.enabled.mechanisms on this node"
              .formatted(SaslExchange.sanitize(requested), String.join(" or ", allowed)));
      return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism = requested;
    phase = version == 0 ? Phase.BARE_TOKENS : Phase.TOKENS;
    return response;
  }

  /** Marks the peer as a node of this cluster that has authenticated without SASL. */
  void authenticateAsNode() {
    phase = Phase.DONE;
    principal = null;
    endNanos = null;
    revocation = Revocation.NEVER;
  }

  /** Applies the mechanism's outcome for a token, and returns the response. */
  SaslAuthenticateResponseData respond(Outcome outcome, long nowMs, long nowNanos) {
    return switch (outcome) {
      case Outcome.Challenge(byte[] token) ->
          new SaslAuthenticateResponseData().setAuthBytes(token);
      case Outcome.Accepted accepted -> accept(accepted, nowMs, nowNanos);
      case Outcome.Rejected(String message, String reason) ->
          reject(
              message != null
                  ? message
                  : "Authentication failed during %s due to invalid credentials with SASL mechanism %s"
                      .formatted(
                          principal == null ? "authentication" : "re-authentication", mechanism),
              reason);
    };
  }

  private SaslAuthenticateResponseData accept(Outcome.Accepted it, long nowMs, long nowNanos) {
    KafkaPrincipal previous = principal;
    if (previous != null && !Principals.base(previous).equals(Principals.base(it.principal()))) {
      String message =
          "Cannot change principals during re-authentication from %s.%s: %s.%s"
              .formatted(
                  previous.getPrincipalType(),
                  previous.getName(),
                  it.principal().getPrincipalType(),
                  it.principal().getName());
      return reject(message, message);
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
    endNanos = ends ? nowNanos + Durations.toNanos(lifetimeMs) : null;
    principal = it.principal();
    revocation = it.revocation();
    phase = Phase.DONE;
    return new SaslAuthenticateResponseData()
        .setAuthBytes(it.token())
        .setSessionLifetimeMs(ends ? lifetimeMs : 0);
  }

  private SaslAuthenticateResponseData reject(String message, String reason) {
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
