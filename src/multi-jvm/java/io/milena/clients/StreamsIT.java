package io.milena.clients;

import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.SET;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.PatternType.LITERAL;
import static org.apache.kafka.common.resource.PatternType.PREFIXED;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.ClientAccess;
import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupMemberAssignment;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Kafka Streams with at-least-once and exactly-once processing. It runs in a separate process
 * with the class path of its own release, because it requires the matching kafka-clients. The
 * applications are {@code NamedOrders} and {@code StandbyCounter} in {@code clients}, and the
 * {@code word-count} example.
 */
@Timeout(240)
@Tag("extended")
class StreamsIT {

  private static final Path LIBRARIES = Path.of("target/streams");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int LINES = 2_000;
  private static final int OUTPUT_TAIL_CHARS = 5_000;

  /** The application ID and user name of NamedOrders. */
  private static final String APPLICATION = "named-orders";

  /** The application ID and user name of StandbyCounter. */
  private static final String COUNTER = "counter";

  private static final String PASSWORD = "secret";

  @TempDir Path directory;

  /** The client settings of the test itself. */
  private ClientAccess access;

  /**
   * Runs in a secured cluster, with only the permissions that docs/operations/security.md lists.
   */
  @Test
  void countsAndJoinsResumeAfterRestartOfApplicationAndNode() throws Exception {
    assumeTrue(Files.isDirectory(LIBRARIES), "mvn verify copies Kafka Streams to " + LIBRARIES);
    try (NodeProcess node =
        NodeProcesses.start(
            directory.resolve("node"),
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=4",
            "milena.secure=true")) {
      access = ClientAccess.administrator(node.bootstrap(), node.data());
      admitNamedOrders();
      createTopics("orders", "names", "counts", "joined");
      produce("names", Map.of("a", "Ada"));
      produce("orders", Map.of("a", "tea"));
      Process application = startNamedOrders();
      try {
        awaitLatest("joined", Map.of("a", "Ada ordered tea"));
        awaitLatest("counts", Map.of("Ada ordered tea", "1"));

        stop(application);
        node.kill();
        node.start();
        application = startNamedOrders();

        produce("orders", Map.of("a", "tea"));
        awaitLatest("counts", Map.of("Ada ordered tea", "2"));

        // The node alone restarts: the application finds its topics and its group again.
        node.kill();
        node.start();
        produce("orders", Map.of("a", "cake"));
        awaitLatest("joined", Map.of("a", "Ada ordered cake"));
        awaitLatest("counts", Map.of("Ada ordered tea", "2", "Ada ordered cake", "1"));
      } catch (AssertionError | ConditionTimeoutException failure) {
        throw new AssertionError(failure.getMessage() + "\napplication:\n" + output(), failure);
      } finally {
        application.destroyForcibly().waitFor();
      }
    }
  }

  /** With at-least-once processing, some lines would be counted twice after each kill. */
  @Test
  void exactlyOnceCountsAreExactWhereApplicationAndNodeAreKilled() throws Exception {
    assumeTrue(Files.isDirectory(LIBRARIES), "mvn verify copies Kafka Streams to " + LIBRARIES);
    try (NodeProcess node =
        NodeProcesses.start(
            directory.resolve("node"),
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=4",
            "transaction.state.log.num.partitions=4")) {
      access = ClientAccess.open(node.bootstrap());
      createTopics("lines-test", "counts-test");
      Process application = startWordCount();
      try {
        produceLines();
        awaitCounted(LINES);
        produceLines();
        application.destroyForcibly().waitFor();
        application = startWordCount();
        awaitCounted(2 * LINES);
        produceLines();
        node.kill();
        node.start();
        awaitCounted(3 * LINES);
      } catch (AssertionError | ConditionTimeoutException failure) {
        throw new AssertionError(failure.getMessage() + "\napplication:\n" + output(), failure);
      } finally {
        application.destroyForcibly().waitFor();
      }
    }
  }

