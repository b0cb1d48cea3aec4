package io.milena.pipeline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.pipeline.PipelineFile;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a worker is asked. The record's key is that worker's id; the key of the {@link WorkerAnswer}
 * is this request's id.
 *
 * @param subject the name of a pipeline; with files the directory of which they are all, or empty
 * @param files for {@link Action#APPLY} and {@link Action#DRY_RUN}
 */
public record WorkerRequest(String id, Action action, String subject, List<PipelineFile> files) {

  /** How long an answer is waited for. A request that is older is not begun any more. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  /** As the commands of the same names. */
  public enum Action {
    APPLY,
    DRY_RUN,
    RESTART,
    PAUSE,
    RESUME,
    RESET,
    REMOVE
  }

  /** Its answer, if that is the record of this key and value. */
  public Optional<WorkerAnswer> answerIn(byte @Nullable [] key, byte @Nullable [] value) {
    return Arrays.equals(key, id.getBytes(UTF_8))
        ? Messages.read(value, WorkerAnswer.class)
        : Optional.empty();
  }

  /** One with an id of its own. */
  public static WorkerRequest of(Action action, String subject, List<PipelineFile> files) {
    return new WorkerRequest(UUID.randomUUID().toString(), action, subject, files);
  }
}
