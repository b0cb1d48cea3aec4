package io.milena.wire.handler.nodes;

import io.milena.cluster.Whereabouts;
import io.milena.wire.handler.ConnectionContext;
import io.milena.wire.handler.MalformedFrameException;
import io.milena.wire.handler.PrivateAnswer;
import io.milena.wire.handler.PrivateApi;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Handles {@link PrivateApi#WHEREABOUTS}, with which nodes exchange their identities and addresses.
 * It is also served during startup.
 */
public final class WhereaboutsApi implements PrivateApi {

  private final UnaryOperator<Whereabouts> answer;

  /**
   * Creates the handler.
   *
   * @param answer records the caller's identity and returns this node's; must not block
   */
  public WhereaboutsApi(UnaryOperator<Whereabouts> answer) {
    this.answer = answer;
  }

  @Override
  public short key() {
    return WHEREABOUTS;
  }

  @Override
  public String name() {
    return "NODE_ADDRESS";
  }

  @Override
  public short minVersion() {
    return Whereabouts.VERSION;
  }

  @Override
  public short maxVersion() {
    return Whereabouts.VERSION;
  }

  @Override
  public boolean isServedAtStart() {
    return true;
  }

  @Override
  public CompletionStage<? extends PrivateAnswer> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    try {
      return CompletableFuture.completedStage(
          PrivateAnswer.of(answer.apply(Whereabouts.decode(body)).encode()));
    } catch (IOException notThat) {
      throw new MalformedFrameException(
          "the request does not identify its sender: " + notThat.getMessage());
    }
  }
}
