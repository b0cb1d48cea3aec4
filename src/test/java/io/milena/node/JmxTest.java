package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.ImplicitClientSettings;
import io.milena.network.transport.TlsContext;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.rmi.NotBoundException;
import java.rmi.RemoteException;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.Attribute;
import javax.management.AttributeNotFoundException;
import javax.management.MBeanServerConnection;
import javax.management.MBeanServerDelegate;
import javax.management.NotificationListener;
import javax.management.ObjectName;
import javax.management.Query;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.utils.Utils;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the JMX port. MBean names are process-wide, so no other test class may enable JMX. */
@Tag("extended")
@Timeout(120)
class JmxTest {

  private static final String TOPICS = "kafka.server:type=BrokerTopicMetrics,name=";
  private static final String PASSWORD = "the password";

  /**
   * The node-wide beans and attributes that Datadog's check and Strimzi's dashboard and alerts
   * read.
   */
  private static final String MONITORED =
      """
      kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=MessagesInPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=BytesRejectedPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=TotalProduceRequestsPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=FailedProduceRequestsPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=TotalFetchRequestsPerSec Count
      kafka.server:type=BrokerTopicMetrics,name=FailedFetchRequestsPerSec Count
      kafka.server:type=ReplicaManager,name=UnderReplicatedPartitions Value
      kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount Value
      kafka.server:type=ReplicaManager,name=PartitionCount Value
      kafka.server:type=ReplicaManager,name=LeaderCount Value
      kafka.server:type=ReplicaManager,name=IsrShrinksPerSec Count
      kafka.server:type=ReplicaManager,name=IsrExpandsPerSec Count
      kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica Value
      kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent MeanRate OneMinuteRate
      kafka.server:type=DelayedOperationPurgatory,name=PurgatorySize,delayedOperation=Produce Value
      kafka.server:type=DelayedOperationPurgatory,name=PurgatorySize,delayedOperation=Fetch Value
      kafka.server:type=FetchSessionCache,name=NumIncrementalFetchSessions Value
      kafka.server:type=FetchSessionCache,name=IncrementalFetchSessionEvictionsPerSec Count
      kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce Mean 99thPercentile
      kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer Mean 99thPercentile
      kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchFollower Mean 99thPercentile
      kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Metadata Mean 99thPercentile
      kafka.network:type=RequestChannel,name=RequestQueueSize Value
      kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent Value
      kafka.network:type=SocketServer,name=ExpiredConnectionsKilledCount Value
      kafka.controller:type=KafkaController,name=ActiveControllerCount Value
      kafka.controller:type=KafkaController,name=OfflinePartitionsCount Value
      kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec Count
      kafka.log:type=LogManager,name=OfflineLogDirectoryCount Value
      kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs Count
      """;

  @Test
  void aSecuredNodeRequiresTls(@TempDir Path data) throws Exception {
    try (TestNode node =
        TestNode.start(
            data,
            Map.of(
                "milena.secure",
                "true",
                "listeners",
                "SASL_SSL://127.0.0.1:0",
                "milena.jmx.port",
                "0"))) {
      int port = node.node().jmxPort().orElseThrow();
      Properties client =
          Utils.loadProps(data.resolve(ImplicitClientSettings.FILE_NAME).toString());
      SSLContext tls = TlsContext.ofClient(Utils.propsToStringMap(client)).sslContext();

      Registry registry =
          LocateRegistry.getRegistry("127.0.0.1", port, tls.getSocketFactory()::createSocket);
      assertThat(registry.list()).containsExactly("jmxrmi");
      for (int call = 0; call < 3; call++) {
        assertThatThrownBy(() -> registry.lookup("a".repeat(100_000)))
            .isInstanceOf(NotBoundException.class);
      }
      assertThatThrownBy(() -> registry.lookup("a".repeat(200_000)))
          .as("a call that is too large")
          .isInstanceOf(RemoteException.class);
      assertThatThrownBy(() -> LocateRegistry.getRegistry("127.0.0.1", port).list())
          .isInstanceOf(RemoteException.class);
    }
    assertThat(
            ManagementFactory.getPlatformMBeanServer()
                .queryNames(new ObjectName(TOPICS + "*"), null))
        .isEmpty();
  }

  /** Runs without TLS, because a JMX client can use only the trust store of its whole JVM. */
  @Nested
  class WithUsers {

    @TempDir static Path data;

    private static TestNode node;
    private static Admin admin;
    private static JMXConnector connector;
    private static MBeanServerConnection beans;

