package io.milena.link.control;

import io.milena.link.AgeTracker;
import io.milena.link.AgeTracker.Gap;
import io.milena.link.LinkedTopic;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;

/** Finds the records that a link selects but has not copied. This class is not thread-safe. */
final class RecordGaps {

  /** The search for hidden topics lists every log of the source, so it runs once per minute. */
  private static final int ROUNDS_PER_SEARCH = 12;

  private final LocalBrokers local;
  private final Link link;
  private Set<String> hidden = Set.of();
  private int roundsUntilSearch;

  RecordGaps(LocalBrokers local, Link link) {
    this.local = local;
    this.link = link;
  }

  /** Returns up to when each topic that is being copied, in either direction, is complete. */
  List<Gap> ofCopies() {
    List<LinkedTopic> topics =
        LinkedTopic.of(local.image(), link.name()).stream()
            .filter(topic -> topic.state().followsSource() || topic.state().returns())
            .toList();
    if (topics.isEmpty()) {
      return List.of();
    }
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    long nowMs = local.nowMs();
    return topics.stream().map(topic -> gapOf(reports.status(topic, nowMs), nowMs)).toList();
  }

  private Gap gapOf(LinkStatus.TopicStatus topic, long nowMs) {
    String copy = "the copy of " + topic.name();
    String problem = topic.problem().isEmpty() ? "" : ": " + topic.problem();
    long timeMs =
        topic.lagSeconds() < 0 ? AgeTracker.AS_BEFORE : nowMs - 1_000 * topic.lagSeconds();
    return switch (topic.mirror().state()) {
      case PAUSED ->
          new Gap(
              topic.name(),
              timeMs,
              copy + " is paused",
              "Run `bin/milena link resume %s`.".formatted(link.name()));
      case STOPPED ->
          new Gap(topic.name(), timeMs, copy + " has stopped" + problem, LinkStatus.STOPPED_REMEDY);
      default ->
          new Gap(
              topic.name(),
              timeMs,
              copy + " lags" + problem,
              problem.isEmpty()
                  ? "Wait for the initial copy, or raise `--throttle` and the source's quotas."
                  : LinkStatus.SOURCE_REMEDY + " The link retries automatically.");
    };
  }

  /**
   * Returns the selected topics and partitions of the source that have no mirror.
   *
   * @param notes the warnings of this round, which include why a mirror was not created
   */
  List<Gap> ofSource(SourceClient source, Collection<String> notes) {
    SourceLayout layout = source.layout(null);
    MetadataImage image = local.image();
    Predicate<String> selection = LinkedNames.named(link);
    List<Gap> gaps = new ArrayList<>();
    for (String name : layout.topics().stream().filter(selection).toList()) {
      TopicImage own = image.topic(name);
      var mirror = layout.copyIn(image, name);
      if (own == null
          || (mirror != null
              && mirror.state().fetches()
              && own.partitions().size() < layout.partitions(name).size())) {
        gaps.add(
            new Gap(
                "mirror " + name,
                AgeTracker.AS_BEFORE,
                notes.stream()
                    .filter(note -> note.startsWith(name + ": "))
                    .reduce((_, last) -> last)
                    .map("partitions have no mirror in "::concat)
                    .orElse("partitions of %s have no mirror".formatted(name)),
                "Resolve the warnings of `bin/milena link status`. The link retries"
                    + " automatically."));
      } else if (mirror == null && !isOfThisLink(image, name)) {
        gaps.add(
            new Gap(
                name,
                AgeTracker.NEVER,
                "the topic %s is not mirrored, because this cluster has another topic of that name"
                    .formatted(name),
                "Delete the topic in this cluster if you do not need its records, or exclude it"
                    + " with `bin/milena link create --replace --topics`."));
      }
    }
    for (String name : hiddenTopics(source, layout, selection)) {
      if (layout.partitions(name).isEmpty() && image.topics().mirror(name) == null) {
        gaps.add(
            new Gap(
                name,
                AgeTracker.NEVER,
                "the link may not describe the topic %s in the source".formatted(name),
                "Grant the link's user READ and DESCRIBE_CONFIGS on it, and remove any ACL that"
                    + " denies them. Otherwise, exclude it with `bin/milena link create --replace"
                    + " --topics`."));
      }
    }
    return gaps;
  }

  private boolean isOfThisLink(MetadataImage image, String name) {
    var mirror = image.topics().mirror(name);
    return mirror != null && mirror.link().equals(link.name());
  }

  private Set<String> hiddenTopics(
      SourceClient source, SourceLayout layout, Predicate<String> selection) {
    if (roundsUntilSearch-- == 0) {
      roundsUntilSearch = ROUNDS_PER_SEARCH - 1;
      try {
        hidden = new ClusterAdmin(source).hiddenTopics(layout, selection);
      } catch (KafkaException _) {
        // The last result stays. Another warning reports a lack of DESCRIBE on the cluster.
      }
    }
    return hidden;
  }
}
