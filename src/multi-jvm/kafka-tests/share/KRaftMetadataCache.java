package kafka.server.metadata;

import io.milena.conformance.Nodes;
import org.apache.kafka.common.network.ListenerName;
import scala.collection.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** Lets the setup of ShareConsumerTest wait until its broker is running. */
public record KRaftMetadataCache(Nodes nodes) {

  public Seq<?> getAliveBrokerNodes(ListenerName listener) {
    return CollectionConverters.asScala(nodes.find(0).stream().toList());
  }
}
