package io.milena.faults;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.milena.ClientAccess;
import io.milena.NodeProcesses;
import io.milena.SmallDisk;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.EOFException;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.internals.Topic;

/**
 * A cluster of real node processes, numbered from 1, that can be killed, paused, isolated,
 * restarted, added and removed.
 */
final class FaultCluster implements AutoCloseable {

  private static final String DISK_SIZE = "512m";

  /** Generous, because restarting several nodes at once is slow on a busy two-core machine. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(180);

  /** The kind of disk that the nodes use. */
  enum Disks {
    /** The file system of the temporary directory, with real flush latency. */
    REAL,
    /** A small file system each, where mounting one is allowed. */
    SMALL,
    /** A {@link LoopDisk} each, where mounting one is allowed. */
    LOOP
  }

  private final Path directory;
  private final Path outputs;
  private final ClusterNetwork network;
  private final Kind kind;
  private final Map<Integer, NodeProcess> nodes = new TreeMap<>();

  /** The number of each node in the network. It is the node's ID, unless the node was added. */
  private final Map<Integer, Integer> machines = new HashMap<>();

  private final Map<Integer, SmallDisk> disks = new HashMap<>();
  private final Map<Integer, LoopDisk> loopDisks = new HashMap<>();
  private final Map<Integer, Path> logRoots = new HashMap<>();
  private String whyNoPowerCuts = "";

  /** The nodes in the order in which they joined the Akka cluster, oldest first. */
  private final List<Integer> oldestFirst = new ArrayList<>();

  private ClientAccess access;
  private Admin admin;

  /**
   * The configuration of a test cluster.
   *
   * @param size the initial number of nodes
   * @param machines the highest number of nodes at any time
   * @param hasHttp whether nodes have an HTTP port
   * @param isSecured whether the cluster is secured as by {@code bin/milena start --secure}
   * @param hasDefaults whether the nodes have only the settings that form the cluster
   */
  record Kind(
      int size,
      int machines,
      Disks disks,
      boolean hasHttp,
      boolean isSecured,
      int heapMegabytes,
      boolean hasDefaults) {

    Kind(int size, int machines, Disks disks, boolean hasHttp, boolean isSecured, int heap) {
      this(size, machines, disks, hasHttp, isSecured, heap, false);
    }
  }

  private FaultCluster(Path directory, Path outputs, ClusterNetwork network, Kind kind)
      throws Exception {
    this.directory = directory;
    this.outputs = outputs;
    this.network = network;
    this.kind = kind;
    Files.createDirectories(outputs);
    for (int id = 1; id <= kind.size(); id++) {
      createNode(id);
    }
  }

  /** Creates a node with an empty disk on the first unused machine. */
  private void createNode(int id) throws Exception {
    Path data = directory.resolve("node-" + id);
    Optional<SmallDisk> disk =
        kind.disks() == Disks.SMALL ? SmallDisk.mount(data, DISK_SIZE) : Optional.empty();
    if (disk.isPresent()) {
      disks.put(id, disk.get());
    }
    if (kind.disks() == Disks.LOOP) {
      try {
        loopDisks.put(id, LoopDisk.mount(data));
        data = data.resolve("data");
      } catch (IOException notAllowed) {
        whyNoPowerCuts = notAllowed.getMessage();
      }
    }
    int machine =
        IntStream.rangeClosed(1, kind.machines())
            .filter(each -> !machines.containsValue(each))
            .findFirst()
            .orElseThrow();
    machines.put(id, machine);
    NodeProcess.Location location = network.locate(machine);
    List<String> settings = settings(id, kind.size());
    if (kind.hasHttp()) {
      // A fixed port keeps the address stable across restarts.
      settings.add("milena.http=" + location.host() + ":" + FreePorts.next());
    }
    nodes.put(
        id, NodeProcesses.create(data, location, outputs.resolve("node-" + id + ".txt"), settings));
    node(id).heapMegabytes(kind.heapMegabytes());
  }

