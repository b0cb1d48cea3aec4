package io.milena.broker.group.streams;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Reports which instance serves the interactive queries for each partition. */
final class EndpointTable {

  private final StoredState state;
  private @Nullable TopicLayout layout;
  private long changes;
  private List<EndpointToPartitions> entries = List.of();
  private int epoch;

  EndpointTable(StoredState state) {
    this.state = state;
  }

  /** Catches up with the assignments and the topics. */
  @SuppressWarnings("ReferenceEquality") // A layout is immutable, and is replaced when it changes.
  void update(TopicLayout current) {
    if (layout == current && changes == state.changes()) {
      return;
    }
    layout = current;
    changes = state.changes();
    // Early clients keep only one entry for each endpoint, so the threads share an entry.
    Map<MemberMetadata.Endpoint, List<Task>> tasks = new LinkedHashMap<>();
    state
        .members()
        .forEach((memberId, member) -> {
          if (member.endpoint() != null) {
            tasks
                .computeIfAbsent(member.endpoint(), _ -> new ArrayList<>())
                .addAll(state.assignment(memberId).assigned().keySet());
          }
        });
    entries =
        tasks.entrySet().stream()
            .map(it ->
                new EndpointToPartitions()
                    .setUserEndpoint(
                        new Endpoint().setHost(it.getKey().host()).setPort(it.getKey().port()))
                    .setActivePartitions(inputs(current, it.getValue(), true))
                    .setStandbyPartitions(inputs(current, it.getValue(), false)))
            .toList();
    int hash = Utils.murmur2(entries.toString().getBytes(StandardCharsets.UTF_8));
    epoch = entries.isEmpty() ? 0 : Math.max(1, Utils.toPositive(hash));
  }

  private static List<TopicPartition> inputs(
      TopicLayout layout, List<Task> tasks, boolean isActive) {
    SortedMap<String, List<Integer>> byTopic = new TreeMap<>();
    tasks.stream()
        .filter(task -> task.isActive() == isActive)
        .flatMap(layout::inputsOf)
        .forEach(
            it -> byTopic.computeIfAbsent(it.topic(), _ -> new ArrayList<>()).add(it.partition()));
    byTopic.values().forEach(Collections::sort);
    return byTopic.entrySet().stream()
        .map(it -> new TopicPartition().setTopic(it.getKey()).setPartitions(it.getValue()))
        .toList();
  }

  /** Returns the entries, which responses share and must not modify. */
  List<EndpointToPartitions> entries() {
    return entries;
  }

  /**
   * Returns the version of the entries, which clients only send back. It is a hash rather than a
   * counter, so that it remains valid when the coordinator moves. It is 0 if there are no entries.
   */
  int epoch() {
    return epoch;
  }
}
