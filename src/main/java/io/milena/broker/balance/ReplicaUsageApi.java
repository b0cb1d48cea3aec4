package io.milena.broker.balance;

import io.milena.broker.nodes.LogDirectories;
import io.milena.broker.peer.PeerCalls;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.Volume;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles REPLICA_USAGE, and collects the responses of all nodes.
 *
 * <pre>
 * request   with replicas bool
 * response  count · (total bytes, used bytes)...
 *           · count · (topic ID, count · (partition, size in bytes, has long jobs bool,
 *                                         has unrepaired corruption bool)...)...
 * </pre>
 */
public final class ReplicaUsageApi extends SingleVersionApi implements UsageSource {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaUsageApi.class);
  private static final short VERSION = 0;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ReplicaDirectory replicas;
  private final LogDirectories directories;
  private final PeerCalls peers;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor runs tasks that block on disks or take long
   */
  public ReplicaUsageApi(
      ReplicaDirectory replicas, LogDirectories directories, PeerCalls peers, Executor executor) {
    super(PrivateApiKeys.REPLICA_USAGE, "REPLICA_USAGE", VERSION, AccessLevel.NODE);
    this.replicas = replicas;
    this.directories = directories;
    this.peers = peers;
    this.executor = executor;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    if (body.remaining() != 1) {
      throw new MalformedFrameException("a REPLICA_USAGE request that is not one byte long");
    }
    boolean withReplicas = body.get() != 0;
    return CompletableFuture.supplyAsync(() -> PrivateResponse.of(encode(withReplicas)), executor);
  }

  private byte[] encode(boolean withReplicas) {
    BytesWriter out = new BytesWriter();
    out.list(
        volumes(),
        volume -> {
          out.number(volume.totalBytes());
          out.number(volume.usedBytes());
        });
    Map<Uuid, List<Replica>> byTopic =
        withReplicas
            ? replicas.all().stream().collect(Collectors.groupingBy(Replica::topicId))
            : Map.of();
    out.list(
        byTopic.entrySet(),
        topic -> {
          out.uuid(topic.getKey());
          out.list(topic.getValue(), replica -> write(out, replica));
        });
    return out.toByteArray();
  }

  private static void write(BytesWriter out, Replica replica) {
    out.number(replica.partition().partition());
    out.number(replica.view().log().sizeBytes());
    out.bool(replica.served().hasRecentLongJob());
    out.bool(replica.hasUnrepairedCorruption());
  }

  /** Returns the volumes that receive new logs, or all usable ones if the node is cordoned. */
  private Collection<Volume> volumes() {
    List<LogDirectories.LogDirectory> usable =
        directories.list().stream().filter(each -> each.error() == Errors.NONE).toList();
    boolean isCordoned = usable.stream().allMatch(LogDirectories.LogDirectory::isCordoned);
    Map<FileStore, Volume> volumes = new HashMap<>();
    for (LogDirectories.LogDirectory each : usable) {
      try {
        if (isCordoned || !each.isCordoned()) {
          volumes.put(
              Files.getFileStore(Path.of(each.path())),
              new Volume(each.totalBytes(), each.totalBytes() - each.usableBytes()));
        }
      } catch (IOException failure) {
        LOG.debug("Log directory {} has just failed: {}", each.path(), failure.toString());
      }
    }
    return volumes.values();
  }

  @Override
  public <T> CompletionStage<T> collect(
      MetadataImage image, boolean withReplicas, Function<ClusterUsage, T> then) {
    Map<Integer, CompletableFuture<ByteBuffer>> responses = new TreeMap<>();
    for (int node : image.nodes().keySet()) {
      if (image.canLead(node)) {
        ByteBuffer request = ByteBuffer.wrap(new byte[] {(byte) (withReplicas ? 1 : 0)});
        responses.put(
            node, peers.call(node, key(), VERSION, request, TIMEOUT).toCompletableFuture());
      }
    }
    return CompletableFuture.allOf(responses.values().toArray(CompletableFuture[]::new))
        .handleAsync(
            (_, _) -> {
              ClusterUsage usage = new ClusterUsage(image);
              responses.forEach((node, response) -> add(usage, node, response));
              return then.apply(usage);
            },
            executor);
  }

  private static void add(ClusterUsage usage, int node, CompletableFuture<ByteBuffer> response) {
    if (response.isCompletedExceptionally()) {
      LOG.debug("Node {} did not report its usage: {}", node, response.exceptionNow().toString());
      return;
    }
    BytesReader in = new BytesReader(Utils.toArray(response.join()), "The REPLICA_USAGE response");
    usage.addNode(node, in.list(() -> new Volume(in.number(), in.number())));
    for (int topics = in.count(); topics > 0; topics--) {
      Uuid topicId = in.uuid();
      for (int left = in.count(); left > 0; left--) {
        int partition = in.int32();
        usage.addReplica(node, topicId, partition, in.number(), in.bool());
        if (in.bool()) {
          usage.addCorruptReplica(node, topicId, partition);
        }
      }
    }
  }
}