  /** Bootstraps the cluster on the first node, then joins the others one at a time. */
  private void bootstrapCluster() throws Exception {
    start(1);
    for (int id : others(1)) {
      join(id, accessAt(node(1).bootstrap()));
    }
    // Clients also know the unused machines, because all original nodes may be removed.
    List<String> addresses = new ArrayList<>();
    for (int machine = 1; machine <= kind.machines(); machine++) {
      NodeProcess.Location location = network.locate(machine);
      addresses.add(location.host() + ":" + location.port());
    }
    access = accessAt(String.join(",", addresses));
    admin =
        Admin.create(
            access.with(
                Map.of(
                    "request.timeout.ms", "3000",
                    "default.api.timeout.ms", "10000",
                    "reconnect.backoff.max.ms", "200")));
    awaitMembers();
  }

  private void join(int id, ClientAccess cluster) throws Exception {
    if (kind.isSecured()) {
      node(id).setting("milena.cluster.token=" + cluster.joinToken(Duration.ofHours(1)));
    }
    start(id);
  }

  private ClientAccess accessAt(String bootstrap) throws IOException {
    if (!kind.isSecured()) {
      return ClientAccess.open(bootstrap);
    }
    ClientAccess original = ClientAccess.administrator(bootstrap, node(1).data());
    // New clients need the CA certificate even while the disk of node 1 is unavailable.
    Path trusted = Files.copy(original.trusted(), directory.resolve("ca.pem"), REPLACE_EXISTING);
    Map<String, String> settings = new HashMap<>(original.settings());
    settings.put("ssl.truststore.location", trusted.toString());
    return new ClientAccess(settings);
  }

  private List<String> settings(int id, int size) {
    List<String> settings = new ArrayList<>();
    settings.add("node.id=" + id);
    if (id > 1) {
      settings.add("milena.cluster.join=" + node(ids().getFirst()).bootstrap());
    }
    if (kind.hasDefaults()) {
      settings.add("auto.replica.rebalance.enable=true"); // NodeProcess would turn this off.
      return settings;
    }
    settings.add("default.replication.factor=" + Math.min(size, 3));
    settings.add("min.insync.replicas=" + Math.min(size, 2));
    settings.add("offsets.topic.num.partitions=4");
    settings.add("transaction.state.log.num.partitions=4");
    settings.add("share.coordinator.state.topic.num.partitions=4");
    settings.add("group.share.min.session.timeout.ms=10000");
    settings.add("group.consumer.min.session.timeout.ms=10000");
    settings.add("group.streams.min.session.timeout.ms=10000");
    settings.add("group.streams.session.timeout.ms=10000");
    if (kind.isSecured()) {
      settings.add("milena.secure=true");
      settings.add("sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN"); // The latter for copier.py.
    }
    return settings;
  }

  /**
   * Starts a cluster in an empty directory and waits until all nodes have joined.
   *
   * @param outputs the directory that receives the nodes' output
   * @param network the network, which is closed with the cluster
   * @param preparation is applied to each node before its first start
   */
  static FaultCluster start(
      Path directory,
      Path outputs,
      ClusterNetwork network,
      Kind kind,
      Consumer<NodeProcess> preparation)
      throws Exception {
    FaultCluster cluster = new FaultCluster(directory, outputs, network, kind);
    try {
      cluster.nodes.values().forEach(preparation);
      cluster.bootstrapCluster();
    } catch (Exception | AssertionError failure) {
      cluster.close();
      throw failure;
    }
    return cluster;
  }

  ClientAccess access() {
    return access;
  }

  Admin admin() {
    return admin;
  }

  ClusterNetwork network() {
    return network;
  }

  NodeProcess node(int id) {
    return nodes.get(id);
  }

  Optional<SmallDisk> disk(int id) {
    return Optional.ofNullable(disks.get(id));
  }

  int size() {
    return nodes.size();
  }

  /** Returns the IDs of all nodes in ascending order. */
  List<Integer> ids() {
    return List.copyOf(nodes.keySet());
  }

  List<Integer> others(int id) {
    return nodes.keySet().stream().filter(other -> other != id).toList();
  }

  /** Returns a node that is not in the given list. */
  int otherThan(List<Integer> ids) {
    return nodes.keySet().stream().filter(id -> !ids.contains(id)).findFirst().orElseThrow();
  }

  /** Starts a node that is down and waits until it is ready. */
  void start(int id) throws Exception {
    node(id).start();
    joinedNow(id);
  }

