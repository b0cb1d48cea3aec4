package io.milena.link.client;

import io.milena.common.Durations;
import io.milena.feature.NodeServices;
import io.milena.link.LinkSecrets;
import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.NodeImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The cluster that this node belongs to. This class is thread-safe. */
public record LocalBrokers(NodeServices node) implements Brokers {

  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  public MetadataImage image() {
    return node.metadata().image();
  }

  public LinkSecrets secrets() {
    return new LinkSecrets(node.seals());
  }

  public long nowMs() {
    return node.clock().wallClockMs();
  }

  @Override
  public List<Integer> ids() {
    return image().nodes().values().stream()
        .filter(each -> !each.fenced())
        .map(NodeImage::id)
        .sorted()
        .toList();
  }

  @Override
  public <T extends ApiMessage> T call(
      int broker, ApiMessage request, int oldestVersion, int newestVersion, Class<T> responseType) {
    return await(
        node.peers()
            .call(
                null,
                broker,
                ApiKeys.forId(request.apiKey()),
                (short) newestVersion,
                "milena-link",
                request,
                responseType,
                TIMEOUT));
  }

  /** Returns the effective settings that a topic has, or would have if it were created. */
  public Map<String, String> settings(String topic) {
    return EffectiveConfigs.effectiveTopicConfig(image(), node.identity().staticConfig(), topic);
  }

  /** Commits a metadata command, and throws its error. */
  public void submit(MetadataCommand<MetadataReply.Done> command) {
    MetadataReply.Done reply = await(node.metadata().submit(command));
    if (reply.error() != Errors.NONE) {
      throw reply.error().exception(reply.message());
    }
  }

  /**
   * Commits a command that the operator's policies allow, and throws the first error of its items.
   */
  public <K> void submitItems(MetadataCommand<MetadataReply.ItemResults<K>> command) {
    for (var result : await(node.policies().forRequests().submit(command)).results()) {
      if (!result.isDone()) {
        throw result.error().exception(result.message());
      }
    }
  }

  /** Atomically changes the mirror states of topics, and returns the changed topics. */
  public List<LinkedTopic> change(List<LinkedTopic> topics, Function<LinkedTopic, Mirror> next) {
    List<MetadataCommand.MirrorChange> changes = new ArrayList<>();
    List<LinkedTopic> changed = new ArrayList<>();
    for (LinkedTopic topic : topics) {
      Mirror mirror = next.apply(topic);
      changed.add(new LinkedTopic(topic.topic(), mirror));
      if (!mirror.equals(topic.mirror())) {
        changes.add(topic.changeTo(mirror));
      }
    }
    if (!changes.isEmpty()) {
      submit(new MetadataCommand.ChangeMirrors(changes, -1));
    }
    return changed;
  }

  /** Like {@link #change}, for a change of the state alone. */
  public List<LinkedTopic> enter(List<LinkedTopic> topics, State state) {
    return change(topics, topic -> topic.mirror().in(state));
  }

  /** Waits for a stage, and throws its failure unwrapped. */
  public <T> T await(CompletionStage<T> stage) {
    try {
      return node.clock().orTimeout(stage.toCompletableFuture(), Durations.ofSeconds(60)).join();
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof RuntimeException cause
          ? cause
          : new NotReadyException("this cluster did not respond in time", failure);
    }
  }
}
