package io.milena.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.LogCapture;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.security.SaslHandlers;
import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.Credentials;
import io.milena.network.sasl.SaslConfig;
import io.milena.network.settings.ListenerSecurity;
import io.milena.security.ServerPlugins;
import io.milena.security.oidc.OidcSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests how a SASL listener handles input before and after authentication. */
@Timeout(120)
@Isolated("asserts on the warnings of all listeners")
class SaslListenerTest {

  private static final byte[] ANA = "\0ana\0secret".getBytes(UTF_8);
  private static final short PRIVATE_KEY = PrivateApi.KEY_MIN + 7;

  private final AtomicInteger served = new AtomicInteger();
  private final LogCapture warnings = LogCapture.ofListeners();
  private final ManualClock sessionClock = new ManualClock();
  private WireServer server;

  private static Map<String, String> settings(String more) {
    Map<String, String> settings = new HashMap<>();
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("connections.max.reauth.ms", "60000");
    settings.put("sasl.server.max.receive.size", "10000");
    settings.put("connection.failed.authentication.delay.ms", "1");
    settings.put(
        "plain.sasl.jaas.config",
        PlainLoginModule.class.getName() + " required user_ana=\"secret\" " + more + ";");
    return settings;
  }

  @BeforeEach
  void start() throws IOException {
    List<io.milena.network.handler.ApiHandler> handlers = new ArrayList<>(SaslHandlers.all());
    handlers.add(
        ScriptedHandler.responding(
            ApiKeys.HEARTBEAT,
            (context, _) -> {
              assertThat(context.principal().getName()).isEqualTo("ana");
              served.incrementAndGet();
              return new HeartbeatResponseData();
            }));
    PrivateApi ofNodes =
        new PrivateApi() {
          @Override
          public short key() {
            return PRIVATE_KEY;
          }

          @Override
          public String name() {
            return "SCRIPTED";
          }

          @Override
          public AccessLevel accessLevel() {
            return AccessLevel.JOINING_NODE;
          }

          @Override
          public short minVersion() {
            return 0;
          }

          @Override
          public short maxVersion() {
            return 0;
          }

          @Override
          public CompletionStage<? extends PrivateResponse> handle(
              ConnectionContext context, short version, ByteBuffer body) {
            served.incrementAndGet();
            return CompletableFuture.completedFuture(PrivateResponse.of(new byte[] {1}));
          }
        };
    server =
        WireServer.accept(
            new ListenerSecurity(
                null,
                SaslConfig.authenticator(
                    "SASL",
                    settings(""),
                    OidcSettings.NONE,
                    Credentials.NONE,
                    ServerPlugins.on(""),
                    sessionClock),
                null,
                false),
            PeerSecurity.NONE,
            WireServer.config(),
            Clock.system(),
            handlers,
            List.of(ofNodes));
    server.server.start();
  }

  @AfterEach
  void stop() {
    server.close();
    warnings.close();
  }

