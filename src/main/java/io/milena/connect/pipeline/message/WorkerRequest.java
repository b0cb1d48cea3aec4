package io.milena.connect.pipeline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.pipeline.LiteralSecrets;
import io.milena.connect.pipeline.PipelineFile;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A request to a worker. The record's key is the worker's ID, and the key of the {@link
 * WorkerResponse} is the request's ID.
 *
 * @param subject the name of a pipeline; for a request with files, the directory whose complete
 *     contents they are, or empty
 * @param files the files for {@link Action#APPLY} and {@link Action#DRY_RUN}
 */
public record WorkerRequest(String id, Action action, String subject, List<PipelineFile> files) {

  /** The time to wait for a response. Workers ignore requests that are older than this. */
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The actions. Most correspond to the commands of the same names. */
  public enum Action {
    APPLY,
    DRY_RUN,
    RESTART,
    PAUSE,
    RESUME,
    RESET,
    REMOVE,
    /** Returns the {@link PipelineSettings}. */
    DESCRIBE,
    /**
     * Applies one file that may have hidden secrets. The subject is the revision that was edited.
     */
    EDIT,
    EDIT_DRY_RUN,
    /** Returns {@link Comparison}s. */
    VERIFY,
    REPAIR;

    /** Returns the time to wait for the response. A comparison reads whole tables. */
    public Duration timeout() {
      return this == VERIFY || this == REPAIR ? Duration.ofDays(1) : TIMEOUT;
    }
  }

  /** Returns the response if the record with this key and value is the response to this request. */
  public Optional<WorkerResponse> responseIn(byte @Nullable [] key, byte @Nullable [] value) {
    return Arrays.equals(key, id.getBytes(UTF_8))
        ? Messages.read(value, WorkerResponse.class)
        : Optional.empty();
  }

  /**
   * Creates a request with a unique ID.
   *
   * @throws io.milena.common.notation.InputException if a file has a literal secret
   */
  public static WorkerRequest of(Action action, String subject, List<PipelineFile> files) {
    LiteralSecrets.reject(files);
    return new WorkerRequest(UUID.randomUUID().toString(), action, subject, files);
  }
}
