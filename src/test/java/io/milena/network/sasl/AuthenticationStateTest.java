package io.milena.network.sasl;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.handler.PrivateApi;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class AuthenticationStateTest {

  private static final KafkaPrincipal ANA = new KafkaPrincipal("User", "ana");
  private static final long SESSION_MS = 60_000;
  private static final AuthenticationSettings RULES =
      new AuthenticationSettings(
          List.of("PLAIN", "SCRAM-SHA-256"), Map.of("SCRAM-SHA-256", SESSION_MS), 100, 1_000);
  private static final byte[] TOKEN = {1, 2};

  private final AuthenticationState authentication = new AuthenticationState(RULES);

  private static Outcome accepted(KafkaPrincipal principal, Long expiresMs) {
    return new Outcome.Accepted(TOKEN, principal, expiresMs, Revocation.NEVER);
  }

  private boolean serves(ApiKeys api, long nowNanos) {
    return authentication.rejectionReason(api.id, nowNanos) == null;
  }

  private SaslAuthenticateResponseData logIn(String mechanism, Outcome outcome) {
    assertThat(authentication.handshake(mechanism, (short) 1).errorCode()).isZero();
    return authentication.respond(outcome, 0, 0);
  }

  @Test
  void onlyVersionsAndHandshakeAreServedFirst() {
    for (ApiKeys api : ApiKeys.values()) {
      assertThat(serves(api, 0))
          .as(api.name)
          .isEqualTo(api == ApiKeys.API_VERSIONS || api == ApiKeys.SASL_HANDSHAKE);
    }
    assertThat(authentication.rejectionReason(ApiKeys.METADATA.id, 0))
        .contains("Metadata", "PLAIN or SCRAM-SHA-256", "security.protocol");
  }

  @Test
  void acceptsOnlySaslAuthenticateAfterHandshake() {
    authentication.handshake("PLAIN", (short) 1);
    for (ApiKeys api : ApiKeys.values()) {
      assertThat(serves(api, 0)).as(api.name).isEqualTo(api == ApiKeys.SASL_AUTHENTICATE);
    }
    assertThat(authentication.respond(new Outcome.Challenge(TOKEN), 0, 0).authBytes())
        .isEqualTo(TOKEN);
    assertThat(serves(ApiKeys.METADATA, 0)).isFalse();
  }

  @Test
  void servesAuthenticatedClient() {
    SaslAuthenticateResponseData response = logIn("PLAIN", accepted(ANA, null));
    assertThat(response)
        .isEqualTo(new SaslAuthenticateResponseData().setAuthBytes(TOKEN).setSessionLifetimeMs(0));
    assertThat(authentication.principal()).isEqualTo(ANA);
    assertThat(serves(ApiKeys.METADATA, Long.MAX_VALUE)).isTrue();
  }

  @Test
  void rejectsDisabledMechanismAndListsEnabledOnes() {
    assertThat(authentication.handshake("GSSAPI", (short) 1))
        .isEqualTo(
            new SaslHandshakeResponseData()
                .setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code())
                .setMechanisms(RULES.mechanisms()));
    assertThat(authentication.phase()).isEqualTo(AuthenticationState.Phase.FAILED);
    assertThat(authentication.failure())
        .contains("'GSSAPI'", "sasl.mechanism", "PLAIN or SCRAM-SHA-256");
    assertThat(serves(ApiKeys.SASL_HANDSHAKE, 0)).isFalse();
  }

  @Test
  void authenticationErrorHidesInternalDetails() {
    SaslAuthenticateResponseData response =
        logIn("SCRAM-SHA-256", new Outcome.Rejected(null, "there is no such user"));
    assertThat(response.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
    assertThat(response.errorMessage())
        .isEqualTo(
            "Authentication failed during authentication due to invalid credentials with SASL"
                + " mechanism SCRAM-SHA-256");
    assertThat(authentication.failure()).isEqualTo("there is no such user");
    assertThat(authentication.principal()).isNull();
  }

  /** KIP-368. */
  @Test
  void sessionExpiresUnlessClientReauthenticates() {
    assertThat(logIn("SCRAM-SHA-256", accepted(ANA, null)).sessionLifetimeMs())
        .isEqualTo(SESSION_MS);
    long endNanos = TimeUnit.MILLISECONDS.toNanos(SESSION_MS);
    assertThat(serves(ApiKeys.FETCH, endNanos)).isTrue();
    assertThat(authentication.rejectionReason(ApiKeys.FETCH.id, endNanos + 1))
        .contains("User:ana", "connections.max.reauth.ms");
    assertThat(serves(ApiKeys.SASL_HANDSHAKE, endNanos + 1)).isTrue();

    authentication.handshake("SCRAM-SHA-256", (short) 1);
    authentication.respond(accepted(ANA, null), SESSION_MS, endNanos + 1);
    assertThat(serves(ApiKeys.FETCH, 2 * endNanos)).isTrue();
  }

  @Test
  void sessionDoesNotOutliveCredential() {
    assertThat(logIn("SCRAM-SHA-256", accepted(ANA, 1_000L)).sessionLifetimeMs()).isEqualTo(1_000);
    assertThat(serves(ApiKeys.FETCH, TimeUnit.MILLISECONDS.toNanos(1_001))).isFalse();
  }

  @Test
  void reauthenticationCannotChangePrincipal() {
    logIn("PLAIN", accepted(ANA, null));
    SaslAuthenticateResponseData response =
        logIn("PLAIN", accepted(new KafkaPrincipal("User", "bob"), null));
    assertThat(response.errorMessage())
        .isEqualTo("Cannot change principals during re-authentication from User.ana: User.bob");
    assertThat(authentication.phase()).isEqualTo(AuthenticationState.Phase.FAILED);
  }

  @Test
  void reauthenticationCannotChangeMechanism() {
    logIn("PLAIN", accepted(ANA, null));
    assertThat(authentication.handshake("SCRAM-SHA-256", (short) 1).mechanisms())
        .containsExactly("PLAIN");
    assertThat(authentication.phase()).isEqualTo(AuthenticationState.Phase.FAILED);
  }

  @Test
  void clusterNodeNeedsNoSaslAuthentication() {
    assertThat(authentication.rejectionReason(PrivateApi.NODE_PROOF, 0)).isNull();
    assertThat(authentication.rejectionReason(PrivateApi.KEY_MIN, 0))
        .contains("an inter-node request");
    authentication.authenticateAsNode();
    assertThat(authentication.rejectionReason(PrivateApi.KEY_MIN, 0)).isNull();
    assertThat(authentication.principal()).isNull();
  }

  /** For any sequence of requests, no other API is served until authentication succeeds. */
  @Test
  @Seeded
  void servesNothingBeforeAuthentication() {
    long seed = Seeds.single();
    Random random = new Random(seed);
    for (int round = 0; round < 20_000; round++) {
      AuthenticationState fuzzed = new AuthenticationState(RULES);
      boolean accepted = false;
      for (int step = 0; step < 12; step++) {
        short api = (short) (random.nextInt(8) == 0 ? random.nextInt() : random.nextInt(92) - 1);
        boolean isServed = fuzzed.rejectionReason(api, 0) == null;
        if (!accepted && fuzzed.phase() != AuthenticationState.Phase.BARE_TOKENS && isServed) {
          assertThat(api)
              .as("seed %d, round %d", seed, round)
              .isIn(
                  ApiKeys.API_VERSIONS.id,
                  ApiKeys.SASL_HANDSHAKE.id,
                  ApiKeys.SASL_AUTHENTICATE.id,
                  PrivateApi.NODE_PROOF,
                  PrivateApi.JOIN);
        }
        if (!isServed) {
          break;
        }
        if (fuzzed.phase() == AuthenticationState.Phase.TOKENS
            || fuzzed.phase() == AuthenticationState.Phase.BARE_TOKENS) {
          Outcome outcome =
              switch (random.nextInt(3)) {
                case 0 -> new Outcome.Challenge(TOKEN);
                case 1 -> new Outcome.Rejected(null, "wrong");
                default -> accepted(ANA, null);
              };
          fuzzed.respond(outcome, 0, 0);
          accepted |= outcome instanceof Outcome.Accepted;
        } else if (api == ApiKeys.SASL_HANDSHAKE.id) {
          fuzzed.handshake(random.nextBoolean() ? "PLAIN" : "x", (short) random.nextInt(2));
        }
        assertThat(fuzzed.principal() != null)
            .as("seed %d, round %d", seed, round)
            .isEqualTo(accepted);
      }
    }
  }
}
