package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.persistence.testkit.PersistenceTestKitPlugin;
import akka.persistence.testkit.PersistenceTestKitSnapshotPlugin;
import akka.persistence.testkit.ProcessingSuccess;
import akka.persistence.testkit.javadsl.PersistenceTestKit;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.milena.common.Clock;
import io.milena.metadata.MetadataInvariants;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.membership.MembershipEvents;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.MemberReport;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.RaftStatus;
import io.milena.node.Await;
import io.milena.node.disks.JournalWatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MetadataQuorumTest {

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  private static final Config CONFIG =
      PersistenceTestKitPlugin.config()
          .withFallback(PersistenceTestKitSnapshotPlugin.config())
          .withFallback(
              ConfigFactory.parseString(
                  """
                  akka.persistence.testkit.events.serialize = on
                  akka.persistence.testkit.snapshots.serialize = on
                  akka.actor.provider = local
                  akka.jvm-exit-on-fatal-error = off
                  """));

  private final List<ActorTestKit> testKits = new ArrayList<>();

  @AfterEach
  void stopSystems() {
    testKits.forEach(ActorTestKit::shutdownTestKit);
  }

  /** A node with an actor system, a journal and, once started, a member of the metadata quorum. */
  private final class Node {
    final ActorTestKit testKit;
    final int id;
    final LeaderContact contact = new LeaderContact(Clock.system());
    MetadataPublisher publisher = new MetadataPublisher();
    ActorRef<MetadataQuorum.Command> group;
    MetadataClient metadata;

    Node(int id) {
      this(id, CONFIG);
    }

    Node(int id, Config config) {
      this.id = id;
      testKit = ActorTestKit.create("metadata", config.withFallback(ConfigFactory.load()));
      testKits.add(testKit);
    }

    void start(MetadataQuorumSettings settings, Peers peers) {
      publisher = new MetadataPublisher();
      group = testKit.spawn(MetadataQuorum.create(settings, publisher, contact, peers));
      metadata = new MetadataClient(testKit.system(), group, publisher, DEADLINE);
    }

    void startAlone() {
      start(
          MetadataQuorumSettings.ofSoleVoter(
              id, TestStorage.of(Membership.ofVoters(id)), Map.of(), 1),
          Peers.none());
    }

    void stop() {
      testKit.stop(group, DEADLINE);
    }

    RaftStatus status() {
      TestProbe<RaftStatus> probe = testKit.createTestProbe();
      group.tell(new MetadataQuorum.GetStatus(probe.ref()));
      return probe.receiveMessage(DEADLINE);
    }

    <R extends MetadataReply> R submit(MetadataCommand<R> command) throws Exception {
      return metadata.submit(command).toCompletableFuture().get(20, TimeUnit.SECONDS);
    }

    void registerAndUnfence() throws Exception {
      long nodeEpoch = submit(registration(id, Uuid.randomUuid())).nodeEpoch();
      assertThat(submit(new MetadataCommand.UnfenceNode(id, nodeEpoch)).error())
          .isEqualTo(Errors.NONE);
    }

    MetadataReply.TopicCreated create(String topic, int partitions) throws Exception {
      return submit(creation(topic, partitions)).topics().getFirst();
    }
  }

  private static MetadataCommand.RegisterNode registration(int id, Uuid incarnation) {
    return new MetadataCommand.RegisterNode(
        id,
        incarnation,
        new Uuid(7, 7),
        List.of(new NodeImage.Endpoint("PLAINTEXT", "localhost", 9092, "PLAINTEXT")),
        new NodeImage.ClusterAddress("localhost", 19092),
        Optional.empty(),
        List.of(),
        false,
        false,
        ClusterFeatures.ofThisRelease(),
        0,
        Map.of(),
        null,
        false);
  }

  private static MetadataCommand.CreateTopics creation(String topic, int partitions) {
    return new MetadataCommand.CreateTopics(
        List.of(new NewTopic(topic, partitions, 1, Map.of(), Map.of("retention.ms", "7"), false)),
        false);
  }

  @Test
  @Tag("slow")
  void rejectsChangeThatCannotBeReplicatedAndContinues() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.registerAndUnfence();
    Map<String, String> large =
        Map.of(
            "leader.replication.throttled.replicas", "100000000:100000000,".repeat(1_400) + "0:0");
    List<NewTopic> topics =
        IntStream.range(0, 200)
            .mapToObj(i -> new NewTopic("large-" + i, 1, 1, Map.of(), large, false))
            .toList();

    assertThatThrownBy(() -> node.submit(new MetadataCommand.CreateTopics(topics, false)))
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("too large for the metadata log");

    assertThat(node.create("large-0", 1).error()).isEqualTo(Errors.NONE);
  }

  @Test
  void createdTopicIsInTheImageWhenTheReplyArrives() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.registerAndUnfence();
    MetadataReply.TopicCreated created = node.create("t", 5_000);
    assertThat(created.error()).isEqualTo(Errors.NONE);
    MetadataImage image = node.metadata.image();
    assertThat(image.topic("t").partitions()).hasSize(5_000);
    assertThat(image.topic(created.topicId().orElseThrow()).name()).isEqualTo("t");
    MetadataInvariants.check(image);
  }

  @Test
  void restartedMemberRecoversTheSameImageFromItsJournal() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.registerAndUnfence();
    node.create("a", 3);
    node.create("b", 4);
    MetadataImage before = node.metadata.image();
    node.stop();
    node.startAlone();
    assertThat(node.create("a", 1).error()).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
    assertThat(node.metadata.image()).isEqualTo(before);
  }

  @Test
  void segmentJournalKeepsTheImageOverARestartOfTheNode(@TempDir Path directory) throws Exception {
    Config config =
        ConfigFactory.parseMap(
            Map.of(
                "akka.actor.provider", "local",
                "akka.persistence.journal.plugin", "milena.journal",
                "akka.persistence.snapshot-store.plugin", "milena.snapshot-store",
                "milena.journal.dir", directory.toString()));
    Node first = new Node(0, config);
    first.startAlone();
    first.registerAndUnfence();
    first.create("t", 1_000);
    MetadataImage before = first.metadata.image();
    first.testKit.shutdownTestKit();
    Node second = new Node(0, config);
    second.startAlone();
    assertThat(second.create("t", 1).error()).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
    assertThat(second.metadata.image()).isEqualTo(before);
  }

  @Test
  void snapshotAndLogTogetherGiveTheSameImage() throws Exception {
    Node node = new Node(0);
    MetadataQuorumSettings settings =
        withSnapshots(
            MetadataQuorumSettings.ofSoleVoter(
                0, TestStorage.of(Membership.ofVoters(0)), Map.of(), 1));
    node.start(settings, Peers.none());
    node.registerAndUnfence();
    for (int i = 0; i < 40; i++) {
      node.create("topic-" + i, 2);
    }
    assertThat(node.status().snapshotIndex()).isPositive();
    MetadataImage before = node.metadata.image();
    node.stop();
    node.start(settings, Peers.none());
    node.create("topic-0", 1);
    assertThat(node.metadata.image()).isEqualTo(before);
  }

  private static MetadataQuorumSettings withSnapshots(MetadataQuorumSettings settings) {
    return new MetadataQuorumSettings(
        settings.raft(),
        settings.storage(),
        settings.nodeConfig(),
        settings.seed(),
        settings.tickInterval(),
        settings.submitTimeout(),
        settings.heartbeatTimeout(),
        settings.votersTarget(),
        1_000,
        settings.events(),
        settings.loadBySet(),
        LeaderDrainer.NONE,
        "",
        "");
  }

  @Test
  @Tag("slow")
  @Tag("extended")
  void manyEventsAreCompactedInTheSnapshotStore() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.registerAndUnfence();
    long nodeEpoch = node.metadata.image().nodes().get(0).nodeEpoch();
    long last = 0;
    for (int i = 0; i < 1_100; i++) {
      last = node.submit(new MetadataCommand.AllocateProducerIds(0, nodeEpoch)).firstProducerId();
    }
    node.stop();
    node.startAlone();
    assertThat(node.submit(new MetadataCommand.AllocateProducerIds(0, nodeEpoch)).firstProducerId())
        .isEqualTo(last + 1_000);
  }

  @Test
  void concurrentCommandsAreDecidedOneAfterTheOther() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.registerAndUnfence();
    List<CompletableFuture<MetadataReply.TopicsCreated>> replies = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      replies.add(node.metadata.submit(creation("same", 1 + i)).toCompletableFuture());
    }
    List<Errors> errors = new ArrayList<>();
    for (var reply : replies) {
      errors.add(reply.get(20, TimeUnit.SECONDS).topics().getFirst().error());
    }
    assertThat(errors).filteredOn(Errors.NONE::equals).hasSize(1);
    assertThat(errors).filteredOn(Errors.TOPIC_ALREADY_EXISTS::equals).hasSize(99);
  }

  /**
   * Work accumulates while the other members keep sending messages. The call stack can hold only a
   * few hundred of these at a time.
   */
  @Test
  void survivesLongDiskStall() throws Exception {
    Node node = new Node(0);
    CountDownLatch disk = new CountDownLatch(1);
    PersistenceTestKit.create(node.testKit.system())
        .withPolicy((_, _) -> {
          await(disk);
          return ProcessingSuccess.getInstance();
        });
    node.startAlone();
    for (int i = 0; i < 20_000; i++) {
      node.group.tell(new MetadataQuorum.Receive(1, new Message.HeartbeatResponse(0, i)));
    }
    disk.countDown();

    node.registerAndUnfence();
    assertThat(node.status().epoch()).as("it was not restarted").isEqualTo(1);
  }

  @Test
  void slowDiskDoesNotDelayLearningCommittedChanges() throws Exception {
    Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    List<Node> nodes = List.of(new Node(0), new Node(1), new Node(2));
    for (Node node : nodes) {
      node.start(of(node.id, 0, 1, 2), peers(node.id, members));
      members.put(node.id, node.group);
    }
    Node leader = nodes.get(awaitLeader(nodes.getFirst()));
    leader.registerAndUnfence();
    Node slow = nodes.get((leader.id + 1) % 3);
    CountDownLatch disk = new CountDownLatch(1);
    PersistenceTestKit.create(slow.testKit.system())
        .withPolicy((_, _) -> {
          await(disk);
          return ProcessingSuccess.getInstance();
        });
    try {
      leader.create("t", 1);
      slow.testKit
          .createTestProbe()
          .awaitAssert(
              DEADLINE,
              () -> {
                assertThat(slow.metadata.image().topic("t")).isNotNull();
                return null;
              });
    } finally {
      disk.countDown();
    }
  }

  /** Other nodes cannot respond to messages that the leader is unable to send. */
  @Test
  void leaderWithStalledDiskFencesNoNodes() throws Exception {
    Duration timeout = Duration.ofSeconds(1);
    Membership membership = new Membership(Set.of(0), Set.of(1));
    Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    Node leader = new Node(0);
    Node other = new Node(1);
    for (Node node : List.of(leader, other)) {
      node.start(of(node.id, membership, timeout), peers(node.id, members));
      members.put(node.id, node.group);
    }
    leader.registerAndUnfence();
    other.registerAndUnfence();
    CountDownLatch disk = new CountDownLatch(1);
    PersistenceTestKit.create(leader.testKit.system())
        .withPolicy((_, _) -> {
          await(disk);
          return ProcessingSuccess.getInstance();
        });
    CompletableFuture<?> slow = leader.metadata.submit(creation("slow", 1)).toCompletableFuture();
    try {
      other
          .testKit
          .createTestProbe()
          .awaitAssert(
              DEADLINE,
              () -> {
                assertThat(other.contact.isLostFor(timeout.multipliedBy(2))).isTrue();
                return null;
              });
    } finally {
      disk.countDown();
    }
    slow.get(20, TimeUnit.SECONDS);
    assertThat(leader.create("next", 1).error()).isEqualTo(Errors.NONE);
    assertThat(leader.metadata.image().nodes().get(1).fenced()).isFalse();
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException stopped) {
      throw new IllegalStateException(stopped);
    }
  }

  @Test
  void listenersSeeEveryImageInOrderAndLateOnesEverythingFirst() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    List<Long> early = new ArrayList<>();
    node.metadata.subscribe((_, image) -> early.add(image.appliedIndex()));
    node.registerAndUnfence();
    node.create("a", 1);
    List<Integer> late = new ArrayList<>();
    node.metadata.subscribe((delta, _) -> late.add(delta.topics().size()));
    node.create("b", 1);
    assertThat(early).hasSize(4).isSorted().doesNotHaveDuplicates();
    assertThat(late).containsExactly(1, 1);
  }

  @Test
  void failingListenerDoesNotBlockOthers() throws Exception {
    Node node = new Node(0);
    node.startAlone();
    node.metadata.subscribe((_, _) -> {
      throw new IllegalStateException("planted");
    });
    node.registerAndUnfence();
    assertThat(node.create("a", 1).error()).isEqualTo(Errors.NONE);
  }

  @Test
  void commandsBeforeElectionAreQueuedUpToLimitAndServedAsOneBatch() throws Exception {
    Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    Node first = new Node(0);
    // Only node 0 can be elected, and it keeps its commands however long that takes.
    first.start(ofTwo(0), withoutContacts(peers(0, members)));
    List<CompletableFuture<MetadataReply.NodeRegistered>> parked = new ArrayList<>();
    for (int id = 0; id < CommandQueue.SIZE_MAX; id++) {
      parked.add(first.metadata.submit(registration(id, new Uuid(1, id))).toCompletableFuture());
    }
    CompletableFuture<MetadataReply.NodeRegistered> tooMany =
        first.metadata.submit(registration(5_000, new Uuid(1, 1))).toCompletableFuture();
    assertThatThrownBy(() -> tooMany.get(10, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(TimeoutException.class)
        .hasMessageContaining("1024");
    assertThat(parked).noneMatch(CompletableFuture::isDone);

    Node second = new Node(1);
    second.start(ofTwo(1), without(Message.PreVoteRequest.class, peers(1, members)));
    members.put(0, first.group);
    members.put(1, second.group);
    TestProbe<Object> probe = first.testKit.createTestProbe();
    for (var reply : parked) {
      assertThat(reply.get(DEADLINE.toSeconds(), TimeUnit.SECONDS).error()).isEqualTo(Errors.NONE);
    }
    assertThat(first.metadata.image().nodes()).hasSize(CommandQueue.SIZE_MAX);
    assertThat(first.status().last().index()).isLessThan(CommandQueue.SIZE_MAX / 4);
    probe.awaitAssert(
        DEADLINE,
        () -> {
          assertThat(second.metadata.image()).isEqualTo(first.metadata.image());
          return null;
        });
  }

  /** The transfer target never receives the request, so the transfer times out. */
  @Test
  void commandsWaitWhileLeadershipIsBeingTransferred() throws Exception {
    Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    List<Node> nodes = List.of(new Node(0), new Node(1));
    for (Node node : nodes) {
      node.start(ofTwo(node.id), without(Message.TimeoutNow.class, peers(node.id, members)));
      members.put(node.id, node.group);
    }
    Node leader = nodes.get(awaitLeader(nodes.getFirst()));
    leader.registerAndUnfence();
    for (int i = 0; i < 3; i++) {
      leader.group.tell(new MetadataQuorum.TransferLeadership(1 - leader.id));
      assertThat(leader.create("topic-" + i, 1).error()).isEqualTo(Errors.NONE);
    }
  }

  /** The messages that the leader still sends and receives while it fails. */
  private enum Failure {
    BEFORE_THE_COMMAND(_ -> false),
    AFTER_ITS_OWN_APPEND(message -> !(message instanceof MetadataQuorum.Receive)),
    /** The followers store the entry, but the leader does not learn of that. */
    AFTER_REPLICATION(message ->
        !(message instanceof MetadataQuorum.Receive(_, _, Message sent))
            || sent instanceof Message.AppendRequest);

    @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
    final Predicate<MetadataQuorum.Remote> passes;

    Failure(Predicate<MetadataQuorum.Remote> passes) {
      this.passes = passes;
    }
  }

  /** Three voters, of which one can be cut off from the others. */
  private final class FailingLeader {
    final Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    final List<MetadataQuorum.Remote> delayed = new CopyOnWriteArrayList<>();
    final Node leader;
    final Node follower;
    volatile int failedId = HardState.NO_NODE;
    volatile boolean blocksElections;

    FailingLeader(Failure failure) throws Exception {
      List<Node> nodes = List.of(new Node(0), new Node(1), new Node(2));
      for (Node node : nodes) {
        node.start(of(node.id, 0, 1, 2), links(node.id, failure));
        members.put(node.id, node.group);
      }
      leader = nodes.get(awaitLeader(nodes.getFirst()));
      follower = nodes.get((leader.id + 1) % 3);
      for (Node node : nodes) {
        node.registerAndUnfence();
      }
      failedId = leader.id;
    }

    private Peers links(int self, Failure failure) {
      Peers all = peers(self, members);
      return new Peers() {
        @Override
        public void send(int to, MetadataQuorum.Remote message) {
          if (blocksElections
              && message instanceof MetadataQuorum.Receive(_, _, Message.PreVoteRequest _)) {
            return;
          }
          if ((self != failedId && to != failedId) || failure.passes.test(message)) {
            all.send(to, message);
          } else if (message instanceof MetadataQuorum.Forward) {
            delayed.add(message);
          }
        }

        @Override
        public List<Integer> contacts() {
          return failedId == HardState.NO_NODE ? all.contacts() : List.of(failedId);
        }
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void commandThatIsForwardedToAFailingLeaderIsAppliedOnce(Failure failure) throws Exception {
    var cluster = new FailingLeader(failure);

    MetadataReply.TopicCreated created = cluster.follower.create("orders", 1);

    assertThat(created.error()).isEqualTo(Errors.NONE);
    assertThat(created.topicId()).contains(cluster.follower.metadata.image().topic("orders").id());
  }

  @Test
  @Tag("slow")
  void commandThatReachesAFormerLeaderAfterItsRetryIsNotAppliedAgain() throws Exception {
    var cluster = new FailingLeader(Failure.BEFORE_THE_COMMAND);
    Uuid topicId = cluster.follower.create("orders", 1).topicId().orElseThrow();
    cluster.follower.submit(
        new MetadataCommand.DeleteTopics(
            List.of(new MetadataCommand.TopicReference(Optional.empty(), Optional.of(topicId)))));
    cluster.failedId = HardState.NO_NODE;
    cluster.leader.create("earlier", 1);

    assertThat(cluster.delayed).isNotEmpty();
    cluster.delayed.forEach(message -> cluster.leader.group.tell(message));
    cluster.leader.create("later", 1);

    assertThat(cluster.leader.metadata.image().topicsByName()).containsOnlyKeys("earlier", "later");
  }

  @Test
  @Tag("slow")
  void commandDuringALongElectionWaitsForTheNewLeader() throws Exception {
    var cluster = new FailingLeader(Failure.BEFORE_THE_COMMAND);
    cluster.blocksElections = true;
    Await.until(
        () -> cluster.follower.status().leaderId() == HardState.NO_NODE, "it has no leader");
    var _ = cluster.follower.metadata.submit(new MetadataCommand.FenceNode(9, 9));
    Await.until(() -> !cluster.delayed.isEmpty(), "the follower tries an arbitrary node");

    var reply = cluster.follower.metadata.submit(creation("orders", 1)).toCompletableFuture();
    cluster.blocksElections = false;

    assertThat(reply.get(20, TimeUnit.SECONDS).topics().getFirst().error()).isEqualTo(Errors.NONE);
  }

  @Test
  @Tag("slow")
  void commandOfALeaderThatIsReplacedIsRetriedAtItsSuccessor() throws Exception {
    var cluster = new FailingLeader(Failure.BEFORE_THE_COMMAND);
    var reply = cluster.leader.metadata.submit(creation("orders", 1)).toCompletableFuture();
    cluster.follower.create("other", 1);

    cluster.failedId = HardState.NO_NODE;

    assertThat(reply.get(20, TimeUnit.SECONDS).topics().getFirst().error()).isEqualTo(Errors.NONE);
  }

  private static Peers withoutContacts(Peers peers) {
    return new Peers() {
      @Override
      public void send(int to, MetadataQuorum.Remote message) {
        peers.send(to, message);
      }

      @Override
      public List<Integer> contacts() {
        return List.of();
      }
    };
  }

  private static Peers without(Class<? extends Message> dropped, Peers peers) {
    return new Peers() {
      @Override
      public void send(int to, MetadataQuorum.Remote message) {
        if (!(message instanceof MetadataQuorum.Receive(_, _, Message sent)
            && dropped.isInstance(sent))) {
          peers.send(to, message);
        }
      }

      @Override
      public List<Integer> contacts() {
        return peers.contacts();
      }
    };
  }

  private static int awaitLeader(Node node) {
    node.testKit
        .createTestProbe()
        .awaitAssert(
            DEADLINE,
            () -> {
              assertThat(node.status().leaderId()).isNotEqualTo(HardState.NO_NODE);
              return null;
            });
    return node.status().leaderId();
  }

  @Test
  void withoutALeaderACommandEndsInATimeout() {
    Node node = new Node(0);
    MetadataQuorumSettings two = ofTwo(0);
    node.start(
        new MetadataQuorumSettings(
            two.raft(),
            two.storage(),
            two.nodeConfig(),
            two.seed(),
            two.tickInterval(),
            Duration.ofMillis(100),
            Duration.ZERO,
            0,
            two.snapshotBytes(),
            two.events(),
            two.loadBySet(),
            LeaderDrainer.NONE,
            "",
            ""),
        Peers.none());
    CompletableFuture<MetadataReply.NodeRegistered> reply =
        node.metadata.submit(registration(0, new Uuid(1, 1))).toCompletableFuture();
    assertThatThrownBy(() -> reply.get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(TimeoutException.class)
        .hasMessageContaining("majority of the voters [0, 1]");
  }

  @Test
  @Tag("slow")
  void minorityReportsTheMissingMajority() {
    Map<Integer, ActorRef<MetadataQuorum.Command>> members = new ConcurrentHashMap<>();
    List<Node> nodes = List.of(new Node(0), new Node(1));
    for (Node node : nodes) {
      node.start(of(node.id, 0, 1, 2, 3, 4), peers(node.id, members));
      members.put(node.id, node.group);
    }

    assertThatThrownBy(() -> nodes.getFirst().create("orders", 1))
        .hasCauseInstanceOf(TimeoutException.class)
        .hasMessageContaining("a majority of the voters");
  }

  @Test
  void pendingRequestsGetRetriableErrorWhenJournalFails() {
    Node voter = new Node(0);
    voter.start(ofTwo(0), Peers.none());
    assertThat(voter.status().leaderId()).isEqualTo(HardState.NO_NODE);
    CompletableFuture<?> waiting =
        voter.metadata.submit(registration(0, new Uuid(1, 1))).toCompletableFuture();
    failJournal(voter);
    assertRetries(waiting);

    Node leader = new Node(1);
    leader.startAlone();
    assertThat(leader.status().leaderId()).isEqualTo(1);
    PersistenceTestKit.create(leader.testKit.system()).failNextPersisted();
    assertRetries(leader.metadata.submit(registration(1, new Uuid(1, 1))).toCompletableFuture());
  }

  @Test
  void committedEntryInNewerFormatStopsNodeWithRemedy() throws Exception {
    Node node = new Node(0);
    CompletableFuture<String> reason = JournalWatch.start(node.testKit.system());
    node.start(ofTwo(0), Peers.none());
    assertThat(node.status().leaderId()).as("it is up").isEqualTo(HardState.NO_NODE);
    byte[] newer = {MetadataRecordCodec.NEWEST + 1, 0};
    List<Entry> entries = List.of(new Entry(1, 1, new EntryPayload.Command(newer)));

    node.group.tell(
        new MetadataQuorum.Receive(1, new Message.AppendRequest(1, LogPosition.START, entries, 1)));

    assertThat(reason.get(DEADLINE.toSeconds(), TimeUnit.SECONDS))
        .startsWith("this release is too old for the cluster")
        .doesNotContain("backup", "disk");
    node.testKit.createTestProbe().expectTerminated(node.group, DEADLINE);
  }

  private static void assertRetries(CompletableFuture<?> reply) {
    assertThatThrownBy(() -> reply.get(20, TimeUnit.SECONDS))
        .hasCauseInstanceOf(TimeoutException.class)
        .hasMessageContaining("is restarting");
  }

  /** Makes the journal fail while the node persists a newer epoch. */
  private static void failJournal(Node node) {
    PersistenceTestKit.create(node.testKit.system()).failNextPersisted();
    node.group.tell(new MetadataQuorum.Receive(1, new Message.HeartbeatResponse(1_000, 0)));
  }

  /** Otherwise a late response could be matched to a different request. */
  @Test
  void restartedMemberUsesNewRequestIds() throws Exception {
    BlockingQueue<Long> requestIds = new LinkedBlockingQueue<>();
    Node node = new Node(0);
    node.start(
        ofTwo(0),
        new Peers() {
          @Override
          public void send(int to, MetadataQuorum.Remote message) {
            if (message instanceof MetadataQuorum.Forward forward) {
              requestIds.add(forward.requestId());
            } else if (message instanceof MetadataQuorum.Receive(_, _, Message.Poll poll)) {
              var report =
                  new MemberReport(
                      0,
                      LogPosition.START,
                      LogPosition.START,
                      false,
                      true,
                      false,
                      Membership.ofVoters(0, 1),
                      0,
                      0);
              node.group.tell(
                  new MetadataQuorum.Receive(1, new Message.PollResponse(poll.pollId(), report)));
            }
          }

          @Override
          public List<Integer> contacts() {
            return List.of();
          }
        });
    CompletableFuture<?> first = queryLeader(node, 1);
    Long before = requestIds.poll(20, TimeUnit.SECONDS);
    failJournal(node);
    assertRetries(first);

    var _ = queryLeader(node, 2);
    assertThat(requestIds.poll(20, TimeUnit.SECONDS)).isNotNull().isNotEqualTo(before);
  }

  /** Makes the node follow node 1 and send it a request. */
  private static CompletableFuture<?> queryLeader(Node node, int epoch) {
    Await.until(() -> node.status().condition() == RaftStatus.Condition.NORMAL, "it is up");
    node.group.tell(new MetadataQuorum.Receive(1, new Message.Heartbeat(epoch, 0, 0, 0)));
    return node.metadata.submit(registration(0, new Uuid(1, 1))).toCompletableFuture();
  }

  private static MetadataQuorumSettings ofTwo(int id) {
    return of(id, 0, 1);
  }

  private static MetadataQuorumSettings of(int id, Integer... voters) {
    return of(id, Membership.ofVoters(voters), Duration.ZERO);
  }

  private static MetadataQuorumSettings of(int id, Membership membership, Duration sessionTimeout) {
    return new MetadataQuorumSettings(
        RaftConfig.defaults(id),
        TestStorage.of(membership),
        Map.of(),
        id + 1,
        Duration.ofMillis(20),
        Duration.ofSeconds(30),
        sessionTimeout,
        0,
        MetadataQuorumSettings.DEFAULT_SNAPSHOT_BYTES,
        new MembershipEvents(),
        Map::of,
        LeaderDrainer.NONE,
        "",
        "");
  }

  private static Peers peers(int self, Map<Integer, ActorRef<MetadataQuorum.Command>> members) {
    return new Peers() {
      @Override
      public void send(int to, MetadataQuorum.Remote message) {
        ActorRef<MetadataQuorum.Command> peer = members.get(to);
        if (peer != null) {
          peer.tell(message);
        }
      }

      @Override
      public List<Integer> contacts() {
        return members.keySet().stream().filter(member -> member != self).toList();
      }
    };
  }
}