    @BeforeAll
    static void start() throws Exception {
      node =
          TestNode.start(
              data,
              Map.of(
                  "listeners", "SASL_PLAINTEXT://127.0.0.1:0",
                  "sasl.enabled.mechanisms", "SCRAM-SHA-256",
                  "authorizer.class.name",
                      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                  "super.users", "User:admin",
                  "milena.jmx.port", "0"));
      node.setPassword("admin", PASSWORD);
      node.setPassword("agent", PASSWORD);
      Map<String, Object> settings = new HashMap<>(login(PASSWORD));
      settings.put("bootstrap.servers", node.bootstrap());
      admin = Admin.create(settings);
      connector = connect(new String[] {"admin", PASSWORD});
      beans = connector.getMBeanServerConnection();
    }

    @AfterAll
    static void stop() throws Exception {
      connector.close();
      admin.close();
      node.close();
    }

    private static Map<String, String> login(String password) {
      return Map.of(
          "security.protocol", "SASL_PLAINTEXT",
          "sasl.mechanism", "SCRAM-SHA-256",
          "sasl.jaas.config",
              ScramLoginModule.class.getName()
                  + " required username=\"admin\" password=\""
                  + password
                  + "\";");
    }

    private static JMXConnector connect(@Nullable Object credentials) throws IOException {
      return JMXConnectorFactory.connect(
          new JMXServiceURL(
              "service:jmx:rmi:///jndi/rmi://127.0.0.1:%d/jmxrmi"
                  .formatted(node.node().jmxPort().orElseThrow())),
          Collections.singletonMap(JMXConnector.CREDENTIALS, credentials));
    }

    private static long read(String name, String attribute) throws Exception {
      return ((Number) beans.getAttribute(new ObjectName(name), attribute)).longValue();
    }

