package io.milena.network.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests Kafka's SASL clients against Milena's server side, without a network. */
class SaslExchangeTest {

  private static final KafkaPrincipal ANA = new KafkaPrincipal("User", "ana");
  private static final String TOKEN_ID = "token-id";
  private static final long TOKEN_EXPIRES_MS = 1_000_000;

  private final Map<String, ScramCredential> passwords = new HashMap<>();

  private final Credentials credentials =
      new Credentials() {
        @Override
        public ScramCredential credential(String mechanism, String user) {
          return passwords.get(mechanism + " " + user);
        }

        @Override
        public Token token(String id) {
          return id.equals(TOKEN_ID) ? new Token("ana", "hmac", TOKEN_EXPIRES_MS) : null;
        }
      };

  private void setPassword(ScramMechanism mechanism, String user, String password)
      throws Exception {
    passwords.put(
        mechanism.mechanismName() + " " + user,
        new ScramFormatter(mechanism).generateCredential(password, 4_096));
  }

  private Outcome scram(
      ScramMechanism mechanism, String user, String password, Map<String, String> extensions)
      throws Exception {
    SaslClient client =
        new ScramSaslClient(
            mechanism,
            callbacks -> {
              for (Callback callback : callbacks) {
                switch (callback) {
                  case NameCallback name -> name.setName(user);
                  case PasswordCallback secret -> secret.setPassword(password.toCharArray());
                  case ScramExtensionsCallback more -> more.extensions(extensions);
                  default -> throw new AssertionError(callback);
                }
              }
            });
    SaslExchange server = scramServer(mechanism);
    Outcome outcome = server.evaluate(client.evaluateChallenge(new byte[0]));
    while (outcome instanceof Outcome.Challenge(byte[] token)) {
      outcome = server.evaluate(client.evaluateChallenge(token));
    }
    if (outcome instanceof Outcome.Accepted accepted) {
      client.evaluateChallenge(accepted.token());
      assertThat(client.isComplete()).as("the server has proved itself, too").isTrue();
    }
    return outcome;
  }

