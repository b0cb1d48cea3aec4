package io.milena.broker.monitor;

import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Finds what the next failure would break in a cluster that works now. A {@linkplain #isDevelopment
 * development node} has no such findings, except for an unfinished upgrade.
 */
public final class RiskDiagnosis {

  private static final Pattern LOOPBACK = Pattern.compile("localhost|127\\..*|::1");
  private static final String UNCLEAN = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;
  private static final int REPLICAS = 3;

  /** The recommended limit is 65536, but many systems have one less. */
  private static final int FILE_LIMIT_MIN = 65_535;

  /** Far more than synchronized clocks differ, and more than a response may be delayed. */
  private static final long CLOCK_DIFFERENCE_MS_MAX = 5_000;

  /** The same period as that of the alert MilenaCertificateExpiring. */
  private static final long CERTIFICATE_NOTICE_MS = TimeUnit.DAYS.toMillis(30);

  /** The defaults of topics that decide when records are acknowledged, lost or deleted. */
  private static final List<String> DURABILITY_SETTINGS =
      List.of(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
          TopicConfig.RETENTION_BYTES_CONFIG,
          TopicConfig.RETENTION_MS_CONFIG,
          UNCLEAN);

  private enum TopicRisk {
    ONE_REPLICA(
        "only one replica",
        "The loss of one disk loses records, and every restart of a node makes partitions"
            + " unavailable.",
        "With at least three nodes, run `bin/milena topics alter TOPIC --replication-factor 3`."),
    NO_SPARE_REPLICA(
        "no spare replica",
        "The replication factor does not exceed min.insync.replicas, so the failure or restart of"
            + " one node stops writes with acks=all.",
        "Use three replicas with `min.insync.replicas=2`: run `bin/milena topics alter` with"
            + " `--replication-factor 3` or `--config min.insync.replicas=2`."),
    ONE_COPY_SUFFICES(
        "a minimum ISR size of 1",
        "With min.insync.replicas=1, a record is acknowledged even if only one node has it, and"
            + " is then lost with that node's disk.",
        "Give the topics three replicas, and set `min.insync.replicas=2` for them or with"
            + " `bin/milena cluster config`."),
    ONE_RACK(
        "all replicas in one rack",
        "The failure of one rack makes partitions unavailable, and can lose their records.",
        "Run nodes in other racks, with their `broker.rack`, and move replicas there with"
            + " `bin/milena cluster rebalance`."),
    UNCLEAN_ELECTIONS(
        "unclean elections enabled",
        "If the in-sync replicas fail, a replica that lacks acknowledged records becomes the"
            + " leader.",
        "Unless availability matters more than those records, run `bin/milena topics alter TOPIC"
            + " --config unclean.leader.election.enable=false`. If the topics inherit the setting,"
            + " pass that option to `bin/milena cluster config`."),
    THROTTLED(
        "a replication throttle without a reassignment",
        "After a failure, the throttled replicas catch up slowly or never.",
        "Run `bin/milena topics alter TOPIC --delete-config leader.replication.throttled.replicas"
            + " --delete-config follower.replication.throttled.replicas`.");

    private final String title;
    private final String cause;
    private final String remedy;

    TopicRisk(String title, String cause, String remedy) {
      this.title = title;
      this.cause = cause;
      this.remedy = remedy;
    }
  }

  private RiskDiagnosis() {}

  /** Returns whether the cluster is a single node that advertises only loopback addresses. */
  public static boolean isDevelopment(MetadataImage image) {
    return image.members().size() == 1
        && image.members().values().stream()
            .flatMap(node -> node.endpoints().stream())
            .filter(endpoint -> !endpoint.listener().equals(NodeImage.Endpoint.INTER_NODE))
            .allMatch(endpoint -> LOOPBACK.matcher(endpoint.host()).matches());
  }

  /**
   * Returns the risks that follow from the metadata. This visits every partition.
   *
   * @param staticConfig the local node's static configuration, which provides the topic defaults
   */
  public static List<Finding> ofMetadata(MetadataImage image, Map<String, String> staticConfig) {
    if (isDevelopment(image)) {
      return FormatsDiagnosis.of(image).stream().toList();
    }
    return Stream.of(
            FormatsDiagnosis.of(image).stream(),
            topics(image, staticConfig).stream(),
            defaults(image, staticConfig).stream(),
            differences(image),
            maintenance(image),
            backup(image).stream())
        .flatMap(found -> found)
        .map(Finding::asRisk)
        .toList();
  }