  /** Runs in a secured cluster, so that the node creates the topics with the user's permissions. */
  @Test
  void streamsProtocolFailsOverToStandbysAndMigratesToClassic() throws Exception {
    assumeTrue(Files.isDirectory(LIBRARIES), "mvn verify copies Kafka Streams to " + LIBRARIES);
    List<Process> instances = new ArrayList<>();
    try (NodeProcess node =
        NodeProcesses.start(
            directory.resolve("node"),
            "group.initial.rebalance.delay.ms=0",
            "group.streams.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=4",
            "transaction.state.log.num.partitions=4",
            "milena.secure=true")) {
      access = ClientAccess.administrator(node.bootstrap(), node.data());
      createTopics("lines-test", "counts-test");
      admitCounter();
      admit("viewer", List.of(allow("viewer", AclOperation.DESCRIBE, GROUP, COUNTER, LITERAL)));
      try (Admin admin = access.admin()) {
        var group = new ConfigResource(ConfigResource.Type.GROUP, COUNTER);
        var standbys = new ConfigEntry("streams.num.standby.replicas", "1");
        admin
            .incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(standbys, SET))))
            .all()
            .get();
        instances.add(startCounter("first", "streams"));
        awaitOutput("Unauthorized to CREATE on topics counter-");
        assertThat(describeCounter(admin).groupState()).isEqualTo(GroupState.NOT_READY);
        admin
            .createAcls(List.of(allow(COUNTER, CREATE, TOPIC, COUNTER + "-", PREFIXED)))
            .all()
            .get();
        produceLines();
        awaitCounted(LINES);

        instances.add(startCounter("second", "streams"));
        produceLines();
        awaitTasks(admin, 4, 2);
        assertTopologyIsHiddenWithoutTopicPermissions();
        awaitOutput("first sees 1 standby hosts");
        awaitOutput("second sees 1 standby hosts");
        produceLines();
        stop(instances.getFirst());
        awaitTasks(admin, 2, 0);
        produceLines();
        awaitCounted(4 * LINES);

