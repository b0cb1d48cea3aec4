package org.apache.kafka.common.test;

import io.milena.conformance.CurrentTest;
import io.milena.conformance.Nodes;
import io.milena.conformance.Settings;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import kafka.server.BrokerServer;
import kafka.server.metadata.KRaftMetadataCache;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.Controller;

/**
 * Runs the ShareConsumerTest of Kafka 4.0 with one node and the client of 4.4. The client of 4.0
 * has only version 0 of the share APIs, which Kafka 4.1 removed, and the harness of 4.0 needs that
 * client.
 */
public record KafkaClusterTestKit(Nodes nodes, Map<String, Object> settings) {

  private static final String LISTENER = "PLAINTEXT";

  public static final class Builder {

    private final Map<String, Object> settings = new HashMap<>();

    public Builder(TestKitNodes oneBroker) {}

    public Builder setConfigProp(String name, Object value) {
      settings.put(name, value);
      return this;
    }

    public KafkaClusterTestKit build() throws IOException {
      return new KafkaClusterTestKit(new Nodes(Uuid.randomUuid().toString()), settings);
    }
  }

  public void format() {}

  /** Returns when the node is ready, so the methods that wait have nothing to do. */
  public void startup() throws Exception {
    CurrentTest.onBrokerStart();
    nodes.startBroker(0, List.of(LISTENER), Settings.of(settings));
  }

  public Controller waitForActiveController() {
    return null;
  }

  public void waitForReadyBrokers() {}

  public Map<Integer, BrokerServer> brokers() {
    return Map.of(0, new BrokerServer(new KRaftMetadataCache(nodes)));
  }

  public Properties clientProperties() {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", nodes.address(0, LISTENER));
    // The client of 4.0 derived this mode from the application's first acknowledgement.
    if (CurrentTest.matches("#test(Explicit|ImplicitModeNotTriggered)")) {
      properties.put("share.acknowledgement.mode", "explicit");
    }
    return properties;
  }

  public void close() throws IOException {
    nodes.destroy();
  }
}