  private static List<Finding> topics(MetadataImage image, Map<String, String> staticConfig) {
    Map<Integer, Set<TopicRisk>> bySet = new HashMap<>();
    String unclean =
        Objects.toString(EffectiveConfigs.effectiveNodeValue(image, staticConfig, UNCLEAN));
    boolean hasThrottleRate =
        image.nodes().keySet().stream()
            .map(id -> EffectiveConfigs.explicitNodeConfig(image, configOf(image, id)))
            .anyMatch(config -> hasThrottle(config, "rate"));
    Map<TopicRisk, List<String>> affected = new EnumMap<>(TopicRisk.class);
    for (TopicImage topic : image.topicsByName().values()) {
      Set<TopicRisk> risks = EnumSet.noneOf(TopicRisk.class);
      for (PartitionImage partition : topic.partitions()) {
        risks.addAll(
            bySet.computeIfAbsent(
                partition.replicaSetId(), _ -> risks(image, image.replicaSetOf(partition))));
      }
      Map<String, String> overrides = image.overrides(MetadataReplay.topicResource(topic.name()));
      if (Boolean.parseBoolean(overrides.getOrDefault(UNCLEAN, unclean).trim())) {
        risks.add(TopicRisk.UNCLEAN_ELECTIONS);
      }
      if (hasThrottleRate
          && hasThrottle(overrides, "replicas")
          && topic.partitions().stream()
              .noneMatch(each -> image.replicaSetOf(each).isReassigning())) {
        risks.add(TopicRisk.THROTTLED);
      }
      risks.forEach(
          risk -> affected.computeIfAbsent(risk, _ -> new ArrayList<>()).add(topic.name()));
    }
    List<Finding> found = new ArrayList<>();
    affected.forEach((risk, topics) ->
        found.add(
            new Finding(
                Severity.WARNING,
                Subject.TOPIC,
                topics.stream().sorted().toList(),
                Finding.count(topics.size(), "topic")
                    + (topics.size() == 1 ? " has " : " have ")
                    + risk.title,
                risk.cause,
                risk.remedy,
                null)));
    return found;
  }

  private static boolean hasThrottle(Map<String, String> config, String suffix) {
    return Stream.of("leader", "follower")
        .anyMatch(
            side -> !config.getOrDefault(side + ".replication.throttled." + suffix, "").isBlank());
  }

  /** Returns the part of a node's static configuration that the metadata has. */
  private static Map<String, String> configOf(MetadataImage image, int nodeId) {
    Map<String, String> config = new HashMap<>(RegisteredSettings.of(image, nodeId));
    config.put("node.id", Integer.toString(nodeId));
    return config;
  }

  /** Reports the defaults of topics that would change with the leader of a partition. */
  private static Stream<Finding> differences(MetadataImage image) {
    return DURABILITY_SETTINGS.stream()
        .flatMap(name -> {
          Map<String, Set<Integer>> nodesByValue = new TreeMap<>();
          for (int id : image.nodes().keySet()) {
            // No topic has an empty name, so this yields the inherited value.
            String value =
                EffectiveConfigs.effectiveTopicValue(image, configOf(image, id), "", name);
            nodesByValue
                .computeIfAbsent(Objects.toString(value).trim(), _ -> new TreeSet<>())
                .add(id);
          }
          return nodesByValue.size() <= 1
              ? Stream.empty()
              : Stream.of(
                  warning(
                      image.nodes().keySet(),
                      "The nodes have different defaults for " + name,
                      "It is %s, so a failover can change which records are kept."
                          .formatted(
                              nodesByValue.entrySet().stream()
                                  .map(each -> each.getKey() + " on nodes " + each.getValue())
                                  .collect(Collectors.joining(" and "))),
                      "Give all nodes the same setting. `bin/milena cluster config --node ID --all`"
                          + " shows the settings of a node."));
        });
  }

  private static Stream<Finding> maintenance(MetadataImage image) {
    return image.nodes().keySet().stream()
        .filter(id -> image.balance().mode(id) == NodeMode.MAINTENANCE)
        .map(id ->
            new Finding(
                Severity.NOTE,
                Subject.NODE,
                List.of(id.toString()),
                "Node %d is in maintenance".formatted(id),
                "The other nodes lead its partitions and serve its clients.",
                "When the work is done, run `bin/milena cluster maintenance %d --end`."
                    .formatted(id),
                null));
  }

