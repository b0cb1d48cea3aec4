package io.milena.broker.nodes;

import io.milena.broker.Stages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Handles UnregisterBroker, which removes the registration of a decommissioned node (KIP-500). */
public final class UnregisterBrokerHandler implements ApiHandler {

  private final MetadataService metadata;

  public UnregisterBrokerHandler(MetadataService metadata) {
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.UNREGISTER_BROKER;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 0;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    context.requireOnCluster(AclOperation.ALTER);
    int nodeId = ((UnregisterBrokerRequestData) message).brokerId();
    return metadata
        .submit(new MetadataCommand.UnregisterNode(nodeId, false))
        .handle((reply, failure) ->
            failure == null
                ? response(reply.error(), reply.message())
                : response(Stages.errorOf(failure), Stages.reasonOf(failure)));
  }

  private static UnregisterBrokerResponseData response(Errors error, String message) {
    return new UnregisterBrokerResponseData()
        .setErrorCode(error.code())
        .setErrorMessage(Stages.messageOf(error, message));
  }
}
