package io.milena.network.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.milena.common.Clock;
import io.milena.security.TokenProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SignedTokensTest {

  private volatile TokenProvider provider;
  private volatile boolean isDown;
  private HttpServer server;
  private String url;

  @BeforeEach
  void startProvider() throws Exception {
    provider = new TokenProvider();
    server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::serveKeys);
    server.start();
    url = "http://127.0.0.1:%d/keys".formatted(server.getAddress().getPort());
    SaslConfig.allow(url);
  }

  @AfterEach
  void stopProvider() {
    server.stop(0);
  }

  @Test
  void theFirstLoginAfterAnOutageAtTheStartSucceeds() throws Exception {
    isDown = true;
    SignedTokens tokens = new SignedTokens(url, this::fetch, Clock.system());
    isDown = false;

    assertThat(tokens.validate(provider.token("milena", 10)).principalName()).isEqualTo("ana");
  }

  @Test
  void theFirstTokenOfANewKeyIsAccepted() throws Exception {
    SignedTokens tokens = new SignedTokens(url, this::fetch, Clock.system());
    provider = new TokenProvider("second");

    assertThat(tokens.validate(provider.token("milena", 10)).principalName()).isEqualTo("ana");
  }

  @Test
  void tokensWithoutAKeyWaitForAFifthOfTheTimeAtMost() {
    AtomicLong nowNanos = new AtomicLong();
    Clock clock =
        new Clock() {
          @Override
          public long wallClockMs() {
            return 0;
          }

          @Override
          public long monotonicNanos() {
            return nowNanos.get();
          }

          @Override
          public boolean sleep(Duration duration) {
            nowNanos.addAndGet(duration.toNanos());
            return true;
          }
        };
    SignedTokens tokens =
        new SignedTokens(
            url,
            () -> {
              throw new KafkaException(new IOException("Connection reset"));
            },
            clock);

    for (int i = 0; i < 100; i++) {
      assertThatThrownBy(() -> tokens.validate("forged"))
          .isInstanceOf(JwtValidatorException.class)
          .hasMessageContainingAll(url, "Connection reset");
    }

    assertThat(Duration.ofNanos(nowNanos.get())).isEqualTo(Duration.ofSeconds(2));
  }

  private JwtValidator fetch() {
    Map<String, Object> values =
        new ConfigDef()
            .withClientSaslSupport()
            .parse(
                Map.of(
                    SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
                    url,
                    SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE,
                    "milena",
                    SaslConfigs.SASL_OAUTHBEARER_EXPECTED_ISSUER,
                    TokenProvider.ISSUER));
    JwtValidator validator = new BrokerJwtValidator();
    validator.configure(
        values,
        "OAUTHBEARER",
        List.of(new AppConfigurationEntry("any", LoginModuleControlFlag.REQUIRED, Map.of())));
    return validator;
  }

  private void serveKeys(HttpExchange exchange) throws IOException {
    byte[] keys = provider.keys().getBytes(UTF_8);
    exchange.sendResponseHeaders(isDown ? 503 : 200, keys.length);
    try (var body = exchange.getResponseBody()) {
      body.write(keys);
    }
  }
}
