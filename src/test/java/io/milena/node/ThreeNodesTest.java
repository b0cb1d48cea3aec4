package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Down;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.milena.LogCapture;
import io.milena.cluster.MetadataMember;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage;
import io.milena.node.joining.Registration;
import io.milena.node.settings.StartupException;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.DuplicateVoterException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests a cluster of complete nodes in this JVM. */
@Order(1)
class ThreeNodesTest {

  /** Starting a node blocks, and the common pool may have fewer threads than there are nodes. */
  private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

  @TempDir Path directory;

  private final List<TestNode> nodes = new ArrayList<>();

  @AfterEach
  void stopNodes() {
    TestNode.closeAll(nodes);
  }

  private TestNode start(int number, String... join) {
    TestNode node =
        TestNode.start(
            directory.resolve("node-" + number),
            join.length == 0 ? Map.of() : Map.of("milena.cluster.join", String.join(",", join)));
    nodes.add(node);
    return node;
  }

  private static Set<Integer> live(TestNode target) throws Exception {
    try (Admin admin = target.admin()) {
      Set<Integer> ids = new HashSet<>();
      for (Node node : admin.describeCluster().nodes().get(30, TimeUnit.SECONDS)) {
        ids.add(node.id());
      }
      return ids;
    }
  }

  private static Set<Integer> voters(TestNode target) throws Exception {
    return target
        .node()
        .metadata()
        .status()
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS)
        .membership()
        .voters();
  }

  private static void createTopic(TestNode target, String name) throws Exception {
    try (Admin admin = target.admin()) {
      admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).all().get(30, TimeUnit.SECONDS);
    }
  }

  private static Set<String> topics(TestNode target) throws Exception {
    try (Admin admin = target.admin()) {
      return admin.listTopics().names().get(30, TimeUnit.SECONDS);
    }
  }

  @Test
  void largeForwardedCommandReturnsItsResultOrIsRejectedWithoutEffect() throws Exception {
    TestNode leader = start(1);
    TestNode other = start(2, leader.bootstrap());
    createTopic(leader, "existing");

    assertThatThrownBy(() -> deleteTopics(other, 25_000))
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("The request is too large");
    assertThatThrownBy(() -> deleteTopics(other, 16_000))
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("The result is too large");

    List<MetadataReply.TopicDeleted> results = deleteTopics(other, 5_000);
    assertThat(results).hasSize(5_000);
    assertThat(results.getFirst().error()).as("the topic still existed").isEqualTo(Errors.NONE);
  }

  /** Deletes the topic "existing", and unknown topics with long names. */
  private static List<MetadataReply.TopicDeleted> deleteTopics(TestNode target, int count)
      throws Exception {
    var command =
        new MetadataCommand.DeleteTopics(
            IntStream.range(0, count)
                .mapToObj(i -> i == 0 ? "existing" : "t".repeat(200) + i)
                .map(name -> new TopicReference(Optional.of(name), Optional.empty()))
                .toList());
    return target.node().metadata().service().submit(command).toCompletableFuture().get().topics();
  }

  @Test
  void topicsAreVisibleOnAllNodesAndClusterSurvivesNodeStop() throws Exception {
    TestNode first = start(1);
    TestNode second = start(2, first.bootstrap());
    TestNode third = start(3, second.bootstrap());
    assertThat(List.of(first.node().nodeId(), second.node().nodeId(), third.node().nodeId()))
        .containsExactly(1, 2, 3);
    for (TestNode node : nodes) {
      String name = "of-" + node.node().nodeId();
      createTopic(node, name);
      for (TestNode other : nodes) {
        Await.until(() -> topics(other).contains(name), name + " at " + other.node().nodeId());
      }
    }
    Await.until(() -> live(third).equals(Set.of(1, 2, 3)), "all live");
    Await.until(() -> voters(second).equals(Set.of(1, 2, 3)), "three voters");
    quorumToolsWorkAtEveryNode();

    nodes.remove(first);
    first.close();
    Await.until(() -> live(second).equals(Set.of(2, 3)), "the others live");
    createTopic(third, "without-1");
    Await.until(() -> topics(second).contains("without-1"), "the topic at node 2");

    TestNode again = start(1);
    Await.until(() -> live(again).equals(Set.of(1, 2, 3)), "all live again");
    assertThat(topics(again)).contains("of-1", "of-2", "of-3", "without-1");
  }

  private void quorumToolsWorkAtEveryNode() throws Exception {
    for (TestNode node : nodes) {
      try (Admin admin = node.admin()) {
        QuorumInfo quorum = quorum(admin);
        assertThat(ids(quorum.voters())).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(quorum.leaderId()).isPositive();
        QuorumInfo.ReplicaState voter = quorum.voters().getLast();
        assertThatThrownBy(() ->
                admin
                    .removeRaftVoter(voter.replicaId(), voter.replicaDirectoryId())
                    .all()
                    .get(30, TimeUnit.SECONDS))
            .hasCauseInstanceOf(InvalidRequestException.class)
            .hasMessageContaining("milena.metadata.voters");
        assertThatThrownBy(() ->
                admin
                    .addRaftVoter(voter.replicaId(), voter.replicaDirectoryId(), Set.of())
                    .all()
                    .get(30, TimeUnit.SECONDS))
            .hasCauseInstanceOf(DuplicateVoterException.class);
      }
    }
  }

  /** Tests voter changes (KIP-853). The first voter is the leader until it is removed. */
  @Test
  void votersAreAddedAndRemovedOnRequest() throws Exception {
    Map<String, String> oneVoter = Map.of("milena.metadata.voters", "1");
    TestNode first = TestNode.start(directory.resolve("node-1"), oneVoter);
    nodes.add(first);
    TestNode second = start(2, first.bootstrap());
    try (Admin admin = second.admin()) {
      QuorumInfo before = quorum(admin);
      assertThat(ids(before.voters())).containsExactly(1);
      assertThat(ids(before.observers())).containsExactly(2);
      String[] address = second.bootstrap().split(":", 2);
      admin
          .addRaftVoter(
              2,
              before.observers().getFirst().replicaDirectoryId(),
              Set.of(new RaftVoterEndpoint("CONTROLLER", address[0], Integer.parseInt(address[1]))))
          .all()
          .get(30, TimeUnit.SECONDS);
      assertThat(ids(quorum(admin).voters())).containsExactlyInAnyOrder(1, 2);

      admin
          .removeRaftVoter(1, before.voters().getFirst().replicaDirectoryId())
          .all()
          .get(30, TimeUnit.SECONDS);
      Await.until(() -> quorum(admin).leaderId() == 2, "node 2 leads the metadata quorum");
      assertThat(ids(quorum(admin).voters())).containsExactly(2);
      assertThat(ids(quorum(admin).observers())).containsExactly(1);
    }
    createTopic(first, "after");
    Await.until(() -> topics(second).contains("after"), "the topic at node 2");
  }

  /** Tests KIP-836. The observer often lacks the newest entry while the voter writes. */
  @Test
  void observerHasACaughtUpTimeWhileTheMetadataChanges() throws Exception {
    TestNode first =
        TestNode.start(directory.resolve("node-1"), Map.of("milena.metadata.voters", "1"));
    nodes.add(first);
    start(2, first.bootstrap());
    try (Admin writer = first.admin();
        Admin reader = first.admin()) {
      Await.until(() -> hasCaughtUpTime(reader), "the observer has caught up");
      for (int change = 0; change < 20; change++) {
        var quota =
            new ClientQuotaAlteration(
                new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "client-" + change)),
                List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e9)));
        var altered = writer.alterClientQuotas(List.of(quota)).all();
        do {
          assertThat(hasCaughtUpTime(reader)).isTrue();
        } while (!altered.isDone());
        altered.get();
      }
    }
  }

  private static boolean hasCaughtUpTime(Admin admin) throws Exception {
    return quorum(admin).observers().getFirst().lastCaughtUpTimestamp().isPresent();
  }

  private static QuorumInfo quorum(Admin admin) throws Exception {
    return admin.describeMetadataQuorum().quorumInfo().get(30, TimeUnit.SECONDS);
  }

  private static List<Integer> ids(List<QuorumInfo.ReplicaState> states) {
    return states.stream().map(QuorumInfo.ReplicaState::replicaId).toList();
  }

  @Test
  void groupCreatedOnSingleNodeSurvivesItsLossAfterOthersJoin() throws Exception {
    TestNode first = start(1);
    TopicPartition partition = new TopicPartition("read", 0);
    Map<String, String> group = Map.of("group.id", "early", "enable.auto.commit", "false");
    createTopic(first, partition.topic());
    try (KafkaProducer<String, String> producer = first.producer(Map.of());
        KafkaConsumer<String, String> consumer = first.consumer(group)) {
      for (int i = 0; i < 10; i++) {
        producer.send(new ProducerRecord<>(partition.topic(), 0, null, "value-" + i));
      }
      producer.flush();
      consumer.assign(List.of(partition));
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(7)));
    }
    TestNode second = start(2, first.bootstrap());
    TestNode third = start(3, first.bootstrap());
    try (Admin admin = second.admin()) {
      admin
          .alterPartitionReassignments(
              Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(1, 2, 3)))))
          .all()
          .get(30, TimeUnit.SECONDS);
      for (String topic : List.of("__consumer_offsets", partition.topic())) {
        Await.until(() -> inSync(admin, topic, 0) == 3, topic + " on three nodes");
      }
      for (int i = 1; i < 4; i++) {
        int each = i;
        Await.until(() -> inSync(admin, "__consumer_offsets", each) == 3, "partition " + each);
      }
      assertThat(inSync(admin, partition.topic(), 1)).as("a client's topic is left alone").isOne();
    }
    Await.until(() -> voters(second).equals(Set.of(1, 2, 3)), "three voters");

    nodes.remove(first);
    first.close();
    try (KafkaConsumer<String, String> consumer = third.consumer(group)) {
      consumer.subscribe(List.of(partition.topic()));
      List<String> read = new ArrayList<>();
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return read.size() >= 3;
          },
          "what was not committed");
      assertThat(read).containsExactly("value-7", "value-8", "value-9");
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(10)));
    }
  }

  private static int inSync(Admin admin, String topic, int partition) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get(30, TimeUnit.SECONDS)
        .get(topic)
        .partitions()
        .get(partition)
        .isr()
        .size();
  }

  @Test
  void newNodesThatNameEachOtherFormOneCluster() throws Exception {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      addresses.add("127.0.0.1:" + FreePorts.next());
    }
    startTogether(addresses);
    Await.until(() -> live(nodes.getFirst()).equals(Set.of(1, 2, 3)), "one cluster of three");
    Uuid cluster = clusterId(nodes.getFirst());
    for (TestNode node : nodes) {
      assertThat(clusterId(node)).isEqualTo(cluster);
    }
  }

  private void startTogether(List<String> addresses) {
    List<CompletableFuture<TestNode>> starting = new ArrayList<>();
    for (int i = 0; i < addresses.size(); i++) {
      Path data = directory.resolve("node-" + i);
      Map<String, String> settings =
          Map.of(
              "listeners",
              "PLAINTEXT://" + addresses.get(i),
              "milena.cluster.join",
              String.join(",", addresses));
      starting.add(CompletableFuture.supplyAsync(() -> TestNode.start(data, settings), THREADS));
    }
    starting.forEach(node -> nodes.add(node.join()));
  }

  private static Uuid clusterId(TestNode node) {
    return node.node().metadata().service().image().clusterId().orElseThrow();
  }

  @Test
  void rejectsDirectoryOfAnotherCluster() {
    TestNode first = start(1);
    start(2).close();
    nodes.removeLast();
    assertThatThrownBy(() -> start(2, first.bootstrap()))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("belongs to cluster")
        .hasMessageContaining("empty --data directory");
  }

  @Test
  void duplicateNodeIdIsRejectedIfConfiguredAndReplacedIfAutomatic() {
    TestNode first = start(1);
    Map<String, String> same = Map.of("milena.cluster.join", first.bootstrap(), "node.id", "1");
    assertThatThrownBy(() -> TestNode.start(directory.resolve("node-2"), same))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("belongs to the node at")
        .hasMessageContaining("give this node another node.id");
    // Both choose the same id at first.
    List<CompletableFuture<TestNode>> starting =
        List.of(
            CompletableFuture.supplyAsync(() -> joining(3, first)),
            CompletableFuture.supplyAsync(() -> joining(4, first)));
    starting.forEach(node -> nodes.add(node.join()));
    assertThat(nodes.stream().map(node -> node.node().nodeId())).containsExactlyInAnyOrder(1, 2, 3);
  }

  private TestNode joining(int number, TestNode first) {
    return TestNode.start(
        directory.resolve("node-" + number), Map.of("milena.cluster.join", first.bootstrap()));
  }

  @Test
  @Tag("extended")
  void rejectsOldDirectoryOfUnregisteredNode() throws Exception {
    TestNode first =
        TestNode.start(directory.resolve("node-1"), Map.of("milena.metadata.voters", "1"));
    nodes.add(first);
    start(2, first.bootstrap()).close();
    nodes.removeLast();
    Await.until(() -> live(first).equals(Set.of(1)), "node 2 counts as stopped");
    Path old = Files.move(directory.resolve("node-2"), directory.resolve("old"));
    try (Admin admin = first.admin()) {
      admin.unregisterBroker(2).all().get(30, TimeUnit.SECONDS);
    }
    assertThat(start(2, first.bootstrap()).node().nodeId()).isEqualTo(2);
    assertThatThrownBy(() -> TestNode.start(old))
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(old.toString(), "was unregistered", "empty --data directory");
  }

  @Test
  @Tag("extended")
  void nodeRestartedBeforeVotersLogsMissingVoters() throws Exception {
    int port = FreePorts.next();
    String clusterAddress = "127.0.0.1:" + (port + 10_000);
    Map<String, String> voter =
        Map.of("milena.metadata.voters", "1", "listeners", "PLAINTEXT://127.0.0.1:" + port);
    try (TestNode first = TestNode.start(directory.resolve("node-1"), voter)) {
      start(2, first.bootstrap()).close();
      nodes.removeLast();
    }
    Logger logger = (Logger) LoggerFactory.getLogger(Registration.class);
    logger.setLevel(Level.INFO);
    try (LogCapture logged = LogCapture.of(Registration.class)) {
      CompletableFuture<TestNode> second = CompletableFuture.supplyAsync(() -> start(2), THREADS);
      // Nodes of other tests write to the same logger.
      Await.until(
          () ->
              logged.contains(
                  "waiting for other nodes: the metadata quorum needs 1 more of node 1 ("
                      + clusterAddress
                      + ")"),
          "node 2 logs the missing voter");
      nodes.add(TestNode.start(directory.resolve("node-1"), voter));
      second.join();
    } finally {
      logger.setLevel(null);
    }
  }

  @Test
  @Tag("extended")
  void rejectsCopiedDirectoryWithoutAffectingOriginalNode() throws Exception {
    TestNode first = start(1);
    start(2, first.bootstrap()).close();
    nodes.removeLast();
    Path copy = directory.resolve("copy");
    copy(directory.resolve("node-2"), copy);
    TestNode second = start(2);
    NodeImage registered = first.node().metadata().service().image().nodes().get(2);
    assertThatThrownBy(
            () -> TestNode.start(copy, Map.of("milena.cluster.join", first.bootstrap())).close())
        .isInstanceOfSatisfying(
            StartupException.class,
            rejection -> assertThat(rejection.exitCode()).isEqualTo(StartupException.IN_USE))
        .hasMessageContainingAll(
            "node 2 is already running", registered.clusterAddress().toString(), copy.toString());

    createTopic(second, "after");
    Await.until(() -> topics(first).contains("after"), "the topic at node 1");
    assertThat(first.node().metadata().service().image().nodes().get(2)).isEqualTo(registered);
    assertThat(second.node().incarnation()).isEqualTo(registered.incarnation());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static void reportGone(TestNode target, int nodeId) {
    MetadataMember metadata = target.node().metadata();
    metadata.reportExit(nodeId, metadata.service().image().nodes().get(nodeId).nodeEpoch());
  }

  @Test
  @Tag("extended")
  void nodeRejoinsInTheSameIncarnationAfterItIsFencedOrRemovedFromTheAkkaCluster()
      throws Exception {
    TestNode first = start(1);
    TestNode second = start(2, first.bootstrap());
    NodeImage registered = first.node().metadata().service().image().nodes().get(2);
    Cluster cluster = Cluster.get(first.node().clusterSystem());
    Member member = awaitMember(first, second);

    reportGone(first, 2);
    Await.until(() -> second.node().metadata().events().fencings() == 1, "node 2 is fenced");
    Await.until(() -> live(first).equals(Set.of(1, 2)), "both live");
    assertThat(awaitMember(first, second)).isEqualTo(member);

    cluster.manager().tell(new Down(member.address()));
    Await.until(
        () -> !Cluster.get(second.node().clusterSystem()).selfMember().equals(member),
        "node 2 has a new member");
    awaitMember(first, second);
    createTopic(second, "after");
    Await.until(() -> topics(first).contains("after"), "the topic at node 1");
    assertThat(first.node().metadata().service().image().nodes().get(2)).isEqualTo(registered);
  }

  /** Waits until one node sees the current actor system of another as a member that is up. */
  private static Member awaitMember(TestNode observer, TestNode node) throws Exception {
    Member self = Cluster.get(node.node().clusterSystem()).selfMember();
    Await.until(
        () ->
            StreamSupport.stream(
                    Cluster.get(observer.node().clusterSystem()).state().getMembers().spliterator(),
                    false)
                .anyMatch(member -> member.equals(self) && member.status() == MemberStatus.up()),
        "the member is up");
    return self;
  }

  @Test
  @Tag("extended")
  void nodeWithCorruptJournalRecovers() throws Exception {
    TestNode first = start(1);
    start(2, first.bootstrap());
    Path journal = directory.resolve("node-2/metadata/events/%020d.journal".formatted(1));
    try (FileChannel file = FileChannel.open(journal, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.allocate(8), 40);
    }
    nodes.removeLast().close();
    createTopic(start(2), "after");
    assertThat(directory.resolve("node-2/metadata/corrupt-1/events")).isNotEmptyDirectory();
  }

  @Test
  void unregisteredNodeThatCannotRestartFailsWithReason() throws Exception {
    TestNode first = start(1);
    TestNode second = start(2, first.bootstrap());
    Path secret = directory.resolve("node-2/metadata/cluster.secret");
    Files.writeString(secret, "changed");
    // Both commands are committed before node 2 can request to be unfenced.
    MetadataService metadata = first.node().metadata().service();
    var _ =
        metadata.submit(
            new MetadataCommand.FenceNode(2, metadata.image().nodes().get(2).nodeEpoch()));
    var _ = metadata.submit(new MetadataCommand.UnregisterNode(2, true));
    assertThat(second.node().failed().toCompletableFuture().get(60, TimeUnit.SECONDS))
        .contains(secret.toString(), "corrupt");
  }
}
