package io.milena.link;

import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.security.Explanation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

/**
 * Compares both clusters of a link for a {@link Move}, and collects what the move would leave
 * behind. The <em>origin</em> is the cluster in which the topics have been written so far, and the
 * other one is the <em>destination</em>.
 */
public final class Comparison {

  /** The number of partitions of a topic that the link may not describe. */
  public static final int DENIED = -1;

  private static final Set<String> AGE_LIMITS =
      Set.of("message.timestamp.before.max.ms", "message.timestamp.difference.max.ms");

  /** One fact about each cluster. */
  public record Both<T>(T source, T local) {}

  private final Move move;
  private final String origin;
  private final String destination;
  private final Set<Difference> differences = new LinkedHashSet<>();

  public Comparison(Move move) {
    this.move = move;
    origin = move.isToSource() ? "this cluster" : "the source";
    destination = move.isToSource() ? "the source" : "this cluster";
  }

  /** Returns the differences in the order in which they were found. */
  public List<Difference> differences() {
    return List.copyOf(differences);
  }

  /** Adds a difference that needs an operator; see {@link Difference}. */
  public void add(String item, String problem, String remedy) {
    differences.add(new Difference(item, problem, remedy));
  }

  private void await(String item, String problem, String remedy) {
    differences.add(new Difference(item, problem, remedy, true));
  }

  private <T> T ofOrigin(Both<T> both) {
    return move.isToSource() ? both.local() : both.source();
  }

  private <T> T ofDestination(Both<T> both) {
    return move.isToSource() ? both.source() : both.local();
  }

  /** Adds a topic that cannot take part in the move. */
  public void exclude(String topic, String problem, String remedy) {
    add(
        "topic:" + topic,
        "the topic %s %s".formatted(topic, problem),
        remedy + ", or accept to continue without the topic");
  }

  /**
   * Checks a selected topic that does not belong to the link.
   *
   * @param partitions 0 where the topic does not exist, or {@link #DENIED}
   * @param other the state in which another link has, or has left, a copy of the same topic
   */
  public void unlinkedTopic(String name, Both<Integer> partitions, @Nullable Mirror other) {
    if (other != null) {
      if (move != Move.FAIL_BACK && !move.hasArrived(other.state())) {
        exclude(
            name,
            "was copied by another link, and is " + other.state().label(),
            "move it with that link");
      }
    } else if (partitions.source() == DENIED) {
      exclude(
          name,
          "is hidden from the link in the source",
          "grant the link's user READ and DESCRIBE_CONFIGS on it, and remove any ACL that denies"
              + " them");
    } else if (partitions.source() == 0) {
      if (move.isToSource() || move == Move.FAIL_BACK) {
        exclude(
            name,
            "exists only in this cluster",
            "copy its records to the source if you need them, and delete it here");
      }
    } else if (partitions.local() > 0) {
      exclude(
          name,
          "exists in both clusters, but neither is a copy of the other",
          "delete the one that you do not need");
    } else if (move.isToSource()) {
      exclude(name, "exists only in the source", "if it was deleted here, delete it there too");
    } else if (move != Move.FAIL_BACK) {
      exclude(
          name,
          "has no mirror",
          "include it with 'link create --replace', which reports why a topic cannot be mirrored");
    }
  }

  /** Checks the state of a topic of the link, and returns whether the move applies to it. */
  public boolean state(String name, Mirror mirror) {
    if (move.appliesTo(mirror)) {
      return true;
    }
    String reason = mirror.reason();
    if (!move.hasArrived(mirror.state())) {
      exclude(
          name,
          "is " + mirror.state().label() + (reason.isEmpty() ? "" : " (" + reason + ")"),
          switch (mirror.state()) {
            case PROMOTED ->
                reason.isEmpty()
                    ? "run 'link reverse' first"
                    : "it cannot return with the same offsets, so go back without its new records"
                        + " with 'link reverse --abandon'";
            case RETURNING, FINISHING -> "run 'link reverse --finish'";
            case FAILING_OVER, TRUNCATING -> "repeat the command that was interrupted";
            case STOPPED -> "delete the mirror and run 'link resume' to copy it again";
            default -> "run 'link resume'";
          });
    } else if (!move.isToSource() && !reason.isEmpty()) {
      add(
          "records:" + name,
          "the topic %s is promoted, but %s".formatted(name, reason),
          "accept once you have dealt with these records");
    }
    return false;
  }