  /**
   * Joins a new node to the cluster, and waits until it is ready. It may get the address of a node
   * that was removed.
   *
   * @param preparation is applied to the node before its first start
   */
  void add(int id, Consumer<NodeProcess> preparation) throws Exception {
    createNode(id);
    preparation.accept(node(id));
    join(id, access);
  }

  /**
   * Starts a node with its data directory on an unused machine, and waits until it is ready. The
   * caller must end the previous process.
   *
   * @param preparation is applied to the node before it starts
   */
  void move(int id, Consumer<NodeProcess> preparation) throws Exception {
    createNode(id);
    preparation.accept(node(id));
    start(id);
  }

  /** Returns the number of a node's machine in the network. */
  int machine(int id) {
    return machines.get(id);
  }

  /** Silently drops all further packets between a node's machine and those of the other nodes. */
  void isolate(int id) throws IOException {
    for (int other : others(id)) {
      network.cutBothWays(machine(id), machine(other));
    }
  }

  /** Releases the machine and the loop disk of a node that has stopped and will not return. */
  void remove(int id) throws Exception {
    nodes.remove(id).close();
    machines.remove(id);
    oldestFirst.remove((Integer) id);
    LoopDisk disk = loopDisks.remove(id);
    if (disk != null) {
      disk.close();
    }
    network.heal();
  }

  /** Suspends a node with SIGSTOP for the given time. Its connections stay open. */
  void pause(int id, Duration howLong) throws Exception {
    node(id).pause();
    try {
      TimeUnit.NANOSECONDS.sleep(howLong.toNanos());
    } finally {
      node(id).resume();
    }
  }

  /** Returns why {@link #cutPower} is not available on this machine, or an empty string. */
  String whyNoPowerCuts() {
    return whyNoPowerCuts;
  }

  /** Stops all nodes at the same moment, and discards everything that they have not flushed. */
  void cutPower() throws Exception {
    for (NodeProcess node : nodes.values()) {
      node.pause();
    }
    for (LoopDisk disk : loopDisks.values()) {
      disk.cutPower();
    }
    for (NodeProcess node : nodes.values()) {
      node.kill();
    }
  }

  /**
   * Stops one node, and discards everything that it has not flushed. If the network supports
   * partitions, the node's connections are not reset, as in a real power failure.
   */
  void cutPower(int id) throws Exception {
    node(id).pause();
    if (network.whyNoCuts().isEmpty()) {
      network.cutBothWays(machines.get(id), ClusterNetwork.CLIENTS);
      isolate(id);
    }
    loopDisks.get(id).cutPower();
    node(id).kill();
  }

  /** Mounts the disks again. The nodes are not started. */
  void restorePower() throws Exception {
    for (int id : ids()) {
      restorePower(id);
    }
  }

  /** Mounts the disk of a node again, and heals the network. The node is not started. */
  void restorePower(int id) throws Exception {
    loopDisks.get(id).restorePower();
    network.heal();
  }

  /**
   * Starts all stopped nodes concurrently, because a node may not become ready until a second one
   * is up.
   */
  void startAll() throws Exception {
    List<Integer> down = nodes.keySet().stream().filter(id -> !node(id).isRunning()).toList();
    NodeProcess.startAll(nodes.values());
    down.forEach(this::joinedNow);
  }

  /** Records that a paused or isolated node has rejoined as a new member. */
  void joinedNow(int id) {
    oldestFirst.remove((Integer) id);
    oldestFirst.add(id);
  }

  int oldest() {
    return oldestFirst.getFirst();
  }

  int metadataLeader() throws Exception {
    int[] leader = {-1};
    await(
        () -> {
          leader[0] =
              admin.describeMetadataQuorum().quorumInfo().get(20, TimeUnit.SECONDS).leaderId();
          return leader[0] >= 1;
        },
        "a metadata leader");
    return leader[0];
  }

