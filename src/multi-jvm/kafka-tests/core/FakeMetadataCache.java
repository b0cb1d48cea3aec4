package kafka.server;

import io.milena.conformance.NodeHandle;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord.BrokerEndpoint;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.common.KRaftVersion;
import org.mockito.AdditionalAnswers;

/** Kafka's own cache, which is filled from a node's metadata for each call. */
final class FakeMetadataCache {

  private FakeMetadataCache() {}

  static KRaftMetadataCache of(int id, Supplier<NodeHandle> node) {
    return Fakes.proxy(
        KRaftMetadataCache.class,
        call -> {
          var cache = new KRaftMetadataCache(id, () -> KRaftVersion.KRAFT_VERSION_1);
          cache.setImage(image(node.get()));
          return AdditionalAnswers.delegatesTo(cache).answer(call);
        });
  }

  private static MetadataImage image(NodeHandle node) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    short version = node.metadataVersion();
    delta.replay(new FeatureLevelRecord().setName("metadata.version").setFeatureLevel(version));
    node.brokers().forEach(broker -> addBroker(delta, broker));
    node.controllers()
        .forEach(id -> delta.replay(new RegisterControllerRecord().setControllerId(id)));
    node.topics().forEach((name, topic) -> addTopic(delta, name, topic));
    for (ConfigResource.Type type : ConfigResource.Type.values()) {
      for (var it : node.configs(type.name()).entrySet()) {
        var record = new ConfigRecord().setResourceType(type.id()).setResourceName(it.getKey());
        it.getValue().forEach((name, value) -> delta.replay(record.setName(name).setValue(value)));
      }
    }
    return delta.apply(MetadataProvenance.EMPTY);
  }

  private static void addBroker(MetadataDelta delta, NodeHandle.Broker broker) {
    var record = new RegisterBrokerRecord().setBrokerId(broker.id()).setBrokerEpoch(broker.epoch());
    for (var port : broker.ports().entrySet()) {
      var endpoint = new BrokerEndpoint().setName(port.getKey()).setHost("localhost");
      record.endPoints().add(endpoint.setPort(port.getValue()));
    }
    delta.replay(record.setFenced(broker.isFenced()).setRack(broker.rack()));
  }

  private static void addTopic(MetadataDelta delta, String name, NodeHandle.Topic topic) {
    Uuid id = Uuid.fromString(topic.id());
    delta.replay(new TopicRecord().setName(name).setTopicId(id));
    int index = 0;
    for (NodeHandle.Partition it : topic.partitions()) {
      delta.replay(
          new PartitionRecord()
              .setTopicId(id)
              .setPartitionId(index++)
              .setReplicas(it.replicas())
              .setIsr(it.isr())
              .setLeader(it.leader())
              .setLeaderEpoch(it.leaderEpoch()));
    }
  }
}