  /**
   * Checks a topic that moves, and returns whether its content can be compared.
   *
   * @param partitions 0 for the source if the topic was deleted there, or {@link #DENIED}
   */
  public boolean partitions(String name, Both<Integer> partitions) {
    int theirs = partitions.source();
    if (theirs == partitions.local() || (move == Move.FAIL_BACK && theirs > partitions.local())) {
      return true;
    }
    String problem =
        switch (theirs) {
          case DENIED -> "is hidden from the link in the source";
          case 0 -> "was deleted in the source, or deleted and created again";
          default ->
              "has %d partitions in the source, but %d here".formatted(theirs, partitions.local());
        };
    if (move == Move.FAIL_OVER) {
      incomplete(name, "the topic %s %s".formatted(name, problem));
    } else {
      exclude(
          name,
          problem,
          switch (theirs) {
            case DENIED -> "grant the link's user READ and DESCRIBE_CONFIGS on it";
            case 0 ->
                move == Move.PROMOTE
                    ? "delete the mirror or keep it with 'link failover'"
                    : "copy its records with a consumer";
            default -> "add the missing partitions";
          });
    }
    return false;
  }

  /** Adds a mirror that differs from its source at a failover, which copies nothing. */
  public void incomplete(String topic, String problem) {
    add(
        "records:" + topic,
        problem,
        "let the copy catch up if the source is available, or accept to use the mirror as it is,"
            + " and rewind the groups that have written the missing records");
  }

  /** Adds records that only one cluster has deleted, and that its retention would have kept. */
  public void deletedRecords(TopicPartition partition, Both<Long> starts) {
    String item = "records:" + partition.topic();
    long from = ofOrigin(starts);
    long to = ofDestination(starts);
    if (to > from) {
      add(
          item,
          "%s lacks the offsets %d to %d in %s".formatted(partition, from, to - 1, destination),
          (move.isToSource()
                  ? "save these records"
                  : "delete the mirror and run 'link resume' to copy it again")
              + ", or accept to continue without them");
    } else if (!move.isSwitch()) { // A switch waits until the deletion has been copied.
      add(
          item,
          "the offsets %d to %d of %s are deleted only in %s"
              .formatted(to, from - 1, partition, origin),
          move == Move.RETURN
              ? "save these records if you need them, and accept to delete them in the source too"
              : "accept, and then delete them in %s too".formatted(destination));
    }
  }

  /**
   * Checks that the destination has the schemas, if their topic does not move itself.
   *
   * @param ends the end offsets of that topic, or 0 where it does not exist
   * @param mirror its state, if any link has copied it from this source
   */
  public void schemas(Both<Long> ends, @Nullable Mirror mirror) {
    boolean isCopy = mirror != null && mirror.reason().isEmpty();
    if (ofOrigin(ends) == 0
        || (isCopy && ofOrigin(ends) <= ofDestination(ends))
        || (mirror != null && move.isToSource() && move.hasArrived(mirror.state()))) {
      return;
    }
    String problem =
        "%s lacks schemas of %s, so records may not be decodable".formatted(destination, origin);
    boolean isCopying =
        mirror != null && (move.isToSource() ? mirror.state().returns() : mirror.state().fetches());
    if (isCopying && move != Move.FAIL_OVER) {
      await(
          "schemas", problem, "wait for the copy of _schemas, or accept to continue without them");
    } else {
      String copy =
          "run 'link %s' for the topic _schemas"
              .formatted(move.isToSource() ? "reverse" : "resume");
      add(
          "schemas",
          isCopy
              ? problem
              : "%s may lack schemas of %s, because its _schemas topic is not a copy"
                  .formatted(destination, origin),
          isCopy
              ? copy + ", or accept to continue without them"
              : "compare GET /schemas, import any missing ones with the same IDs, and accept");
    }
  }

