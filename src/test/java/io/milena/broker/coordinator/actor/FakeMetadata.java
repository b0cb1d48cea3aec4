package io.milena.broker.coordinator.actor;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.image.NodesImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.pcollections.HashTreePMap;
import org.pcollections.TreePVector;

/**
 * A metadata service for a single node with ID 1 that leads all partitions. Commands are decided
 * immediately.
 */
public final class FakeMetadata implements MetadataService {

  public static final int NODE_ID = 1;

  private final List<MetadataListener> listeners = new CopyOnWriteArrayList<>();
  private final List<MetadataCommand<?>> commands = new CopyOnWriteArrayList<>();
  private volatile MetadataImage image;

  public FakeMetadata() {
    NodeImage node =
        new NodeImage(
            NODE_ID,
            Uuid.randomUuid(),
            1,
            List.of(new Endpoint("PLAINTEXT", "broker.example", 9092, "PLAINTEXT")),
            new NodeImage.ClusterAddress("broker.example", 19092),
            Optional.empty(),
            List.of(),
            false,
            false,
            false,
            Map.of(),
            0,
            NodeRole.COMBINED);
    MetadataImage empty = MetadataImage.EMPTY;
    image =
        new MetadataImage(
            1,
            Optional.of(Uuid.randomUuid()),
            NodesImage.EMPTY.plus(node),
            empty.topics(),
            HashTreePMap.singleton(0, set(NODE_ID, 0)),
            empty.configs(),
            empty.features(),
            empty.security(),
            empty.balance(),
            new MetadataImage.Next(0, 1, 2));
  }

  private static ReplicaSetImage set(int leader, int epoch) {
    return TestReplicaSets.of(0, List.of(NODE_ID), leader, epoch, List.of(NODE_ID)).build();
  }

  public TopicImage createTopic(String name, int partitionCount) {
    return put(name, Uuid.randomUuid(), partitionCount);
  }

  public void addPartitions(String name, int partitionCount) {
    var _ = put(name, image.topic(name).id(), partitionCount);
  }

  private TopicImage put(String name, Uuid id, int partitionCount) {
    List<PartitionImage> partitions = new ArrayList<>();
    for (int i = 0; i < partitionCount; i++) {
      partitions.add(new PartitionImage(i, 0));
    }
    TopicImage topic = new TopicImage(name, id, TreePVector.from(partitions), false);
    MetadataImage it = image;
    publish(
        topic.id(),
        new MetadataImage(
            it.appliedIndex() + 1,
            it.clusterId(),
            it.registrations(),
            it.topics().plus(topic),
            it.replicaSets(),
            it.configs(),
            it.features(),
            it.security(),
            it.balance(),
            it.next()));
    return topic;
  }

  public void deleteTopic(String name) {
    MetadataImage it = image;
    TopicImage topic = it.topic(name);
    publish(
        topic.id(),
        new MetadataImage(
            it.appliedIndex() + 1,
            it.clusterId(),
            it.registrations(),
            it.topics().minus(topic),
            it.replicaSets(),
            it.configs(),
            it.features(),
            it.security(),
            it.balance(),
            it.next()));
  }

  private void publish(Uuid topicId, MetadataImage newer) {
    image = newer;
    MetadataDelta delta = new MetadataDelta(Set.of(topicId), Set.of(), Set.of(), Set.of());
    listeners.forEach(listener -> listener.onImage(delta, newer));
  }

  public List<MetadataCommand<?>> commands() {
    return commands;
  }

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  @SuppressWarnings("unchecked")
  public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
    commands.add(command);
    if (!(command instanceof MetadataCommand.CreateTopics create)) {
      throw new UnsupportedOperationException(command.toString());
    }
    MetadataCommand.NewTopic topic = create.topics().getFirst();
    TopicImage created = createTopic(topic.name(), topic.partitionCount());
    return CompletableFuture.completedFuture(
        (R)
            new MetadataReply.TopicsCreated(
                List.of(
                    new MetadataReply.TopicCreated(
                        topic.name(),
                        Errors.NONE,
                        "",
                        Optional.of(created.id()),
                        topic.partitionCount(),
                        topic.replicationFactor()))));
  }

  @Override
  public void subscribe(MetadataListener listener) {
    listeners.add(listener);
  }
}
