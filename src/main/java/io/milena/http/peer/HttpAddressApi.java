package io.milena.http.peer;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The HTTP_ADDRESS API, which returns this node's HTTP address to another node or an authenticated
 * client.
 */
public final class HttpAddressApi extends RpcHandler<Empty, HttpAddressApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.HTTP_ADDRESS,
          "HTTP_ADDRESS",
          AccessLevel.USER,
          Empty.class,
          Response.class);

  /** Has {@code HOST:PORT}, or an empty string if the node has no HTTP port. */
  public record Response(String address) {}

  private final Supplier<String> address;

  /**
   * Creates the handler.
   *
   * @param address the advertised address, such as {@code node-1.example:8080}, prefixed with
   *     https:// if it uses TLS; or empty
   */
  public HttpAddressApi(Supplier<String> address) {
    super(RPC);
    this.address = address;
  }

  /**
   * Requests a node's HTTP address.
   *
   * @return {@code http://HOST:PORT} or {@code https://HOST:PORT}; empty if it has no HTTP port
   */
  public static Optional<String> request(
      PrivateClient client, InetSocketAddress node, int timeoutMs) throws IOException {
    return Optional.of(RPC.query(client, node, Empty.BODY, timeoutMs).address())
        .filter(address -> !address.isEmpty())
        .map(address -> address.contains("://") ? address : "http://" + address);
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(new Response(address.get()));
  }
}
