package io.milena.broker.monitor.report;

import io.milena.broker.monitor.Backlog.Position;
import io.milena.monitor.report.BacklogFrames;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.replication.ReplicaDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles BACKLOGS, which reports consumer group lag in the partitions that this node leads to the
 * node that coordinates the groups.
 */
public final class BacklogApi extends SingleVersionApi {

  /** The only version. */
  static final short VERSION = 0;

  private final BacklogReader reader;

  public BacklogApi(ReplicaDirectory replicas) {
    super(PrivateApiKeys.BACKLOGS, "BACKLOGS", VERSION, AccessLevel.NODE);
    this.reader = new BacklogReader(replicas);
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    List<Position> positions;
    try {
      positions = BacklogFrames.positions(body);
    } catch (IOException wrong) {
      throw new MalformedFrameException("malformed list of committed offsets: " + wrong);
    }
    // Old batches may have to be read from disk, which must not block the network thread.
    return CompletableFuture.supplyAsync(
        () -> PrivateResponse.of(BacklogFrames.response(positions, reader.read(positions))),
        BacklogReader.THREADS);
  }
}