        stop(instances.getLast());
        Await.until(
            () -> describeCounter(admin).groupState() == GroupState.EMPTY, "an empty group");
        instances.add(startCounter("second", "classic"));
        produceLines();
        awaitCounted(5 * LINES);
      } catch (AssertionError | ConditionTimeoutException failure) {
        throw new AssertionError(failure.getMessage() + "\napplication:\n" + output(), failure);
      } finally {
        for (Process instance : instances) {
          instance.destroyForcibly().waitFor();
        }
      }
    }
  }

  private void assertTopologyIsHiddenWithoutTopicPermissions() {
    try (Admin viewer = access.as("viewer", PASSWORD).admin()) {
      assertThatThrownBy(() -> describeCounter(viewer))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
  }

  private static StreamsGroupDescription describeCounter(Admin admin) throws Exception {
    return admin.describeStreamsGroups(List.of(COUNTER)).describedGroups().get(COUNTER).get();
  }

  /** Waits until the four active tasks of StandbyCounter are spread evenly over its threads. */
  private static void awaitTasks(Admin admin, int threads, int standbys) {
    Await.await("a stable group of " + threads)
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          StreamsGroupDescription group = describeCounter(admin);
          assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
          assertThat(group.members())
              .hasSize(threads)
              .allMatch(it -> count(it.assignment().activeTasks()) == 4 / threads);
          assertThat(
                  group.members().stream()
                      .mapToInt(it -> count(it.assignment().standbyTasks()))
                      .sum())
              .isEqualTo(standbys);
        });
  }

  private static int count(List<StreamsGroupMemberAssignment.TaskIds> tasks) {
    return tasks.stream().mapToInt(it -> it.partitions().size()).sum();
  }

  private void awaitOutput(String text) {
    Await.await("the output " + text)
        .atMost(TIMEOUT)
        .until(() -> Files.readString(directory.resolve("out.txt")).contains(text));
  }

  private void awaitCounted(int lines) {
    String count = Integer.toString(lines);
    awaitLatest(
        "counts-test", Map.of("all", count, "words", count, "are", count, "counted", count));
  }

  private void produceLines() {
    try (KafkaProducer<String, String> producer = producer()) {
      for (int i = 0; i < LINES; i++) {
        producer.send(
            new ProducerRecord<>("lines-test", Integer.toString(i), "all words are counted"));
      }
    }
  }

  private KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        access.with(Map.of()), new StringSerializer(), new StringSerializer());
  }

  private void createTopics(String... names) throws Exception {
    try (Admin admin = access.admin()) {
      admin
          .createTopics(Stream.of(names).map(name -> new NewTopic(name, 2, (short) 1)).toList())
          .all()
          .get();
    }
  }

  private void admitNamedOrders() throws Exception {
    List<AclBinding> rules = new ArrayList<>();
    for (AclOperation operation : List.of(CREATE, READ, WRITE, DELETE)) {
      rules.add(allow(APPLICATION, operation, TOPIC, APPLICATION + "-", PREFIXED));
    }
    Stream.of("orders", "names")
        .forEach(input -> rules.add(allow(APPLICATION, READ, TOPIC, input, LITERAL)));
    Stream.of("joined", "counts")
        .forEach(output -> rules.add(allow(APPLICATION, WRITE, TOPIC, output, LITERAL)));
    rules.add(allow(APPLICATION, READ, GROUP, APPLICATION, LITERAL));
    admit(APPLICATION, rules);
  }

  private void admitCounter() throws Exception {
    List<AclBinding> rules = new ArrayList<>();
    for (AclOperation operation : List.of(READ, WRITE, DELETE)) {
      rules.add(allow(COUNTER, operation, TOPIC, COUNTER + "-", PREFIXED));
    }
    rules.add(allow(COUNTER, READ, TOPIC, "lines-test", LITERAL));
    rules.add(allow(COUNTER, WRITE, TOPIC, "counts-test", LITERAL));
    rules.add(allow(COUNTER, READ, GROUP, COUNTER, LITERAL));
    rules.add(allow(COUNTER, WRITE, ResourceType.TRANSACTIONAL_ID, COUNTER + "-", PREFIXED));
    admit(COUNTER, rules);
  }

  private void admit(String user, List<AclBinding> rules) throws Exception {
    ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    try (Admin admin = access.admin()) {
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(user, scram, PASSWORD)))
          .all()
          .get();
      admin.createAcls(rules).all().get();
    }
  }

  private static AclBinding allow(
      String user, AclOperation operation, ResourceType type, String name, PatternType pattern) {
    return new AclBinding(
        new ResourcePattern(type, name, pattern),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }

  private Process startNamedOrders() throws IOException {
    Path source = ForeignClient.SCRIPTS.resolve("NamedOrders.java");
    Path settings = access.as(APPLICATION, PASSWORD).write(directory.resolve("client.properties"));
    return start(source, settings.toString(), directory.resolve("state").toString());
  }

  private Process startCounter(String name, String protocol) throws IOException {
    Path settings = access.as(COUNTER, PASSWORD).write(directory.resolve(name + ".properties"));
    return start(
        ForeignClient.SCRIPTS.resolve("StandbyCounter.java"),
        settings.toString(),
        directory.resolve(name).toString(),
        name,
        protocol);
  }

  private Process startWordCount() throws IOException {
    return start(Path.of("examples/word-count/WordCount.java"), "test");
  }

  private Process start(Path source, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                ForeignClient.JAVA,
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                LIBRARIES.toAbsolutePath() + "/*",
                source.toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("MILENA_BOOTSTRAP", access.settings().get("bootstrap.servers"));
    return builder
        .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("out.txt").toFile()))
        .start();
  }

  private static void stop(Process application) throws InterruptedException {
    application.destroy();
    assertThat(application.waitFor(30, TimeUnit.SECONDS)).as("the application ends").isTrue();
  }

  private String output() throws IOException {
    String output = Files.readString(directory.resolve("out.txt"));
    return output.substring(Math.max(0, output.length() - OUTPUT_TAIL_CHARS));
  }

  private void produce(String topic, Map<String, String> records) throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      for (Map.Entry<String, String> record : records.entrySet()) {
        producer.send(new ProducerRecord<>(topic, record.getKey(), record.getValue())).get();
      }
    }
  }

  /** Reads a topic from its start until the latest value of each key is as expected. */
  private void awaitLatest(String topic, Map<String, String> expected) {
    Properties properties = new Properties();
    properties.putAll(access.settings());
    properties.put("isolation.level", "read_committed");
    Map<String, String> latest = new HashMap<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream()
              .map(partition -> new TopicPartition(topic, partition.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Await.await("the latest values of " + topic)
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
              latest.put(record.key(), record.value());
            }
            assertThat(latest).containsAllEntriesOf(expected);
          });
    }
  }
}
