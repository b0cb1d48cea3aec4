package io.milena.wire.schema;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.replication.ReplicaDirectory;
import io.milena.wire.PrivateClient;
import io.milena.wire.handler.ApiHandler;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.handler.records.BatchInspector;
import java.util.List;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.jspecify.annotations.Nullable;

/**
 * The registry as a node holds it: nothing is read, and no thread runs, before somebody needs a
 * schema. Any thread.
 */
public final class SchemaRegistry implements AutoCloseable {

  private final int nodeId;
  private final MetadataService metadata;
  private final PrivateClient nodes;
  private final Clock clock;
  private final SchemaAppendApi appends;

  private List<ApiHandler> apis = List.of();
  private boolean isClosed;
  private volatile @Nullable SchemaStore store;

  /**
   * @param nodes asks the others
   */
  public SchemaRegistry(
      int nodeId,
      MetadataService metadata,
      ReplicaDirectory replicas,
      PrivateClient nodes,
      Clock clock) {
    this.nodeId = nodeId;
    this.metadata = metadata;
    this.nodes = nodes;
    this.clock = clock;
    this.appends = new SchemaAppendApi(replicas);
  }

  /**
   * Says by which handlers this node is read, before it serves. One of them needs {@link
   * #validation}.
   */
  public synchronized void readBy(List<ApiHandler> handlers) {
    apis = handlers;
  }

  /** Checks records where their topic asks for it. */
  public BatchInspector validation() {
    return new ProduceValidation(metadata, this::store, clock);
  }

  /** What other nodes and commands ask of it. */
  public List<PrivateApi> apis() {
    return List.of(appends, new SchemaApi(this::store));
  }

  /** Its schemas. */
  public SchemaStore store() {
    SchemaStore present = store;
    return present == null ? open() : present;
  }

  private synchronized SchemaStore open() {
    SchemaStore opened = store;
    if (opened == null) {
      if (isClosed) {
        throw new LeaderNotAvailableException("this node stops: ask another");
      }
      opened =
          new SchemaStore(metadata, new Leaders(nodeId, metadata, nodes, apis, appends), clock);
      store = opened;
    }
    return opened;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (store != null) {
      store.close();
    }
  }
}
