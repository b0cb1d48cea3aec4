package io.milena.broker.monitor;

import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.metadata.config.DeadLetterTopics;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names the readers for which the built-in retention keeps expired records. */
public final class HoldDiagnosis {

  private static final int MEBIBYTE = 1 << 20;

  private HoldDiagnosis() {}

  /** Returns one finding for each such reader. */
  public static List<Finding> of(ClusterSnapshot snapshot) {
    return snapshot.reports().values().stream()
        .flatMap(report -> Stream.ofNullable(report.holds()).flatMap(List::stream))
        .filter(hold -> !Backlog.mayBeOnlyMarkers(hold.offsets()))
        .collect(Collectors.groupingBy(it -> Map.entry(it.reader().kind(), it.reader().name())))
        .values()
        .stream()
        .map(HoldDiagnosis::finding)
        .toList();
  }

  private static Finding finding(List<Hold> holds) {
    Reader reader =
        holds.stream().max(Comparator.comparingLong(Hold::bytes)).orElseThrow().reader();
    String topic = reader.partition().topic();
    String cause =
        "The built-in retention keeps %s in %s%s, which take %d MiB on each replica's disk."
            .formatted(
                Finding.count(holds.stream().mapToLong(Hold::offsets).sum(), "expired offset"),
                reader.partition(),
                GroupDiagnosis.andMore(holds.size()),
                Math.ceilDiv(holds.stream().mapToLong(Hold::bytes).sum(), MEBIBYTE));
    String remedy =
        switch (reader.kind()) {
          case GROUP ->
              "Let its consumers catch up and commit, or delete the group or its offsets of the"
                  + " topic.";
          case QUEUE -> "Let its workers finish the oldest jobs, or delete the group.";
          case QUERY -> "Let the query catch up, or `TERMINATE` it.";
          case DEAD_LETTERS ->
              "Handle the dead letters, and remove them with `bin/milena topics %s`."
                  .formatted(
                      DeadLetterTopics.isAutomatic(topic) ? "delete " + topic : "delete-records");
        };
    Subject subject =
        switch (reader.kind()) {
          case GROUP, QUEUE -> Subject.GROUP;
          case QUERY -> Subject.QUERY;
          case DEAD_LETTERS -> Subject.TOPIC;
        };
    return new Finding(
        subject == Subject.TOPIC ? Severity.NOTE : Severity.WARNING,
        subject,
        List.of(reader.name()),
        switch (subject) {
          case GROUP -> "Group " + reader.name() + " holds back retention";
          case QUERY -> "Query " + reader.name() + " holds back retention";
          default -> "Topic " + reader.name() + " keeps old dead letters";
        },
        cause,
        "%s To delete the records regardless, run `bin/milena topics alter %s --config retention.ms=7d`."
            .formatted(remedy, topic),
        null);
  }
}
