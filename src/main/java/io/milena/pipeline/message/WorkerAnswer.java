package io.milena.pipeline.message;

import java.util.List;

/**
 * The response to a {@link WorkerRequest}.
 *
 * @param status an HTTP status code: 200 even if files have errors, or 404, 409, 500 or another
 *     error code if the request failed
 * @param refusal the error message, or empty on success
 */
public record WorkerAnswer(int status, String refusal, List<Verdict> pipelines) {

  /** Returns a successful response. */
  public static WorkerAnswer done(List<Verdict> pipelines) {
    return new WorkerAnswer(200, "", pipelines);
  }

  /** Returns an error response. */
  public static WorkerAnswer refused(int status, String refusal) {
    return new WorkerAnswer(status, refusal, List.of());
  }
}
