package io.milena.broker.nodes;

import io.milena.broker.monitor.health.QuarantinedLogs;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** QUARANTINED_LOGS: lists the logs that this node has set aside for the operator. */
public final class QuarantinedLogsApi extends RpcHandler<Empty, QuarantinedLogs> {

  public static final Rpc<Empty, QuarantinedLogs> RPC =
      Rpc.of(
          PrivateApiKeys.QUARANTINED_LOGS,
          "QUARANTINED_LOGS",
          AccessLevel.CLIENT,
          Empty.class,
          QuarantinedLogs.class);

  private final Supplier<List<Path>> quarantined;
  private final Executor io;
  private CompletableFuture<QuarantinedLogs> listing =
      CompletableFuture.completedFuture(QuarantinedLogs.of(List.of()));

  /**
   * @param quarantined lists the log directories, and may block
   * @param io runs the listing
   */
  public QuarantinedLogsApi(Supplier<List<Path>> quarantined, Executor io) {
    super(RPC);
    this.quarantined = quarantined;
    this.io = io;
  }

  /** Concurrent requests share one listing, so that they occupy at most one I/O thread. */
  @Override
  protected synchronized CompletionStage<QuarantinedLogs> respond(
      ConnectionContext context, Empty request) {
    if (listing.isDone()) {
      listing = CompletableFuture.supplyAsync(() -> QuarantinedLogs.of(quarantined.get()), io);
    }
    return listing;
  }
}
