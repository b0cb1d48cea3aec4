package io.milena.connect.worker;

import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Pipeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The topics of a pipeline that were deleted after it had copied records from or to them.
 *
 * @param missing the topics that do not exist
 * @param replaced the topics that were created again
 */
record DeletedTopics(List<String> missing, List<String> replaced) {

  static final DeletedTopics NONE = new DeletedTopics(List.of(), List.of());

  private static final int NAMES_MAX = 3;

  /** Compares the IDs that a pipeline's topics had with those of the existing topics. */
  static DeletedTopics of(Map<String, String> known, Map<String, String> existing) {
    List<String> changed =
        known.entrySet().stream()
            .filter(topic -> !topic.getValue().equals(existing.get(topic.getKey())))
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    return new DeletedTopics(
        changed.stream().filter(topic -> !existing.containsKey(topic)).toList(),
        changed.stream().filter(existing::containsKey).toList());
  }

  /** Reports why the copy of the pipeline with these settings may differ, and gives the remedy. */
  List<String> warnings(Map<String, String> settings) {
    String name = settings.getOrDefault("name", "");
    String repair = "'bin/milena connect verify %s --repair'".formatted(name);
    List<String> warnings = new ArrayList<>();
    if (ExactCopy.isTableSource(settings)) {
      return equals(NONE)
          ? List.of()
          : List.of(
              "a topic was deleted with its rows (%s): run %s"
                  .formatted(
                      names(Stream.concat(missing.stream(), replaced.stream()).toList()), repair));
    }
    if (!missing.isEmpty()) {
      warnings.add(
          "a topic was deleted (%s), and the sink keeps what it has copied: restore the topic, or %s"
              .formatted(
                  names(missing),
                  Pipeline.items(settings, "topics").isEmpty()
                      ? "accept this with 'bin/milena connect restart %s'".formatted(name)
                      : "remove it from the pipeline"));
    }
    if (!replaced.isEmpty()) {
      warnings.add(
          "a topic was deleted and created again (%s), so the sink may keep old records and miss new ones: once the topic is complete, %s"
              .formatted(
                  names(replaced),
                  ExactCopy.isJdbcSink(settings)
                      ? "run %s. If the types have changed, drop the sink's table first"
                          .formatted(repair)
                      : "empty the sink's destination and run 'bin/milena connect reset %s'"
                          .formatted(name)));
    }
    return warnings;
  }

  private static String names(List<String> topics) {
    return String.join(", ", topics.stream().limit(NAMES_MAX).toList())
        + (topics.size() > NAMES_MAX ? " and others" : "");
  }
}
