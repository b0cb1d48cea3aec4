package io.milena.broker.nodes;

import io.milena.broker.Stages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply.Done;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles UnregisterController, which removes the registration of a stopped dedicated controller. A
 * node that is also a broker has only one registration, which UnregisterBroker removes.
 */
public final class UnregisterControllerHandler implements ApiHandler {
  private final MetadataService metadata;
  private final Supplier<CompletionStage<Integer>> leaderId;

  /**
   * Creates the handler.
   *
   * @param leaderId finds the leader of the metadata quorum, or -1 if there is none
   */
  public UnregisterControllerHandler(
      MetadataService metadata, Supplier<CompletionStage<Integer>> leaderId) {
    this.metadata = metadata;
    this.leaderId = leaderId;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.UNREGISTER_CONTROLLER;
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
    int id = ((UnregisterControllerRequestData) message).controllerId();
    return leaderId
        .get()
        .thenCompose(leader -> unregister(id, leader))
        .exceptionally(failure -> new Done(Stages.errorOf(failure), Stages.reasonOf(failure)))
        .thenApply(reply ->
            new UnregisterControllerResponseData()
                .setErrorCode(reply.error().code())
                .setErrorMessage(Stages.messageOf(reply.error(), reply.message())));
  }

  private CompletionStage<Done> unregister(int id, int leader) {
    NodeImage node = metadata.image().members().get(id);
    if (node == null) {
      return rejected(
          Errors.CONTROLLER_ID_NOT_REGISTERED,
          "Controller ID " + id + " is not currently registered.");
    }
    if (!node.isControllerOnly()) {
      return rejected(
          Errors.INVALID_REQUEST, "Node " + id + " is a broker: unregister it as a broker.");
    }
    return id == leader
        ? rejected(
            Errors.INVALID_REQUEST, "Controller cannot unregister itself while it is active.")
        : metadata.submit(new MetadataCommand.UnregisterNode(id, false));
  }

  private static CompletionStage<Done> rejected(Errors error, String message) {
    return CompletableFuture.completedStage(new Done(error, message));
  }
}
