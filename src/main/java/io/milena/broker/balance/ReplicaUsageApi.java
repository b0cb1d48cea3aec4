package io.milena.broker.balance;

import io.milena.broker.nodes.LogDirectories;
import io.milena.broker.peer.PeerCalls;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.Volume;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.io.IOException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles REPLICA_USAGE, and collects the responses of all nodes. */
public final class ReplicaUsageApi
    extends RpcHandler<ReplicaUsageApi.Request, ReplicaUsageApi.Response> implements UsageSource {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.REPLICA_USAGE,
          "REPLICA_USAGE",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaUsageApi.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  record Request(boolean withReplicas) {}

  record Response(Collection<Volume> volumes, Map<Uuid, List<Usage>> byTopicId) {}

  private record Usage(
      int partition, long sizeBytes, boolean hasRecentLongLock, boolean hasUnrepairedCorruption) {}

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
    super(RPC);
    this.replicas = replicas;
    this.directories = directories;
    this.peers = peers;
    this.executor = executor;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return CompletableFuture.supplyAsync(
        () -> new Response(volumes(), request.withReplicas() ? usageByTopicId() : Map.of()),
        executor);
  }

  private Map<Uuid, List<Usage>> usageByTopicId() {
    return replicas.all().stream()
        .collect(
            Collectors.groupingBy(
                Replica::topicId, Collectors.mapping(ReplicaUsageApi::usage, Collectors.toList())));
  }

  private static Usage usage(Replica replica) {
    return new Usage(
        replica.partition().partition(),
        replica.view().log().sizeBytes(),
        replica.served().hasRecentLongLock(),
        replica.hasUnrepairedCorruption());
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
    Map<Integer, CompletableFuture<Response>> responses = new TreeMap<>();
    for (int node : image.nodes().keySet()) {
      if (image.canLead(node)) {
        responses.put(
            node, peers.call(node, RPC, new Request(withReplicas), TIMEOUT).toCompletableFuture());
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

  private static void add(ClusterUsage usage, int node, CompletableFuture<Response> response) {
    if (response.isCompletedExceptionally()) {
      LOG.debug("Node {} did not report its usage: {}", node, response.exceptionNow().toString());
      return;
    }
    usage.addNode(node, List.copyOf(response.join().volumes()));
    response
        .join()
        .byTopicId()
        .forEach((topicId, replicas) -> {
          for (Usage each : replicas) {
            usage.addReplica(
                node, topicId, each.partition(), each.sizeBytes(), each.hasRecentLongLock());
            if (each.hasUnrepairedCorruption()) {
              usage.addCorruptReplica(node, topicId, each.partition());
            }
          }
        });
  }
}