  private static String reason(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Rejected.class);
    assertThat(((Outcome.Rejected) outcome).message()).as("no details for the client").isNull();
    return ((Outcome.Rejected) outcome).reason();
  }

  @ParameterizedTest
  @EnumSource
  void scramRequiresCorrectPassword(ScramMechanism mechanism) throws Exception {
    setPassword(mechanism, "ana", "secret");
    assertThat(scram(mechanism, "ana", "secret", Map.of()))
        .isInstanceOfSatisfying(
            Outcome.Accepted.class,
            accepted -> {
              assertThat(accepted.principal()).isEqualTo(ANA);
              assertThat(accepted.principal().tokenAuthenticated()).isFalse();
              assertThat(accepted.expiresMs()).isNull();
            });
    assertThat(reason(scram(mechanism, "ana", "wrong", Map.of())))
        .contains("'ana'", mechanism.mechanismName(), "the password is wrong")
        .doesNotContain("secret");
    assertThat(reason(scram(mechanism, "bo\nb", "secret", Map.of())))
        .contains("'bo?b'", "no such user", "users create");
  }

  /** In a form, C is the client's nonce, and S is the server's, which begins with C. */
  @ParameterizedTest
  @CsvSource({
    "S, secret, ''",
    "CS, secret, ''",
    "CS, wrong, the password is wrong",
    "C, secret, nonce",
    "CC, secret, nonce",
    "xS, secret, nonce",
    "CCS, secret, nonce",
    "xCS, secret, nonce",
    "CSx, secret, nonce",
    "SS, secret, nonce"
  })
  void scramAcceptsOnlyStandardNonceAndThatOfOldLibrdkafka(
      String form, String password, String rejection) throws Exception {
    for (ScramMechanism mechanism : ScramMechanism.values()) {
      setPassword(mechanism, "ana", "secret");
      ScramFormatter formatter = new ScramFormatter(mechanism);
      ClientFirstMessage first = new ClientFirstMessage("ana", "nonce", Map.of());
      SaslExchange server = scramServer(mechanism);
      ServerFirstMessage challenge =
          new ServerFirstMessage(((Outcome.Challenge) server.evaluate(first.toBytes())).token());
      ClientFinalMessage last =
          new ClientFinalMessage(
              "n,,".getBytes(UTF_8), form.replace("C", "nonce").replace("S", challenge.nonce()));
      byte[] salted = formatter.saltedPassword(password, challenge.salt(), challenge.iterations());
      last.proof(formatter.clientProof(salted, first, challenge, last));

      Outcome outcome = server.evaluate(last.toBytes());
      if (rejection.isEmpty()) {
        assertThat(outcome).isInstanceOf(Outcome.Accepted.class);
        assertThat(new ServerFinalMessage(((Outcome.Accepted) outcome).token()).serverSignature())
            .isEqualTo(
                formatter.serverSignature(formatter.serverKey(salted), first, challenge, last));
        SaslExchange replayed = scramServer(mechanism);
        replayed.evaluate(first.toBytes());
        assertThat(reason(replayed.evaluate(last.toBytes()))).contains("nonce");
      } else {
        assertThat(reason(outcome)).contains(rejection);
      }
    }
  }

  private SaslExchange scramServer(ScramMechanism mechanism) {
    return new SaslExchange(
        mechanism.mechanismName(), new ScramUsers(mechanism, credentials), credentials);
  }

  /** KIP-48. */
  @ParameterizedTest
  @EnumSource
  void delegationTokenAuthenticatesAsItsOwner(ScramMechanism mechanism) throws Exception {
    Map<String, String> byToken = Map.of("tokenauth", "true");
    assertThat(scram(mechanism, TOKEN_ID, "hmac", byToken))
        .isInstanceOfSatisfying(
            Outcome.Accepted.class,
            accepted -> {
              assertThat(accepted.principal()).isEqualTo(ANA);
              assertThat(accepted.principal().tokenAuthenticated()).isTrue();
              assertThat(accepted.expiresMs()).isEqualTo(TOKEN_EXPIRES_MS);
            });
    assertThat(reason(scram(mechanism, TOKEN_ID, "other", byToken))).contains("is wrong");
    assertThat(reason(scram(mechanism, "other", "hmac", byToken)))
        .contains("delegation token does not exist");
    assertThat(reason(scram(mechanism, TOKEN_ID, "hmac", Map.of()))).contains("no such user");
  }

  @Test
  void plainAcceptsScramUsers() throws Exception {
    PlainUsers users = new PlainUsers(Map.of("bob", "configured"), scramUsers());
    setPassword(ScramMechanism.SCRAM_SHA_512, "ana", "secret");
    setPassword(ScramMechanism.SCRAM_SHA_256, "bob", "of scram");
    for (int i = 0; i < 2; i++) { // the second attempt uses the cache
      assertThat(plain(users, "ana", "secret")).isTrue();
      assertThat(plain(users, "ana", "a guess")).isFalse();
    }
    assertThat(plain(users, "bob", "configured")).isTrue();
    assertThat(plain(users, "bob", "of scram")).isFalse();
    assertThat(plain(users, "eve", "secret")).isFalse();
    assertThat(plain(users, "ana", "x".repeat(100_000))).isFalse();

    setPassword(ScramMechanism.SCRAM_SHA_512, "ana", "newer");
    assertThat(plain(users, "ana", "secret")).isFalse();
    assertThat(plain(users, "ana", "newer")).isTrue();
    passwords.clear();
    assertThat(plain(users, "ana", "newer")).isFalse();
  }

  private Map<ScramMechanism, Users> scramUsers() {
    return Stream.of(ScramMechanism.values())
        .collect(Collectors.toMap(each -> each, each -> new ScramUsers(each, credentials)));
  }

  private static boolean plain(Users users, String user, String password) {
    Outcome outcome =
        new SaslExchange("PLAIN", users, Credentials.NONE)
            .evaluate(("\0" + user + "\0" + password).getBytes(UTF_8));
    if (outcome instanceof Outcome.Rejected rejected) {
      assertThat(rejected.message())
          .isEqualTo("Authentication failed: Invalid username or password");
      assertThat(rejected.reason()).doesNotContain(password);
    }
    return outcome instanceof Outcome.Accepted;
  }

  /** Malformed tokens must be rejected, however their parsers handle them. */
  @Test
  @Seeded
  void rejectsMalformedTokens() {
    long seed = Seeds.single();
    Random random = new Random(seed);
    String[] parts = {
      "n,,", "n=", "r=", ",", "=", "a", "\0", "\1", "auth=Bearer ", "p=", "c=biws", "é"
    };
    Map<String, Users> all =
        Map.of(
            "PLAIN",
            new PlainUsers(Map.of(), scramUsers()),
            "SCRAM-SHA-256",
            new ScramUsers(ScramMechanism.SCRAM_SHA_256, credentials),
            "OAUTHBEARER",
            (_, _) -> "not signed");
    for (int round = 0; round < 3_000; round++) {
      StringBuilder token = new StringBuilder();
      int count = round % 100 == 0 ? 100_000 : random.nextInt(20);
      String only = random.nextBoolean() ? parts[random.nextInt(parts.length)] : null;
      for (int i = 0; i < count; i++) {
        token.append(only != null ? only : parts[random.nextInt(parts.length)]);
      }
      all.forEach((mechanism, users) -> {
        SaslExchange exchange = new SaslExchange(mechanism, users, Credentials.NONE);
        assertThat(exchange.evaluate(token.toString().getBytes(UTF_8)))
            .as("%s, seed %d", mechanism, seed)
            .isNotInstanceOf(Outcome.Accepted.class);
      });
    }
  }
}
