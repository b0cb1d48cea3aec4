package io.milena.broker.nodes;

import io.milena.broker.Stages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles AddRaftVoter and RemoveRaftVoter, which change the voters of the metadata quorum
 * (KIP-853). A node that is not a voter still replicates the metadata log. The endpoints in
 * AddRaftVoter are ignored, because each node registers its own.
 */
public final class ChangeVoterHandlers {

  private final MetadataService metadata;

  private ChangeVoterHandlers(MetadataService metadata) {
    this.metadata = metadata;
  }

  /** Returns the handlers of both APIs. */
  public static List<ApiHandler> all(MetadataService metadata) {
    ChangeVoterHandlers shared = new ChangeVoterHandlers(metadata);
    return List.of(new Add(shared), new Remove(shared));
  }

  private CompletionStage<MetadataReply.Done> change(
      @Nullable String clusterId, MetadataCommand.ChangeVoter command) {
    MetadataImage image = metadata.image();
    String own = image.clusterId().map(Uuid::toString).orElse("");
    if (clusterId != null && !clusterId.equals(own)) {
      return CompletableFuture.completedStage(
          new MetadataReply.Done(
              Errors.INCONSISTENT_CLUSTER_ID,
              "The cluster ID is " + own + ", but the request is for cluster " + clusterId));
    }
    return metadata
        .submit(command)
        .exceptionally(
            failure -> new MetadataReply.Done(Stages.errorOf(failure), Stages.reasonOf(failure)));
  }

  private static final class Add implements ApiHandler {
    private final ChangeVoterHandlers shared;

    Add(ChangeVoterHandlers shared) {
      this.shared = shared;
    }

    @Override
    public ApiKeys api() {
      return ApiKeys.ADD_RAFT_VOTER;
    }

    @Override
    public short minVersion() {
      return 0;
    }

    @Override
    public short maxVersion() {
      return 1;
    }

    @Override
    public CompletionStage<? extends ApiMessage> handle(
        RequestContext context, ApiMessage message) {
      context.requireOnCluster(AclOperation.ALTER);
      AddRaftVoterRequestData request = (AddRaftVoterRequestData) message;
      CompletionStage<MetadataReply.Done> decided =
          shared.change(
              request.clusterId(),
              new MetadataCommand.ChangeVoter(request.voterId(), request.voterDirectoryId(), true));
      return Stages.within(
              context,
              Math.max(0, request.timeoutMs()),
              decided,
              () -> new MetadataReply.Done(Errors.REQUEST_TIMED_OUT, Stages.TIMED_OUT))
          .thenApply(reply ->
              new AddRaftVoterResponseData()
                  .setErrorCode(reply.error().code())
                  .setErrorMessage(Stages.messageOf(reply.error(), reply.message())));
    }
  }

  private static final class Remove implements ApiHandler {
    private final ChangeVoterHandlers shared;

    Remove(ChangeVoterHandlers shared) {
      this.shared = shared;
    }

    @Override
    public ApiKeys api() {
      return ApiKeys.REMOVE_RAFT_VOTER;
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
    public CompletionStage<? extends ApiMessage> handle(
        RequestContext context, ApiMessage message) {
      context.requireOnCluster(AclOperation.ALTER);
      RemoveRaftVoterRequestData request = (RemoveRaftVoterRequestData) message;
      return shared
          .change(
              request.clusterId(),
              new MetadataCommand.ChangeVoter(request.voterId(), request.voterDirectoryId(), false))
          .thenApply(reply ->
              new RemoveRaftVoterResponseData()
                  .setErrorCode(reply.error().code())
                  .setErrorMessage(Stages.messageOf(reply.error(), reply.message())));
    }
  }
}
