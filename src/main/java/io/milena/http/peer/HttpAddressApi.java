package io.milena.http.peer;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The HTTP_ADDRESS API, which returns this node's HTTP address to another node or an authenticated
 * client. The response is {@code HOST:PORT} in UTF-8, or empty if the node has no HTTP port.
 */
public final class HttpAddressApi extends SingleVersionApi {

  private final Supplier<String> address;

  /**
   * Creates the handler.
   *
   * @param address the advertised address, such as {@code node-1.example:8080}, prefixed with
   *     https:// if it uses TLS; or empty
   */
  public HttpAddressApi(Supplier<String> address) {
    super(PrivateApiKeys.HTTP_ADDRESS, "HTTP_ADDRESS", (short) 0, AccessLevel.USER);
    this.address = address;
  }

  /**
   * Requests a node's HTTP address.
   *
   * @return {@code http://HOST:PORT} or {@code https://HOST:PORT}; empty if it has no HTTP port
   */
  public static Optional<String> request(
      PrivateClient client, InetSocketAddress node, int timeoutMs) throws IOException {
    ByteBuffer response =
        client.call(
            node, PrivateApiKeys.HTTP_ADDRESS, (short) 0, ByteBuffer.allocate(0), timeoutMs);
    return Optional.of(StandardCharsets.UTF_8.decode(response).toString())
        .filter(address -> !address.isEmpty())
        .map(address -> address.contains("://") ? address : "http://" + address);
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateResponse.of(address.get().getBytes(StandardCharsets.UTF_8)));
  }
}
