package io.milena.connect.worker;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.connect.copy.RuntimeField;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.copy.sink.Backlog;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.message.Messages;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetBackingStore;
import org.apache.kafka.connect.util.FutureCallback;

/**
 * Remembers the IDs of a pipeline's topics, because Connect does not notice that a topic was
 * deleted or created again. They are stored like the offset of a source, so they survive a restart
 * and reach the other workers.
 */
final class KnownTopics {

  private static final int WAIT_SECONDS = 10;

  private final OffsetBackingStore store;
  private final ByteBuffer key;

  KnownTopics(WorkerRuntime worker, String pipeline) {
    store = RuntimeField.OFFSET_STORE.of(worker.worker());
    key = ByteBuffer.wrap(Messages.bytes(List.of(pipeline, Map.of("milena", "topics"))));
  }

  /** Returns the IDs of the topics that a client can see, by name. */
  static Map<String, String> existing(Admin admin) throws InterruptedException {
    return await(admin.listTopics().listings()).stream()
        .collect(Collectors.toMap(TopicListing::name, topic -> topic.topicId().toString()));
  }

  /**
   * Remembers the topics that are new to the pipeline, and returns those that were deleted.
   *
   * @param used the pipeline's topics that have had records
   */
  DeletedTopics update(
      Map<String, String> settings, Collection<String> used, Map<String, String> existing)
      throws InterruptedException {
    Map<String, String> before = read();
    Map<String, String> known = new HashMap<>(before);
    if (!ExactCopy.isTableSource(settings)) {
      known.keySet().removeIf(Backlog.isReadBy(settings).negate());
    }
    used.stream()
        .filter(existing::containsKey)
        .forEach(topic -> known.computeIfAbsent(topic, existing::get));
    if (!known.equals(before)) {
      write(known);
    }
    return DeletedTopics.of(known, existing);
  }

  /** Accepts that topics which a sink selects by a pattern no longer exist. */
  void forgetUnmatched(WorkerRuntime worker, Map<String, String> settings)
      throws InterruptedException {
    if (!Pipeline.items(settings, "topics.regex").isEmpty()) {
      try (Admin admin = worker.admin(settings)) {
        forget(Predicate.not(existing(admin)::containsKey));
      }
    }
  }

  /** Ends all warnings. Unlike a read, this does not wait for the transactions of sources. */
  void clear() throws InterruptedException {
    write(Map.of());
  }

  /** Ends the warnings about the chosen topics. */
  void forget(Predicate<String> isChosen) throws InterruptedException {
    Map<String, String> known = read();
    if (known.keySet().removeIf(isChosen)) {
      write(known);
    }
  }

  private Map<String, String> read() throws InterruptedException {
    ByteBuffer value = await(store.get(List.of(key))).get(key);
    Map<String, String> known = new HashMap<>();
    Messages.read(Utils.toNullableArray(value), JsonNode.class)
        .ifPresent(ids -> ids.forEachEntry((topic, id) -> known.put(topic, id.asText())));
    return known;
  }

  private void write(Map<String, String> known) throws InterruptedException {
    ByteBuffer value = known.isEmpty() ? null : ByteBuffer.wrap(Messages.bytes(known));
    FutureCallback<Void> written = new FutureCallback<>();
    var _ = store.set(Collections.singletonMap(key, value), written);
    var _ = await(written);
  }

  private static <T> T await(Future<T> result) throws InterruptedException {
    try {
      return result.get(WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException failure) {
      throw new ConnectException("cannot read or store the IDs of the pipeline's topics", failure);
    }
  }
}
