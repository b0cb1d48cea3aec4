package io.milena.link;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.TopicImage;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** A topic of a link, as one metadata image describes it. */
public record LinkedTopic(TopicImage topic, Mirror mirror) {

  /** Returns the topics of a link, ordered by name. */
  public static List<LinkedTopic> of(MetadataImage image, String link) {
    return image.topics().links().mirrors().entrySet().stream()
        .filter(entry -> entry.getValue().link().equals(link))
        .map(
            entry -> new LinkedTopic(requireNonNull(image.topic(entry.getKey())), entry.getValue()))
        .sorted(Comparator.comparing(LinkedTopic::name))
        .toList();
  }

  /** Returns the topics that are in one of some states. */
  public static List<LinkedTopic> in(List<LinkedTopic> topics, State... states) {
    return topics.stream().filter(topic -> List.of(states).contains(topic.state())).toList();
  }

  public static List<String> names(List<LinkedTopic> topics) {
    return topics.stream().map(LinkedTopic::name).toList();
  }

  public String name() {
    return topic.name();
  }

  public State state() {
    return mirror.state();
  }

  public List<TopicPartition> partitions() {
    return topic.partitions().stream()
        .map(each -> new TopicPartition(name(), each.partition()))
        .toList();
  }

  /** Returns a change that applies only if the mirror state is still this one. */
  public MetadataCommand.MirrorChange changeTo(Mirror next) {
    return new MetadataCommand.MirrorChange(topic.id(), Optional.of(mirror), next);
  }

  /** Returns whether a topic of the source with this name is not the one that was copied. */
  public boolean isRecreated(Uuid sourceTopicId) {
    return !Uuid.ZERO_UUID.equals(sourceTopicId)
        && !Uuid.ZERO_UUID.equals(mirror.sourceTopicId())
        && !sourceTopicId.equals(mirror.sourceTopicId());
  }
}
