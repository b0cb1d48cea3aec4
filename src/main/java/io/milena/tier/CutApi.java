package io.milena.tier;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.tier.backup.CutParticipant;
import java.util.concurrent.CompletionStage;

/** TIER_CUT: passes a phase of a restore point to this node's {@link CutParticipant}. */
final class CutApi extends RpcHandler<CutParticipant.Request, CutParticipant.Response> {
  static final Rpc<CutParticipant.Request, CutParticipant.Response> RPC =
      Rpc.of(
          PrivateApiKeys.TIER_CUT,
          "TIER_CUT",
          AccessLevel.NODE,
          CutParticipant.Request.class,
          CutParticipant.Response.class);

  private final CutParticipant participant;

  CutApi(CutParticipant participant) {
    super(RPC);
    this.participant = participant;
  }

  @Override
  protected CompletionStage<CutParticipant.Response> respond(
      ConnectionContext context, CutParticipant.Request request) {
    return participant.handle(request);
  }
}