  /**
   * Creates a topic and waits for its leaders.
   *
   * @param leader the leader of all partitions; the second replica varies by partition
   */
  void createTopic(String name, int partitions, int leader, Map<String, String> configs)
      throws Exception {
    Map<Integer, List<Integer>> assignment = new HashMap<>();
    for (int partition = 0; partition < partitions; partition++) {
      List<Integer> replicas = new ArrayList<>(others(leader));
      Collections.rotate(replicas, partition);
      replicas.addFirst(leader);
      assignment.put(partition, replicas);
    }
    create(new NewTopic(name, assignment).configs(configs));
    awaitHealed(name);
    await(() -> leadsOrIsElected(leader, name), "node " + leader + " leads " + name);
  }

  /** Creates a topic whose leaders the cluster chooses, and waits for its replicas. */
  void createTopic(String name, int partitions) throws Exception {
    create(new NewTopic(name, partitions, (short) size()));
    awaitHealed(name);
  }

  /** Creates a topic without waiting for its replicas. */
  void create(NewTopic topic) throws Exception {
    await(() -> isCreated(topic), "creation of " + topic.name());
  }

  /** Changes the settings of a group. */
  void configureGroup(String group, Map<String, String> settings) throws Exception {
    configure(ConfigResource.Type.GROUP, group, settings);
  }

