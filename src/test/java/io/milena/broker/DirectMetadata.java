package io.milena.broker;

import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.HealthyNodes;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage.Endpoint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * A single-node metadata quorum that uses the real metadata logic without Raft and applies each
 * command immediately. A test can hold commands back to observe what happens while they are
 * pending.
 */
public final class DirectMetadata implements MetadataService {

  public static final Uuid CLUSTER = new Uuid(7, 7);
  public static final String LISTENER = "PLAINTEXT";
  public static final String OTHER_LISTENER = "EXTERNAL";

  private final List<MetadataListener> listeners = new ArrayList<>();
  private final Queue<Runnable> held = new ArrayDeque<>();
  private final List<MetadataCommand<?>> commands = new ArrayList<>();
  private final Map<String, String> nodeConfig;
  private MetadataImage image = MetadataImage.EMPTY;
  private long nextTopicId = 100;
  private boolean holding;

  public DirectMetadata(Map<String, String> nodeConfig) {
    this.nodeConfig = nodeConfig;
  }

  /**
   * Returns a service with nodes 1 to {@code count}, each with both listeners. Node 1 is in rack
   * r1.
   */
  public static DirectMetadata withNodes(int count) {
    DirectMetadata metadata = new DirectMetadata(Map.of());
    for (int id = 1; id <= count; id++) {
      metadata.startNode(id);
    }
    return metadata;
  }

  public void startNode(int id) {
    startNode(
        id,
        List.of(
            new Endpoint(LISTENER, "inside" + id, 9000 + id, LISTENER),
            new Endpoint(OTHER_LISTENER, "outside" + id, 9100 + id, LISTENER)));
  }

  public void startNode(int id, List<Endpoint> endpoints) {
    startNode(id, endpoints, Map.of());
  }

  /** Starts a node that reports settings when it registers. */
  public void startNode(int id, List<Endpoint> endpoints, Map<String, String> settings) {
    long nodeEpoch =
        now(new MetadataCommand.RegisterNode(
                id,
                new Uuid(1, id),
                CLUSTER,
                endpoints,
                new io.milena.metadata.image.NodeImage.ClusterAddress("localhost", 19092),
                id == 1 ? Optional.of("r1") : Optional.empty(),
                List.of(new Uuid(3, id)),
                false,
                false,
                ClusterFeatures.ofThisRelease(),
                0,
                settings,
                null,
                false))
            .nodeEpoch();
    now(new MetadataCommand.UnfenceNode(id, nodeEpoch));
  }

  public void startController(int id) {
    startNode(
        id,
        List.of(new Endpoint(LISTENER, "controller" + id, 9093, LISTENER)),
        Map.of("process.roles", "controller"));
  }

  public void fenceNode(int id) {
    now(new MetadataCommand.FenceNode(id, nodeEpoch(id)));
  }

  public long nodeEpoch(int id) {
    return Objects.requireNonNull(image.members().get(id)).nodeEpoch();
  }

  /** Creates a topic; returns its id. */
  public Uuid topic(String name, int partitions, int replicationFactor) {
    return now(new MetadataCommand.CreateTopics(
            List.of(new NewTopic(name, partitions, replicationFactor, Map.of(), Map.of(), false)),
            false))
        .topics()
        .getFirst()
        .topicId()
        .orElseThrow();
  }

  /** Holds back subsequent commands until {@link #release()} is called. */
  public void hold() {
    holding = true;
  }

  /** Applies the held commands and stops holding back new ones. */
  public void release() {
    holding = false;
    while (!held.isEmpty()) {
      held.remove().run();
    }
  }

  /** Returns all submitted commands in order. */
  public List<MetadataCommand<?>> commands() {
    return commands;
  }

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
    commands.add(command);
    if (!holding) {
      return CompletableFuture.completedFuture(now(command));
    }
    CompletableFuture<R> reply = new CompletableFuture<>();
    held.add(() -> reply.complete(now(command)));
    return reply;
  }

  /** Returns a service on which every command times out. */
  public MetadataService withoutLeader() {
    return new MetadataService() {
      @Override
      public MetadataImage image() {
        return image;
      }

      @Override
      public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
        return CompletableFuture.failedStage(new TimeoutException("no metadata leader"));
      }

      @Override
      public void subscribe(MetadataListener listener) {}
    };
  }

  @SuppressWarnings("unchecked")
  private <R extends MetadataReply> R now(MetadataCommand<R> command) {
    Decision<?> decision =
        MetadataCore.decide(
            image, command, new DecisionContext(nodeConfig, () -> new Uuid(5, nextTopicId++)));
    if (!decision.records().isEmpty()) {
      MetadataReplay.Applied applied =
          MetadataReplay.apply(image, image.appliedIndex() + 1, decision.records());
      image = applied.image();
      MetadataDelta delta = applied.delta();
      listeners.forEach(listener -> listener.onImage(delta, image));
    }
    HealthyNodes.nextCommand(image).ifPresent(this::now);
    return (R) decision.reply();
  }

  @Override
  public void subscribe(MetadataListener listener) {
    listeners.add(listener);
  }
}
