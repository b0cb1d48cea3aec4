package io.milena.sql.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.junit.jupiter.api.Test;

class TokenCallbacksTest {

  private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;

  @Test
  void overlappingExchangesEachKeepTheTokenWithWhichTheyBegan() throws Exception {
    var tokens =
        Stream.iterate(1, i -> i + 1)
            .map(i -> new Credentials.Token("id" + i, "secret" + i))
            .iterator();
    var callbacks =
        new TokenCallbacks() {
          @Override
          protected Credentials.Token latest(Map<String, ?> jaasOptions) {
            return tokens.next();
          }
        };
    String[] mechanisms = {MECHANISM.mechanismName()};
    callbacks.configure(
        Map.of(),
        mechanisms[0],
        List.of(new AppConfigurationEntry("module", LoginModuleControlFlag.REQUIRED, Map.of())));
    try {
      SaslClient slow = Sasl.createSaslClient(mechanisms, null, "kafka", "a", Map.of(), callbacks);
      SaslClient fast = Sasl.createSaslClient(mechanisms, null, "kafka", "b", Map.of(), callbacks);
      byte[] slowStart = slow.evaluateChallenge(new byte[0]);

      assertAuthenticates(fast, fast.evaluateChallenge(new byte[0]), 2);
      assertAuthenticates(slow, slowStart, 1);
    } finally {
      callbacks.close();
    }
  }

  private static void assertAuthenticates(SaslClient client, byte[] start, int token)
      throws Exception {
    var credential = new ScramFormatter(MECHANISM).generateCredential("secret" + token, 4096);
    var server =
        new ScramSaslServer(
            MECHANISM,
            Map.of(),
            callbacks -> {
              var callback = (DelegationTokenCredentialCallback) callbacks[1];
              callback.tokenOwner("ana");
              callback.scramCredential(credential);
            });

    assertThat(start).asString().contains("n=id" + token);
    client.evaluateChallenge(
        server.evaluateResponse(client.evaluateChallenge(server.evaluateResponse(start))));
    assertThat(client.isComplete()).isTrue();
  }
}
