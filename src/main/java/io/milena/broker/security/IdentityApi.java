package io.milena.broker.security;

import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.security.UserWithGroups;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The IDENTITY API, which returns the principal and the groups of its caller. */
public final class IdentityApi extends RpcHandler<Empty, IdentityApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(PrivateApiKeys.IDENTITY, "IDENTITY", AccessLevel.USER, Empty.class, Response.class);

  /** Has the principal as ACLs name it, and the names of the groups in the client's token. */
  public record Response(String principal, List<String> groups) {}

  public IdentityApi() {
    super(RPC);
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    KafkaPrincipal principal = ((Caller) context).principal();
    return CompletableFuture.completedStage(
        new Response(principal.toString(), UserWithGroups.groupsOf(principal)));
  }
}