  private static Set<TopicRisk> risks(MetadataImage image, ReplicaSetImage set) {
    List<Integer> replicas = set.targetReplicas();
    if (replicas.size() == 1) {
      return EnumSet.of(TopicRisk.ONE_REPLICA);
    }
    Set<TopicRisk> risks = EnumSet.noneOf(TopicRisk.class);
    int minIsr = ReplicaSetConfigs.minIsr(image, set);
    if (minIsr >= replicas.size()) {
      risks.add(TopicRisk.NO_SPARE_REPLICA);
    } else if (minIsr == 1) {
      risks.add(TopicRisk.ONE_COPY_SUFFICES);
    }
    if (countByRack(image, replicas).containsValue((long) replicas.size())) {
      risks.add(TopicRisk.ONE_RACK);
    }
    return risks;
  }

  /** Counts the nodes in each rack. A node without {@code broker.rack} is in none. */
  private static Map<String, Long> countByRack(MetadataImage image, Collection<Integer> nodes) {
    return nodes.stream()
        .flatMap(id -> Stream.ofNullable(image.members().get(id)))
        .flatMap(node -> node.rack().stream())
        .collect(Collectors.groupingBy(rack -> rack, Collectors.counting()));
  }

  private static Optional<Finding> defaults(MetadataImage image, Map<String, String> config) {
    int replicas = number(image, config, "default.replication.factor");
    int minIsr = number(image, config, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    if (image.nodes().size() < REPLICAS || (minIsr > 1 && replicas > minIsr)) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(),
            "The defaults for new topics do not tolerate a failure",
            "The cluster has default.replication.factor=%d and min.insync.replicas=%d, so one failure can stop writes or lose records."
                .formatted(replicas, minIsr),
            "Run `bin/milena cluster config --config default.replication.factor=3 --config"
                + " min.insync.replicas=2`."));
  }

  private static int number(MetadataImage image, Map<String, String> config, String name) {
    return Integer.parseInt(
        Objects.requireNonNull(EffectiveConfigs.effectiveNodeValue(image, config, name)).trim());
  }

  private static Optional<Finding> backup(MetadataImage image) {
    if (image.nodes().keySet().stream()
        .anyMatch(node -> RegisteredSettings.of(image, node).containsKey(TierConfigs.URL))) {
      return TierConfigs.obstacle(image)
          .map(obstacle ->
              warning(
                  Set.of(),
                  "The nodes do not share one bucket",
                  "No restore point can be written: %s.".formatted(obstacle),
                  "Restart the nodes with the same `milena.tier.url`."));
    }
    return Optional.of(
        warning(
            Set.of(),
            "No backup is configured",
            "Replicas do not protect against a mistaken deletion or the loss of all disks.",
            "Restart every node with `milena.tier=s3://BUCKET/PREFIX`. See"
                + " docs/operations/back-up-and-restore.md."));
  }

  /** Returns the risks of the metadata quorum and of the machines. */
  public static List<Finding> ofEnvironment(
      ClusterSnapshot snapshot, ClusterEnvironment environment) {
    MetadataImage image = snapshot.image();
    if (isDevelopment(image)) {
      return List.of();
    }
    List<Finding> found = new ArrayList<>();
    quorum(image, environment.voters()).ifPresent(found::add);
    long medianClockMs =
        environment.nodes().values().stream()
            .mapToLong(ClusterEnvironment.Node::clockMs)
            .sorted()
            .skip(environment.nodes().size() / 2)
            .findFirst()
            .orElse(0);
    new TreeMap<>(environment.nodes())
        .forEach((id, node) -> {
          authentication(id, node).ifPresent(found::add);
          fileLimit(id, node).ifPresent(found::add);
          clock(id, node.clockMs() - medianClockMs).ifPresent(found::add);
          certificates(id, node, snapshot.atMs()).ifPresent(found::add);
          restart(id, node).ifPresent(found::add);
          keys(id, node).ifPresent(found::add);
          NodeReport report = snapshot.reports().get(id);
          // A log directory is usually on the same volume, and then has the same finding.
          if (report == null
              || report.disks().stream().allMatch(disk -> NodeDiagnosis.of(id, disk).isEmpty())) {
            NodeDiagnosis.of(id, node.dataDirectory()).ifPresent(found::add);
          }
        });
    for (int id : environment.unresponsive()) {
      NodeImage node = image.members().get(id);
      // NodeDiagnosis reports the brokers that respond to nothing.
      if (node != null
          && !node.fenced()
          && (node.isControllerOnly() || snapshot.reports().containsKey(id))) {
        found.add(
            warning(
                Set.of(id),
                "Node %d could not be checked".formatted(id),
                "It has not reported its clock, file limit, authentication and certificates.",
                "Check that it is reachable, and upgrade it if it runs an earlier release."));
      }
    }
    return found.stream().map(Finding::asRisk).toList();
  }

  private static Optional<Finding> quorum(MetadataImage image, Set<Integer> voters) {
    if (voters.isEmpty()) {
      return Optional.empty();
    }
    int majority = voters.size() / 2 + 1;
    List<Integer> live = voters.stream().filter(image::isLiveMember).toList();
    String consequence = " Without a majority, no leader is elected and no topic is created.";
    if (live.size() <= majority) {
      return Optional.of(
          warning(
              voters,
              "The metadata quorum tolerates no failure",
              "It has %s, of which %d must run and %d %s running.%s"
                  .formatted(
                      Finding.count(voters.size(), "voter"),
                      majority,
                      live.size(),
                      live.size() == 1 ? "is" : "are",
                      consequence),
              live.size() < voters.size()
                  ? "Start the voters that are down."
                  : "Run at least three nodes that can vote, with `milena.metadata.voters` at 3 or"
                      + " more."));
    }
    if (countByRack(image, live).values().stream()
        .anyMatch(each -> live.size() - each < majority)) {
      return Optional.of(
          warning(
              voters,
              "The metadata quorum does not tolerate the failure of a rack",
              "Too many of its running voters are in one rack." + consequence,
              "Run voters in three racks. See docs/operations/zones.md."));
    }
    return Optional.empty();
  }

  private static Optional<Finding> authentication(int id, ClusterEnvironment.Node node) {
    if (node.exposedAddresses().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(id),
            "Node %d accepts clients without authentication".formatted(id),
            "Anyone who can reach %s can read, write and delete data."
                .formatted(String.join(" or ", node.exposedAddresses())),
            "Require SASL or client certificates on every listener. See"
                + " docs/operations/security.md."));
  }

  private static Optional<Finding> fileLimit(int id, ClusterEnvironment.Node node) {
    if (node.fileLimit() >= FILE_LIMIT_MIN) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(id),
            "Node %d has a low limit of open files".formatted(id),
            "Its limit is %d, so it may reject connections when it takes over the clients of another node."
                .formatted(node.fileLimit()),
            "Raise `LimitNOFILE` or `ulimit -n` to 65536 or more, and restart the node."));
  }

  private static Optional<Finding> restart(int id, ClusterEnvironment.Node node) {
    if (node.restartProblem().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(id),
            "Node %d would not restart as it runs now".formatted(id),
            "Since its start, a file has changed: %s.".formatted(node.restartProblem()),
            "Restore the file. If the change is intended, test it by restarting only this node"
                + " while the others are in sync, because an invalid value prevents its start."));
  }

  private static Optional<Finding> keys(int id, ClusterEnvironment.Node node) {
    if (!node.hasKeysWithData()) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(id),
            "The data directory of node %d contains keys".formatted(id),
            "Its disk, and every backup of it, grants access to the cluster.",
            "Set `milena.key-directory` to a persistent directory elsewhere, and restart the node."
                + " See docs/operations/node-keys.md."));
  }

  private static Optional<Finding> clock(int id, long aheadMs) {
    if (Math.abs(aheadMs) <= CLOCK_DIFFERENCE_MS_MAX) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Set.of(id),
            "The clock of node %d differs from the others".formatted(id),
            "It is %d seconds %s, which shifts timestamps, retention and timeouts."
                .formatted(
                    Math.round(Math.abs(aheadMs) / 1000.0), aheadMs > 0 ? "ahead" : "behind"),
            "Synchronize the clocks of all machines with NTP."));
  }

  private static Optional<Finding> certificates(int id, ClusterEnvironment.Node node, long nowMs) {
    return new TreeMap<>(node.certificateExpiriesMs())
        .entrySet().stream()
            .min(Map.Entry.comparingByValue())
            .filter(first -> first.getValue() - nowMs < CERTIFICATE_NOTICE_MS)
            .map(first -> {
              boolean hasExpired = first.getValue() <= nowMs;
              return new Finding(
                  hasExpired ? Severity.CRITICAL : Severity.WARNING,
                  Subject.NODE,
                  List.of(Integer.toString(id)),
                  "A certificate of node %d %s"
                      .formatted(id, hasExpired ? "has expired" : "expires soon"),
                  "The chain of listener %s is valid until %s. New connections fail after that."
                      .formatted(first.getKey(), Instant.ofEpochMilli(first.getValue())),
                  "Install a new certificate, or run `bin/milena certs renew` if the cluster has"
                      + " issued it.",
                  null);
            });
  }

  private static Finding warning(Set<Integer> nodes, String title, String cause, String remedy) {
    return new Finding(
        Severity.WARNING,
        Subject.NODE,
        new TreeSet<>(nodes).stream().map(String::valueOf).toList(),
        title,
        cause,
        remedy,
        null);
  }
}