  /** Compares the settings of a topic. */
  public void settings(String topic, Both<List<DescribeConfigsResourceResult>> settings) {
    Map<String, DescribeConfigsResourceResult> others = new HashMap<>();
    ofDestination(settings).forEach(each -> others.put(each.name(), each));
    for (DescribeConfigsResourceResult setting : ofOrigin(settings)) {
      String name = setting.name();
      DescribeConfigsResourceResult other = others.get(name);
      // An age limit must be lifted in the source until the return is finished.
      if ((move != Move.RETURN || !AGE_LIMITS.contains(name))
          && MirroredSettings.differs(setting, other, !move.isToSource())) {
        add(
            "setting:%s:%s".formatted(topic, name),
            "%s of %s is %s in %s, but %s in %s"
                .formatted(
                    name,
                    topic,
                    setting.value(),
                    origin,
                    other == null ? "unknown" : other.value(),
                    destination),
            (other == null ? "remove the setting" : "set the same value in both clusters")
                + ", or accept the difference");
      }
    }
    if (move == Move.RETURN) {
      settings.source().forEach(setting -> timestamps(topic, setting));
    }
  }

  private void timestamps(String topic, DescribeConfigsResourceResult setting) {
    String item = "setting:%s:%s".formatted(topic, setting.name());
    String fact =
        "%s of %s is %s in the source, which therefore "
            .formatted(setting.name(), topic, setting.value());
    if (AGE_LIMITS.contains(setting.name())
        && !Long.toString(Long.MAX_VALUE).equals(setting.value())) {
      add(
          item,
          fact + "rejects records that return later than that",
          "set it to %d there until you finish the return, or accept that the return can stall"
              .formatted(Long.MAX_VALUE));
    } else if (TimestampType.LOG_APPEND_TIME.name.equals(setting.value())) {
      add(
          item,
          fact + "assigns new timestamps",
          "use CreateTime in both clusters, or accept the new timestamps");
    }
  }

  /**
   * Compares the positions of all groups.
   *
   * @param written see {@link GroupCopy#of}
   * @param isCopied whether the last copy has been made, so that all offsets must be equal
   */
  public void groups(
      Both<Map<String, GroupPositions>> groups,
      Map<String, Map<String, List<Long>>> written,
      boolean isCopied) {
    groups.source().values().stream()
        .filter(group -> group.status() == GroupPositions.Status.DENIED)
        .forEach(group ->
            add(
                "group:" + group.id(),
                "the link may not read the offsets of the group %s in the source"
                    .formatted(group.id()),
                "grant its user DESCRIBE on the group, or accept that they are not copied"));
    ofOrigin(groups).values().forEach(this::members);
    for (GroupCopy pair : GroupCopy.of(ofOrigin(groups), ofDestination(groups), written)) {
      if (!pair.copy().equals(pair.original())) {
        positions(pair, isCopied);
      }
    }
  }

  private void members(GroupPositions group) {
    String item = "group:" + group.id();
    if (group.status() == GroupPositions.Status.SHARE && !group.offsets().isEmpty()) {
      add(
          item,
          "the state of the share group %s in %s is not copied"
              .formatted(group.id(), group.describePartitions()),
          "reset its start offsets in %s before you start it there, and accept"
              .formatted(destination));
    } else if (move.isSwitch() && group.mayCommit()) {
      await(
          item,
          "the group %s still has members in %s, which may commit offsets of %s"
              .formatted(group.id(), origin, group.describePartitions()),
          "stop them; a closed Kafka Streams application remains a member for its"
              + " session.timeout.ms. If the group no longer reads the topic, run"
              + " 'kafka-consumer-groups --delete-offsets', or accept to copy its present offsets");
    }
  }

