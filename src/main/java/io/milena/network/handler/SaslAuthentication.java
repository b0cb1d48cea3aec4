package io.milena.network.handler;

import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;

/**
 * The SASL authentication of one connection (KIP-43, KIP-152). Methods are called on its network
 * thread. A failure response is deliberately delayed, and then the connection is closed.
 */
public interface SaslAuthentication {

  /** Negotiates the mechanism for the initial authentication or a re-authentication (KIP-368). */
  CompletionStage<SaslHandshakeResponseData> handshake(
      ConnectionContext connection, SaslHandshakeRequestData request, short version);

  /** Evaluates the client's next SASL token and returns the server's. */
  CompletionStage<SaslAuthenticateResponseData> authenticate(
      ConnectionContext connection, SaslAuthenticateRequestData request);
}