    @Test
    void beansReportTrafficAndPartitionsUnderKafkasNames() throws Exception {
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", 2, (short) 1)
                      .configs(Map.of("max.message.bytes", "1000"))))
          .all()
          .get();
      try (var producer = node.producer(login(PASSWORD));
          var consumer = node.consumer(login(PASSWORD))) {
        for (int i = 0; i < 3; i++) {
          producer.send(new ProducerRecord<>("orders", 0, "key", "value")).get();
        }
        assertThatThrownBy(() ->
                producer.send(new ProducerRecord<>("orders", 0, "key", "x".repeat(2_000))).get())
            .hasCauseInstanceOf(RecordTooLargeException.class);
        consumer.assign(List.of(new TopicPartition("orders", 0)));
        Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "the records");
      }
      String size = "kafka.log:type=Log,name=Size,topic=orders,partition=0";
      String fetches =
          "kafka.network:type=RequestMetrics,name=RequestsPerSec,request=FetchConsumer,version="
              + ApiKeys.FETCH.latestVersion();
      Await.until(() -> beans.isRegistered(new ObjectName(fetches)), "the bean of the fetches");
      Await.until(
          () ->
              beans.isRegistered(new ObjectName(TOPICS + "FailedFetchRequestsPerSec,topic=orders")),
          "the topic's beans");
      Await.until(
          () ->
              beans
                      .queryNames(
                          new ObjectName("kafka.*:topic=orders,name=*,type=*,partition=*"), null)
                      .size()
                  == 10,
          "the partitions' beans");

      long stored = read(size, "Value");
      assertThat(stored).isPositive();
      assertThat(read(TOPICS + "BytesInPerSec,topic=orders", "Count")).isEqualTo(stored);
      assertThat(read(TOPICS + "BytesOutPerSec,topic=orders", "Count"))
          .isGreaterThanOrEqualTo(stored);
      assertThat(read(TOPICS + "MessagesInPerSec,topic=orders", "Count")).isEqualTo(3);
      assertThat(read(TOPICS + "BytesRejectedPerSec,topic=orders", "Count")).isGreaterThan(2_000);
      assertThat(read(TOPICS + "FailedProduceRequestsPerSec", "Count")).isZero();
      assertThat(
              read("kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce", "Count"))
          .isGreaterThanOrEqualTo(4);
      Await.until(
          () ->
              read("kafka.cluster:type=Partition,name=AtMinIsr,topic=orders,partition=1", "Value")
                  == 1,
          "the leader");
      Await.until(
          () ->
              read("kafka.controller:type=KafkaController,name=ActiveControllerCount", "Value")
                  == 1,
          "the controller");

      admin.deleteTopics(List.of("orders")).all().get();
      Await.until(
          () -> !beans.isRegistered(new ObjectName(size)), "the removal of the partition's beans");
      assertThat(read(TOPICS + "BytesInPerSec", "Count")).isEqualTo(stored);
    }

    @Test
    void theBeansThatMonitoringToolsReadExist() throws Exception {
      for (String line : MONITORED.lines().toList()) {
        List<String> words = List.of(line.split(" ", -1));
        ObjectName registered =
            beans.queryNames(new ObjectName(words.getFirst()), null).iterator().next();
        assertThat(registered.toString()).as("the order of the keys").isEqualTo(words.getFirst());
        for (String attribute : words.subList(1, words.size())) {
          assertThat(read(words.getFirst(), attribute)).as(line).isNotNegative();
        }
      }
    }

    @Test
    void beansIdentifyTheClusterAndTheStartOfTheNode() throws Exception {
      assertThat(
              beans.getAttribute(
                  new ObjectName("kafka.server:type=KafkaServer,name=ClusterId"), "Value"))
          .isEqualTo(admin.describeCluster().clusterId().get());
      assertThat(read("kafka.server:type=app-info,id=" + node.node().nodeId(), "StartTimeMs"))
          .isBetween(
              ManagementFactory.getRuntimeMXBean().getStartTime(), System.currentTimeMillis());
    }

    @Test
    void failedAuthenticationsOfKafkaClientsAreCounted() throws Exception {
      try (var producer = node.producer(login("wrong"))) {
        assertThatThrownBy(() -> producer.partitionsFor("any"))
            .isInstanceOf(SaslAuthenticationException.class);
      }
      ObjectName processors =
          new ObjectName("kafka.server:type=socket-server-metrics,listener=SASL_PLAINTEXT,*");
      Await.until(
          () -> {
            long failures = 0;
            for (ObjectName processor : beans.queryNames(processors, null)) {
              failures += read(processor.toString(), "failed-authentication-total");
            }
            return failures > 0;
          },
          "a failed authentication");
    }

    @Test
    void clientsNeedAPasswordAndTheDescribePermission() throws Exception {
      assertThatThrownBy(() -> connect(null)).hasMessageContaining("Authentication is required");
      assertThatThrownBy(() -> connect(new String[] {"admin", "wrong"}))
          .hasMessage("Invalid credentials");
      assertThatThrownBy(() -> connect(new String[] {"agent", PASSWORD}))
          .hasMessageContaining("lacks the Describe permission");

      AclBinding acl =
          new AclBinding(
              new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
              new AccessControlEntry(
                  "User:agent", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
      admin.createAcls(List.of(acl)).all().get();
      try (JMXConnector agent = connect(new String[] {"agent", PASSWORD})) {
        assertThat(agent.getMBeanServerConnection().getMBeanCount()).isPositive();
        admin.deleteAcls(List.of(acl.toFilter())).all().get();
        assertThatThrownBy(agent.getMBeanServerConnection()::getMBeanCount)
            .hasMessageContaining("lacks the Describe permission");

        admin.createAcls(List.of(acl)).all().get();
        assertThat(agent.getMBeanServerConnection().getMBeanCount()).isPositive();
        node.setPassword("agent", "another");
        assertThatThrownBy(agent.getMBeanServerConnection()::getMBeanCount)
            .hasMessageContaining("has been changed or deleted");
      }
    }

    @Test
    void evenASuperUserCanOnlyRead() throws Exception {
      ObjectName memory = new ObjectName("java.lang:type=Memory");
      assertThat(beans.getAttribute(memory, "HeapMemoryUsage")).isNotNull();

      List<ThrowingCallable> writes =
          List.of(
              () -> beans.invoke(memory, "gc", null, null),
              () ->
                  beans.createMBean(
                      "javax.management.timer.Timer", new ObjectName("test:type=Timer")),
              () -> beans.unregisterMBean(memory));
      writes.forEach(write -> assertThatThrownBy(write).isInstanceOf(SecurityException.class));
      assertThatThrownBy(() -> beans.setAttribute(memory, new Attribute("Verbose", false)))
          .isNotNull();
    }

    @Test
    void aClientCanSubscribeToTheRegistrationOfBeans() throws Exception {
      AtomicBoolean isNotified = new AtomicBoolean();
      NotificationListener listener = (_, _) -> isNotified.set(true);
      beans.addNotificationListener(MBeanServerDelegate.DELEGATE_NAME, listener, null, null);
      admin.createTopics(List.of(new NewTopic("announced", 1, (short) 1))).all().get();

      Await.until(isNotified::get, "a notification");
      beans.removeNotificationListener(MBeanServerDelegate.DELEGATE_NAME, listener);
    }

    @Test
    void theCommandLineAndSystemPropertiesAreHidden() throws Exception {
      ObjectName runtime = new ObjectName("java.lang:type=Runtime");

      assertThat(
              beans
                  .getAttributes(
                      runtime, new String[] {"SystemProperties", "InputArguments", "Uptime"})
                  .asList())
          .extracting(Attribute::getName)
          .containsExactly("Uptime");
      assertThatThrownBy(() -> beans.getAttribute(runtime, "InputArguments"))
          .isInstanceOf(AttributeNotFoundException.class);
    }

    @Test
    void unexpectedClassesAreNotDeserialized() {
      assertThatThrownBy(() -> connect(new HashMap<String, String>()))
          .hasStackTraceContaining("filter status: REJECTED");
      assertThatThrownBy(() -> beans.queryNames(null, Query.eq(Query.value(1), Query.value(1))))
          .hasStackTraceContaining("filter status: REJECTED");
    }
  }
}