  private static byte[] handshake(int version) {
    return WireClient.frame(
        ApiKeys.SASL_HANDSHAKE, version, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
  }

  private static byte[] authenticate(byte[] token) {
    return WireClient.frame(
        ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateRequestData().setAuthBytes(token));
  }

  private static byte[] heartbeat() {
    return WireClient.frame(ApiKeys.HEARTBEAT, 4, 3, new HeartbeatRequestData());
  }

  private static void agree(WireClient client, int version) throws IOException {
    client.send(handshake(version));
    SaslHandshakeResponseData response =
        client.receive(ApiKeys.SASL_HANDSHAKE, version, 1, new SaslHandshakeResponseData());
    assertThat(response.errorCode()).isZero();
  }

  private static void isServed(WireClient client) throws IOException {
    client.send(heartbeat());
    client.receive(ApiKeys.HEARTBEAT, 4, 3, new HeartbeatResponseData());
  }

  private void isServedAfterLogin() throws IOException {
    try (WireClient client = server.connect()) {
      agree(client, 1);
      client.send(authenticate(ANA));
      SaslAuthenticateResponseData response =
          client.receive(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateResponseData());
      assertThat(response.errorCode()).isZero();
      isServed(client);
    }
  }

  @Test
  void requestsAfterAuthenticationRunAsTheUser() throws Exception {
    isServedAfterLogin();
    assertThat(served).hasValue(1);
  }

  /** Clients sent raw tokens before KIP-152. */
  @Test
  void acceptsRawSaslTokens() throws Exception {
    try (WireClient client = server.connect()) {
      agree(client, 0);
      client.send(ByteBuffer.allocate(4 + ANA.length).putInt(ANA.length).put(ANA).array());
      assertThat(client.receive().remaining()).isZero();
      isServed(client);
    }
    try (WireClient client = server.connect()) {
      agree(client, 0);
      client.send(new byte[] {0, 0, 0, 1, 'x', 0, 0, 0, 1, 'y'});
      assertThat(client.isClosedByServer()).isTrue();
    }
  }

  @Test
  void failedAuthenticationReturnsErrorAndClosesConnection() throws Exception {
    try (WireClient client = server.connect()) {
      agree(client, 1);
      client.send(authenticate("\0ana\0wrong".getBytes(UTF_8)));
      SaslAuthenticateResponseData response =
          client.receive(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateResponseData());
      assertThat(response.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
      assertThat(client.isClosedByServer()).isTrue();
    }
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("127.0.0.1", "'ana' failed to authenticate with PLAIN", "the password is wrong");
  }

  @Test
  void unauthenticatedRequestClosesConnection() throws Exception {
    try (WireClient client = server.connect()) {
      client.send(heartbeat());
      assertThat(client.isClosedByServer()).isTrue();
    }
    assertThat(served).hasValue(0);
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("Heartbeat", "before authenticating", "security.protocol");
  }

  @Test
  void doesNotBufferLargeMessageFromUnauthenticatedClient() throws Exception {
    try (WireClient client = server.connect()) {
      agree(client, 1);
      client.send(authenticate(new byte[5_000]));
      assertThat(client.isClosedByServer()).isTrue();
    }
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("SASL message of 5000 bytes");
  }

  /** The server must not allocate the size that the frame announces. */
  @Test
  void limitsFrameSizeBeforeAuthentication() throws Exception {
    try (WireClient client = server.connect()) {
      client.send(ByteBuffer.allocate(4).putInt(10_001).array());
      assertThat(client.isClosedByServer()).isTrue();
    }
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("10001", "sasl.server.max.receive.size");
    try (WireClient client = server.connect()) {
      agree(client, 1);
      client.send(authenticate(ANA));
      client.receive(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateResponseData());
      client.send(
          WireClient.frame(
              ApiKeys.HEARTBEAT, 4, 3, new HeartbeatRequestData().setGroupId("g".repeat(20_000))));
      client.receive(ApiKeys.HEARTBEAT, 4, 3, new HeartbeatResponseData());
    }
  }

  @Test
  void countsExpiredSessionsAndFailedReauthentications() throws Exception {
    try (WireClient expiring = server.connect();
        WireClient failing = server.connect()) {
      for (WireClient client : List.of(expiring, failing)) {
        agree(client, 1);
        client.send(authenticate(ANA));
        client.receive(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateResponseData());
      }
      sessionClock.advanceMs(60_001);
      expiring.send(heartbeat());
      assertThat(expiring.isClosedByServer()).isTrue();
      agree(failing, 1);
      failing.send(authenticate("\0ana\0wrong".getBytes(UTF_8)));
      failing.receive(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateResponseData());
      assertThat(failing.isClosedByServer()).isTrue();
    }
    List<LoopReport> loops = server.server.loopReports().get();
    assertThat(loops.stream().mapToLong(LoopReport::expiredSessions).sum()).isOne();
    assertThat(
            loops.stream()
                .flatMap(loop -> loop.listeners().values().stream())
                .mapToLong(LoopReport.Listener::failedReauthentications)
                .sum())
        .isOne();
  }

  @Test
  void servesNodesAfterAuthentication() throws Exception {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
    assertThat(roundTrip(joiningNode("username=\"ana\" password=\"secret\""), address).remaining())
        .isOne();
    assertThat(
            roundTrip(PrivateClient.ofNode(PeerSecurity.NONE, WireServer.GUARD.secret()), address)
                .remaining())
        .as("a node of the cluster")
        .isOne();

    assertThatThrownBy(() -> roundTrip(PrivateClient.ANONYMOUS, address))
        .hasMessageContaining("closed");
    assertThatThrownBy(() -> roundTrip(joiningNode(""), address))
        .hasMessageContaining("listener.name.sasl.plain.sasl.jaas.config");
    assertThatThrownBy(() -> roundTrip(joiningNode("username=\"ana\" password=\"x\""), address))
        .hasMessageContaining("authentication failed for 'ana'")
        .hasMessageContaining("Invalid username or password");
    assertThat(served).hasValue(2);
  }

  @Test
  void aPluginProvidesThePasswordOfAJoiningNode() throws Exception {
    Map<String, String> settings = new HashMap<>(settings("username=\"ana\" password=\"SECRET\""));
    settings.put("sasl.client.callback.handler.class", LowerCasePassword.class.getName());
    PrivateClient node =
        PrivateClient.ofNonMember(
            PeerSecurity.NONE, SaslConfig.ofJoiningNode("SASL", settings, ServerPlugins.on("")));
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
    assertThat(roundTrip(node, address).remaining()).isOne();

    settings.put("sasl.mechanism.inter.broker.protocol", "GSSAPI");
    assertThatThrownBy(() -> SaslConfig.ofJoiningNode("SASL", settings, ServerPlugins.on("")))
        .hasMessageContaining("applies only to PLAIN and SCRAM");
  }

  public static final class LowerCasePassword extends SaslClientCallbackHandler {
    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      super.handle(callbacks);
      for (Callback callback : callbacks) {
        if (callback instanceof PasswordCallback it) {
          it.setPassword(new String(it.getPassword()).toLowerCase(Locale.ROOT).toCharArray());
        }
      }
    }
  }

  private static PrivateClient joiningNode(String jaas) {
    return PrivateClient.ofNonMember(
        PeerSecurity.NONE, SaslConfig.ofJoiningNode("SASL", settings(jaas), ServerPlugins.on("")));
  }

  private static ByteBuffer roundTrip(PrivateClient client, InetSocketAddress address)
      throws IOException {
    return client.call(address, PRIVATE_KEY, (short) 0, ByteBuffer.allocate(0), 20_000);
  }

  /** Sends complete requests, partial requests and noise in any order. None may reach a handler. */
  @Test
  @Seeded
  void servesNothingBeforeAuthentication() throws Exception {
    long seed = Seeds.single();
    Random random = new Random(seed);
    byte[][] frames = {
      handshake(0),
      handshake(1),
      authenticate("\0ana\0wrong".getBytes(UTF_8)),
      heartbeat(),
      {0, 0, 0, 8, PRIVATE_KEY >> 8, (byte) PRIVATE_KEY, 0, 0, 0, 0, 0, 0},
      {0, 0, 0, 0},
      {0, 0, 0, 1, 0}
    };
    for (int round = 0; round < 1_000; round++) {
      try (WireClient client = server.connect()) {
        for (int i = random.nextInt(5); i >= 0; i--) {
          byte[] frame = frames[random.nextInt(frames.length)].clone();
          if (random.nextInt(3) == 0) {
            frame[random.nextInt(frame.length)] = (byte) random.nextInt();
          }
          client.send(frame);
        }
        client.closeOutput();
        while (!client.isClosedByServer()) {
          // Discard the response bytes.
        }
      } catch (SocketException closed) {
        // The server closed the connection during the send, as expected for most inputs.
      }
      assertThat(served).as("seed %d, round %d", seed, round).hasValue(0);
    }
    isServedAfterLogin();
  }
}
