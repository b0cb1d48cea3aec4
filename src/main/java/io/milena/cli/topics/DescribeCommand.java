package io.milena.cli.topics;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.topics.TopicStorageApi;
import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.PartitionOffsets;
import io.milena.cli.Table;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.SettingText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows partitions, offsets and configurations of topics. */
@Command(
    name = "describe",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show a topic's partitions, offsets, configuration, groups and recent clients.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena topics describe orders",
      "  bin/milena topics describe orders --all-configs --output json"
    })
final class DescribeCommand implements Callable<Integer> {

  /** Only a tiered topic has the last two columns. */
  private static final String[] HEADINGS = {
    "PARTITION", "LEADER", "REPLICAS", "IN SYNC", "START", "END", "LOCAL", "REMOTE"
  };

  @Parameters(arity = "1..*", paramLabel = "TOPIC", description = "The topic names.")
  private List<String> topics = List.of();

  @Option(
      names = "--all-configs",
      description = "Include configurations that have their default value.")
  private boolean isDefaultShown;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BulkOperation several = new BulkOperation(output, "topic");
    try (Admin admin = connection.admin()) {
      var described = admin.describeTopics(topics).topicNameValues();
      boolean isFirst = true;
      for (String name : topics) {
        TopicDescription topic;
        try {
          topic = Failures.await(described.get(name), "describe topic '" + name + "'");
        } catch (CliException e) {
          several.failed(name, e);
          continue;
        }
        if (!isFirst && !output.isJson()) {
          output.line("");
        }
        isFirst = false;
        describe(admin, topic, several.entry(name));
      }
    }
    return several.finish();
  }

  private void describe(Admin admin, TopicDescription topic, ObjectNode report) {
    Map<String, ConfigEntry> configs = configs(admin, topic.name());
    report.put("id", topic.topicId().toString());
    report.put("internal", topic.isInternal());
    ObjectNode configNode = report.putObject("configs");
    configs.forEach((key, entry) -> configNode.put(key, entry.value()));

    ConfigEntry tiering = configs.get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG);
    List<TopicStorageApi.Response> storage =
        tiering != null && Boolean.parseBoolean(tiering.value()) ? storage(topic) : List.of();
    Map<Integer, TopicStorageApi.Sizes> sizes = new HashMap<>();
    storage.forEach(
        response -> response.partitions().forEach(each -> sizes.put(each.partition(), each)));
    int columns = storage.isEmpty() ? HEADINGS.length - 2 : HEADINGS.length;
    Table table = new Table(Arrays.copyOf(HEADINGS, columns));
    ArrayNode partitionNodes = report.putArray("partitions");
    PartitionOffsets ends =
        PartitionOffsets.fetch(admin, partitionsWithLeader(topic), OffsetSpec.latest());
    PartitionOffsets starts =
        PartitionOffsets.fetch(admin, ends.known().keySet(), OffsetSpec.earliest());
    for (TopicPartitionInfo partition : topic.partitions()) {
      TopicPartition at = new TopicPartition(topic.name(), partition.partition());
      Long start = starts.known().get(at);
      Long end = ends.known().get(at);
      ObjectNode node =
          partitionNodes
              .addObject()
              .put("partition", partition.partition())
              .put("leader", hasLeader(partition) ? partition.leader().id() : -1);
      ArrayNode replicas = node.putArray("replicas");
      partition.replicas().forEach(replica -> replicas.add(replica.id()));
      ArrayNode inSync = node.putArray("inSync");
      partition.isr().forEach(replica -> inSync.add(replica.id()));
      node.put("startOffset", start).put("endOffset", end);
      TopicStorageApi.Sizes size = sizes.get(partition.partition());
      if (size != null) {
        node.put("localBytes", size.localBytes()).put("remoteBytes", size.remoteBytes());
      }
      Object[] cells = {
        partition.partition(),
        hasLeader(partition) ? partition.leader().id() : "none",
        ids(partition.replicas()),
        ids(partition.isr()),
        start == null ? "-" : start,
        end == null ? "-" : end,
        size == null ? "-" : SettingText.size(size.localBytes()),
        size == null ? "-" : SettingText.size(size.remoteBytes())
      };
      table.row(Arrays.copyOf(cells, columns));
    }
    Optional<Long> ageMs =
        storage.stream().map(TopicStorageApi.Response::restorePointAgeMs).findFirst();
    ageMs.ifPresent(age -> report.put("restorePointAgeMs", age < 0 ? null : age));
    if (!output.isJson()) {
      output.line("topic    " + topic.name() + (topic.isInternal() ? " (internal)" : ""));
      output.line("id       " + topic.topicId());
      configs.forEach((key, entry) ->
          output.line(
              "config   "
                  + key
                  + "="
                  + SettingText.describe(key, String.valueOf(entry.value()))
                  + origin(entry)));
      ageMs.ifPresent(age ->
          output.line(
              "backup   "
                  + (age < 0
                      ? "no restore point yet"
                      : "last restore point "
                          + DurationText.format(Math.ceilDiv(age, 1_000) * 1_000)
                          + " ago")));
      table.lines().forEach(output::line);
    }
    Collection<Node> brokers = Failures.await(admin.describeCluster().nodes(), "list the brokers");
    TopicClients.of(connection.privateClient(), brokers, topic.name()).describe(report, output);
    ends.warnAboutMissing(output);
    starts.warnAboutMissing(output);
  }

  /** Returns the responses of the leaders that report the sizes of their partitions. */
  private List<TopicStorageApi.Response> storage(TopicDescription topic) {
    List<TopicStorageApi.Response> responses = new ArrayList<>();
    for (Node leader :
        topic.partitions().stream()
            .filter(DescribeCommand::hasLeader)
            .map(TopicPartitionInfo::leader)
            .distinct()
            .toList()) {
      try {
        responses.add(
            TopicStorageApi.RPC.call(
                connection.privateClient(),
                new InetSocketAddress(leader.host(), leader.port()),
                new TopicStorageApi.Request(topic.name()),
                (int) connection.timeout().toMillis()));
      } catch (IOException failure) {
        output.warning(
            "node " + leader.id() + " did not report its sizes: " + failure.getMessage());
      }
    }
    return responses;
  }

  private Map<String, ConfigEntry> configs(Admin admin, String topic) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Config config =
        Failures.await(
            admin.describeConfigs(List.of(resource)).values().get(resource),
            "read the configuration of topic '" + topic + "'");
    return config.entries().stream()
        .filter(entry ->
            isDefaultShown || entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
        .collect(
            Collectors.toMap(ConfigEntry::name, entry -> entry, (first, _) -> first, TreeMap::new));
  }

  private static String origin(ConfigEntry entry) {
    return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG ? "" : " (default)";
  }

  /** Returns the partitions that have a leader. */
  private static List<TopicPartition> partitionsWithLeader(TopicDescription topic) {
    return topic.partitions().stream()
        .filter(DescribeCommand::hasLeader)
        .map(partition -> new TopicPartition(topic.name(), partition.partition()))
        .toList();
  }

  private static String ids(List<Node> nodes) {
    return nodes.stream().map(Node::idString).collect(Collectors.joining(","));
  }

  private static boolean hasLeader(TopicPartitionInfo partition) {
    return partition.leader() != null && !partition.leader().isEmpty();
  }
}