  /** Changes the settings of a group or a topic. */
  void configure(ConfigResource.Type type, String resource, Map<String, String> settings)
      throws Exception {
    List<AlterConfigOp> changes = new ArrayList<>();
    settings.forEach((name, value) ->
        changes.add(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
    var request =
        Map.<ConfigResource, Collection<AlterConfigOp>>of(
            new ConfigResource(type, resource), changes);
    await(
        () -> {
          admin.incrementalAlterConfigs(request).all().get(20, TimeUnit.SECONDS);
          return true;
        },
        "the settings of " + resource);
  }

  private boolean isCreated(NewTopic topic) throws Exception {
    try {
      admin.createTopics(List.of(topic)).all().get(20, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof TopicExistsException) {
        return true;
      }
      throw failure;
    }
  }

  /**
   * Checks that the node leads the topic. On a stalling machine, leadership may have moved since.
   */
  private boolean leadsOrIsElected(int leader, String topic) throws Exception {
    Set<TopicPartition> others =
        describe(topic).partitions().stream()
            .filter(partition -> partition.leader() == null || partition.leader().id() != leader)
            .map(partition -> new TopicPartition(topic, partition.partition()))
            .collect(Collectors.toSet());
    if (!others.isEmpty()) {
      admin.electLeaders(ElectionType.PREFERRED, others).all().get(20, TimeUnit.SECONDS);
    }
    return others.isEmpty();
  }

  /** Briefly reassigns the topic's replicas away from each node in turn. */
  void moveAwayAndBack(String topic) throws Exception {
    for (int id = 1; id <= size(); id++) {
      assign(topic, others(id));
      assign(topic, IntStream.rangeClosed(1, size()).boxed().toList());
    }
  }

  /**
   * Reassigns all partitions of a topic to exactly these nodes, with the first as preferred leader.
   */
  void assign(String topic, List<Integer> replicas) throws Exception {
    Map<TopicPartition, Optional<NewPartitionReassignment>> changes = new HashMap<>();
    describe(topic)
        .partitions()
        .forEach(partition ->
            changes.put(
                new TopicPartition(topic, partition.partition()),
                Optional.of(new NewPartitionReassignment(replicas))));
    admin.alterPartitionReassignments(changes).all().get(20, TimeUnit.SECONDS);
    await(
        () ->
            admin.listPartitionReassignments().reassignments().get(20, TimeUnit.SECONDS).isEmpty(),
        "replicas of " + topic + " on " + replicas);
  }

  /** Reassigns all partitions of a topic to these nodes, and elects the first as their leader. */
  void assignAndElect(String topic, List<Integer> replicas) throws Exception {
    assign(topic, replicas);
    int preferred = replicas.getFirst();
    await(() -> leadsOrIsElected(preferred, topic), "node " + preferred + " leads " + topic);
  }

  /** Returns the current leader of a partition. */
  int leader(TopicPartition partition) throws Exception {
    int[] leader = {-1};
    await(
        () -> {
          Node node = describe(partition.topic()).partitions().get(partition.partition()).leader();
          leader[0] = node == null ? -1 : node.id();
          return leader[0] >= 1;
        },
        "a leader of " + partition);
    return leader[0];
  }

  /** Returns the nodes to which a partition is assigned. */
  List<Integer> replicas(TopicPartition partition) throws Exception {
    List<Integer> replicas = new ArrayList<>();
    await(
        () ->
            replicas.addAll(
                describe(partition.topic())
                    .partitions()
                    .get(partition.partition())
                    .replicas()
                    .stream()
                    .map(Node::id)
                    .toList()),
        "the replicas of " + partition);
    return replicas;
  }

  /** Returns the members of the ISRs of all partitions of a topic. */
  IntStream inSyncReplicas(String topic) throws Exception {
    return describe(topic).partitions().stream()
        .flatMap(it -> it.isr().stream())
        .mapToInt(Node::id);
  }

  private TopicDescription describe(String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get(20, TimeUnit.SECONDS)
        .get(topic);
  }

  /**
   * Waits until a consumer group is stable with the given number of members, and returns its
   * description.
   */
  ConsumerGroupDescription stableGroup(String group, int members) throws Exception {
    ConsumerGroupDescription[] found = {null};
    await(
        () -> {
          found[0] =
              admin
                  .describeConsumerGroups(List.of(group))
                  .describedGroups()
                  .get(group)
                  .get(20, TimeUnit.SECONDS);
          return found[0].groupState() == GroupState.STABLE && found[0].members().size() == members;
        },
        "group " + group + " is stable with " + members + " members");
    return found[0];
  }

  /** Returns the committed offsets of a group. */
  Map<TopicPartition, Long> committedOffsets(String group) throws Exception {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    await(
        () -> {
          admin
              .listConsumerGroupOffsets(group)
              .partitionsToOffsetAndMetadata()
              .get(20, TimeUnit.SECONDS)
              .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
          return true;
        },
        "the offsets of " + group);
    return offsets;
  }

  /**
   * Waits until a streams group is stable with a number of members, and returns its coordinator.
   */
  int coordinatorOfStableStreamsGroup(String group, int members) throws Exception {
    StreamsGroupDescription[] found = {null};
    await(
        () -> {
          found[0] =
              admin
                  .describeStreamsGroups(List.of(group))
                  .describedGroups()
                  .get(group)
                  .get(20, TimeUnit.SECONDS);
          return found[0].groupState() == GroupState.STABLE && found[0].members().size() == members;
        },
        "streams group " + group + " is stable with " + members + " members");
    return found[0].coordinator().id();
  }

  /** Waits until every node is a member and a voter of the metadata quorum. */
  void awaitMembers() throws Exception {
    await(
        () -> admin.describeCluster().nodes().get(20, TimeUnit.SECONDS).size() == size(),
        "all nodes are members");
    if (size() == 1) {
      return;
    }
    await(
        () ->
            admin.describeMetadataQuorum().quorumInfo().get(20, TimeUnit.SECONDS).voters().size()
                == Math.min(size(), 3),
        "all nodes are voters");
  }

  /** Waits until every node is a member and every replica of the topic is in the ISR. */
  void awaitHealed(String topic) throws Exception {
    awaitMembers();
    await(
        () -> describe(topic).partitions().stream().allMatch(partition -> isWhole(partition)),
        "all replicas of " + topic + " are in sync");
  }

  /** Waits until every replica of the coordinators' topics is in the ISR. */
  void awaitInternalTopicsHealed() throws Exception {
    List<String> topics = new ArrayList<>();
    ListTopicsOptions options = new ListTopicsOptions().listInternal(true);
    await(
        () -> topics.addAll(admin.listTopics(options).names().get(20, TimeUnit.SECONDS)),
        "the topics");
    for (String topic : topics) {
      if (Topic.isInternal(topic)) {
        awaitHealed(topic);
      }
    }
  }

  private static boolean isWhole(TopicPartitionInfo partition) {
    return partition.leader() != null
        && !partition.leader().isEmpty()
        && partition.isr().size() == partition.replicas().size();
  }

  /** Returns the samples of a node's metric whose name and labels match a regular expression. */
  DoubleStream metric(int id, String series) throws Exception {
    String url = node(id).http() + "/metrics";
    try (HttpClient http = access.httpClient()) {
      String scrape =
          http.send(access.request(url).build(), HttpResponse.BodyHandlers.ofString()).body();
      return Pattern.compile("(?m)^" + series + " (\\S+)$")
          .matcher(scrape)
          .results()
          .mapToDouble(sample -> Double.parseDouble(sample.group(1)));
    }
  }

  /** Returns the files of a node's replica. */
  ReplicaFiles replica(int id, TopicPartition partition) {
    return new ReplicaFiles(logRoots.getOrDefault(id, node(id).data()), partition);
  }

  /** Records that a node's {@code log.dirs} is {@code root/partitions}. */
  void findLogsIn(int id, Path root) {
    logRoots.put(id, root);
  }

  /**
   * Waits until every replica of a partition has reached an offset, and compares their files up to
   * it.
   *
   * @return the differences
   */
  List<String> replicaDifferences(TopicPartition partition, long belowOffset) throws Exception {
    List<ReplicaFiles> replicas =
        replicas(partition).stream().map(id -> replica(id, partition)).toList();
    List<String> differences = new ArrayList<>();
    for (ReplicaFiles replica : replicas) {
      // A returning replica can truncate its segment while the file is being read.
      Await.await(replica + " has what is below " + belowOffset)
          .ignoreExceptionsMatching(failure -> failure.getCause() instanceof EOFException)
          .until(() -> replica.endOffset() >= belowOffset);
      differences.addAll(
          ReplicaFiles.differences(
              partition.toString(), replicas.getFirst(), replica, belowOffset));
    }
    return differences;
  }

  /** Returns the high watermark that the leader reports. */
  long highWatermark(TopicPartition partition) throws Exception {
    long[] offset = {-1};
    await(
        () -> {
          offset[0] =
              admin
                  .listOffsets(Map.of(partition, OffsetSpec.latest()))
                  .partitionResult(partition)
                  .get(20, TimeUnit.SECONDS)
                  .offset();
          return true;
        },
        "the high watermark of " + partition);
    return offset[0];
  }

  /**
   * Waits until no open transaction blocks {@code read_committed} consumers in any partition of a
   * topic.
   *
   * @return the end offsets of the partitions
   */
  Map<TopicPartition, Long> awaitNothingOpen(String topic) throws Exception {
    Map<TopicPartition, Long> ends = new HashMap<>();
    await(
        () -> {
          ends.putAll(ends(topic, IsolationLevel.READ_UNCOMMITTED));
          return ends.equals(ends(topic, IsolationLevel.READ_COMMITTED));
        },
        "no transaction is open in " + topic);
    return ends;
  }

  private Map<TopicPartition, Long> ends(String topic, IsolationLevel isolation) throws Exception {
    Map<TopicPartition, OffsetSpec> requests = new HashMap<>();
    describe(topic)
        .partitions()
        .forEach(
            each -> requests.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest()));
    Map<TopicPartition, Long> ends = new HashMap<>();
    admin
        .listOffsets(requests, new ListOffsetsOptions(isolation))
        .all()
        .get(20, TimeUnit.SECONDS)
        .forEach((partition, end) -> ends.put(partition, end.offset()));
    return ends;
  }

  /** Waits for a condition whose check may fail temporarily while nodes are down. */
  void await(Callable<Boolean> condition, String description) throws Exception {
    Throwable[] last = {null};
    try {
      Await.until(
          () -> {
            try {
              return condition.call();
            } catch (ExecutionException | TimeoutException passing) {
              last[0] = passing;
              return false;
            }
          },
          description,
          TIMEOUT_NANOS);
    } catch (AssertionError late) {
      if (last[0] != null) {
        late.addSuppressed(last[0]);
      }
      throw late;
    }
  }

  @Override
  public void close() throws IOException {
    try {
      if (admin != null) {
        admin.close(Duration.ZERO);
      }
      for (NodeProcess node : nodes.values()) {
        node.close();
      }
      for (SmallDisk disk : disks.values()) {
        disk.close();
      }
      for (LoopDisk disk : loopDisks.values()) {
        disk.close();
      }
      network.close();
    } catch (IOException failure) {
      throw failure;
    } catch (Exception failure) {
      throw new IOException(failure);
    }
  }
}
