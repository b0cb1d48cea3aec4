package io.milena.pipeline.message;

import java.util.List;

/**
 * What became of a {@link WorkerRequest}.
 *
 * @param status as in HTTP: 200 also where files have faults; 404, 409, 500 and others with a
 *     refusal
 * @param refusal why it was not done; empty if it was
 */
public record WorkerAnswer(int status, String refusal, List<Verdict> pipelines) {

  /** It was done. */
  public static WorkerAnswer done(List<Verdict> pipelines) {
    return new WorkerAnswer(200, "", pipelines);
  }

  /** It was not. */
  public static WorkerAnswer refused(int status, String refusal) {
    return new WorkerAnswer(status, refusal, List.of());
  }
}
