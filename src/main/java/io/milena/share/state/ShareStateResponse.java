package io.milena.share.state;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * The response to a {@link ShareStateRequest}.
 *
 * @param summary the state; meaningful only for successful requests that open, read or summarize it
 * @param writerEpoch identifies the writer that has just opened the state
 * @param ranges the ranges, only for a request that opens or reads the state
 */
public record ShareStateResponse(
    Errors error, ShareStateSummary summary, int writerEpoch, List<StateRange> ranges) {

  /** Returns a response that has only an error code, which may be NONE. */
  public static ShareStateResponse of(Errors error) {
    return new ShareStateResponse(error, ShareStateSummary.NONE, -1, List.of());
  }

  /** Returns the state in a successful response to a request that opens or reads it. */
  public ShareState state() {
    return new ShareState(summary.stateEpoch(), summary.startOffset(), ranges, summary.skipped());
  }
}