  private void positions(GroupCopy pair, boolean isCopied) {
    String item = "group:" + pair.group();
    String problem = pair.describe(origin, destination);
    String keep = ", or accept to keep its offsets in " + destination;
    // A failback replaces the offsets of every group that has continued in the other cluster.
    if (!pair.follows() && (move != Move.FAIL_BACK || pair.original().isEmpty())) {
      add(
          item,
          problem + ", which the link has not written",
          "delete its offsets of %s in %s to let the link copy them%s"
              .formatted(pair.topic(), destination, keep));
    } else if (move == Move.FAIL_OVER) {
      add(item, problem, "let the copy catch up" + keep);
    } else if (move == Move.ABANDON) {
      add(item, problem, "reset its offsets" + keep);
    } else if (move.isSwitch() && !pair.isWritable()) {
      await(item, problem + ", where it has members", "stop them" + keep);
    } else if (isCopied) {
      await(item, problem, "stop the consumers that still commit" + keep);
    }
  }

  /** Compares the ACLs that concern the topics. They are empty for a cluster that enforces none. */
  public void acls(Both<Optional<List<Acl>>> acls) {
    if (ofOrigin(acls).isEmpty()) {
      return;
    }
    List<Acl> from = ofOrigin(acls).orElseThrow();
    Optional<List<Acl>> to = ofDestination(acls);
    if (to.isPresent()) {
      onlyIn(destination, to.orElseThrow(), from);
      if (move != Move.FAIL_BACK) { // The link that a failback creates adds these.
        onlyIn(origin, from, to.orElseThrow());
      }
    } else if (!from.isEmpty()) {
      add(
          "acls",
          "%s has ACLs, which %s does not enforce".formatted(origin, destination),
          "enable the standard authorizer in %s, or accept to continue without them"
              .formatted(destination));
    }
  }

  private void onlyIn(String cluster, List<Acl> acls, List<Acl> others) {
    Set<Acl> known = new HashSet<>(others);
    acls.stream()
        .filter(acl -> !known.contains(acl))
        .sorted()
        .forEach(acl ->
            add(
                "acls:" + acl.principal(),
                "only %s has the ACL '%s'".formatted(cluster, Explanation.describe(acl)),
                "add it to the other cluster, delete it, or accept the difference"));
  }

  /** Checks that the destination has the origin's SCRAM users. */
  public void users(Both<List<String>> users) {
    Set<String> known = new HashSet<>(ofDestination(users));
    ofOrigin(users).stream()
        .filter(user -> !known.contains(user))
        .forEach(user ->
            add(
                "user:" + user,
                "only %s has the user %s, because passwords cannot be copied"
                    .formatted(origin, user),
                "create the user in %s, or accept if it is not needed there"
                    .formatted(destination)));
  }

  /** Compares the client quotas. */
  public void quotas(Both<Map<QuotaEntity, Map<String, Double>>> quotas) {
    for (var side : List.of(quotas.source(), quotas.local())) {
      for (QuotaEntity entity : side.keySet()) {
        Map<String, Double> theirs = quotas.source().getOrDefault(entity, Map.of());
        Map<String, Double> own = quotas.local().getOrDefault(entity, Map.of());
        if (!theirs.equals(own)) {
          add(
              "quota:" + describe(entity),
              "the quotas of %s are %s in the source, but %s here"
                  .formatted(describe(entity), theirs, own),
              "set the same values in both clusters, or accept the difference");
        }
      }
    }
  }

  /** Returns the name of a quota's entity, such as {@code user=ana}. */
  public static String describe(QuotaEntity entity) {
    return entity.names().entrySet().stream()
        .map(part -> part.getKey() + "=" + part.getValue().orElse("(default)"))
        .sorted()
        .collect(Collectors.joining(","));
  }
}
