package io.milena.broker.group.assignor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AssignorTest {

  private static final Assignor UNIFORM = Assignor.BY_NAME.get("uniform");

  private static Uuid topic(int number) {
    return new Uuid(1, number);
  }

  private static SortedMap<Uuid, Integer> topics(int count, int partitions) {
    SortedMap<Uuid, Integer> topics = new TreeMap<>();
    IntStream.range(0, count).forEach(number -> topics.put(topic(number), partitions));
    return topics;
  }

  private static List<Subscriber> members(
      int count, Set<Uuid> topics, Map<String, Set<PartitionId>> previous) {
    return IntStream.range(0, count)
        .mapToObj(
            i -> new Subscriber("m" + i, null, topics, previous.getOrDefault("m" + i, Set.of())))
        .toList();
  }

  private static long moved(Map<String, Set<PartitionId>> from, Map<String, Set<PartitionId>> to) {
    return from.entrySet().stream()
        .filter(member -> to.containsKey(member.getKey()))
        .flatMap(member ->
            member.getValue().stream().filter(it -> !to.get(member.getKey()).contains(it)))
        .count();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100, 3_000})
  void uniformMovesOnlyWhatALargeGroupRequires(int topicCount) {
    SortedMap<Uuid, Integer> topics = topics(topicCount, 3_000 / topicCount);
    Set<Uuid> ids = Set.copyOf(topics.keySet());
    var one = UNIFORM.assign(members(1, ids, Map.of()), topics);
    var most = UNIFORM.assign(members(299, ids, one), topics);
    var all = UNIFORM.assign(members(300, ids, most), topics);
    var fewer = UNIFORM.assign(members(250, ids, all), topics);

    assertThat(all.values()).allMatch(partitions -> partitions.size() == 10);
    assertThat(moved(most, all)).isEqualTo(10);
    assertThat(fewer.values()).allMatch(partitions -> partitions.size() == 12);
    assertThat(moved(all, fewer)).isZero();
  }

  @Test
  void uniformTakesFromEarlierMembersAndSpreadsEachTopic() {
    SortedMap<Uuid, Integer> topics = topics(2, 4);
    var one = UNIFORM.assign(members(1, topics.keySet(), Map.of()), topics);
    var two = UNIFORM.assign(members(2, topics.keySet(), one), topics);
    assertThat(PartitionId.byTopic(two.get("m1")).values()).allMatch(it -> it.size() == 2);

    var four = UNIFORM.assign(members(4, topics.keySet(), two), topics);
    var five = UNIFORM.assign(members(5, topics.keySet(), four), topics);
    assertThat(four.get("m0")).containsAll(five.get("m4"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"uniform", "range"})
  @Seeded
  void everySubscribedPartitionGoesToOneSubscriber(String name) {
    for (long seed : Seeds.range(100)) {
      Random random = new Random(seed);
      Map<String, Set<PartitionId>> previous = Map.of();
      for (int round = 0; round < 3; round++) {
        SortedMap<Uuid, Integer> topics = new TreeMap<>();
        List<Subscriber> members = new ArrayList<>();
        for (int i = random.nextInt(8); i >= 0; i--) {
          Set<Uuid> subscribed =
              random
                  .ints(random.nextInt(4), 0, 5)
                  .mapToObj(AssignorTest::topic)
                  .collect(Collectors.toSet());
          subscribed.forEach(id -> topics.putIfAbsent(id, 1 + random.nextInt(12)));
          members.add(
              new Subscriber("m" + i, null, subscribed, previous.getOrDefault("m" + i, Set.of())));
        }
        previous = Assignor.BY_NAME.get(name).assign(members, topics);
        check(members, topics, previous, name.equals("uniform"), "seed " + seed);
      }
    }
  }

  private static void check(
      List<Subscriber> members,
      Map<Uuid, Integer> topics,
      Map<String, Set<PartitionId>> result,
      boolean isBalanced,
      String seed) {
    assertThat(result.values().stream().flatMap(Set::stream))
        .as(seed)
        .doesNotHaveDuplicates()
        .allMatch(partition -> partition.index() < topics.get(partition.topicId()))
        .hasSize(topics.values().stream().mapToInt(count -> count).sum());
    for (Subscriber member : members) {
      Set<PartitionId> partitions = result.get(member.memberId());
      assertThat(partitions).as(seed).allMatch(it -> member.topics().contains(it.topicId()));
      for (Subscriber other : members) {
        if (isBalanced && result.get(other.memberId()).size() + 1 < partitions.size()) {
          assertThat(partitions).as(seed).noneMatch(it -> other.topics().contains(it.topicId()));
        }
      }
    }
  }

  @Test
  void rangeDividesEqualTopicsAlikeInTheOrderOfInstanceIds() {
    SortedMap<Uuid, Integer> topics = topics(2, 5);
    List<Subscriber> members =
        List.of(
            new Subscriber("a", "second", topics.keySet(), Set.of()),
            new Subscriber("z", "first", topics.keySet(), Set.of()));

    var result = Assignor.BY_NAME.get("range").assign(members, topics);

    assertThat(PartitionId.byTopic(result.get("z")).values())
        .containsExactly(List.of(0, 1, 2), List.of(0, 1, 2));
  }
}
