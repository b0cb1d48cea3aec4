package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Implements {@link MetadataService} on top of this node's {@link MetadataQuorum}. This class is
 * thread-safe.
 */
public final class MetadataClient implements MetadataService {

  private final ActorSystem<?> system;
  private final ActorRef<MetadataQuorum.Command> group;
  private final MetadataPublisher publisher;
  private final Duration timeout;
  private final SharedBudget ofClients = new SharedBudget(0, "commands for the metadata leader");

  /**
   * Creates a client.
   *
   * @param publisher the publisher that the quorum member was created with
   * @param timeout the maximum time to wait for a command's outcome
   */
  public MetadataClient(
      ActorSystem<?> system,
      ActorRef<MetadataQuorum.Command> group,
      MetadataPublisher publisher,
      Duration timeout) {
    this.system = system;
    this.group = group;
    this.publisher = publisher;
    this.timeout = timeout;
  }

  @Override
  public MetadataImage image() {
    return publisher.image();
  }

  @Override
  public void subscribe(MetadataListener listener) {
    publisher.subscribe(listener);
  }

  @Override
  public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
    CompletionStage<MetadataQuorum.Outcome> outcome =
        AskPattern.ask(
            group,
            replyTo -> new MetadataQuorum.Submit(command, replyTo),
            timeout,
            system.scheduler());
    return outcome.handle((response, failure) -> result(command, response, failure));
  }

  @Override
  public <R extends MetadataReply> CompletionStage<R> submit(
      String tenant, MetadataCommand<R> command) {
    // The leader's queue is shared by all nodes. With the reserve, their clients can fill three
    // quarters of it, and the rest remains for the nodes' own commands.
    ofClients.resize(Math.max(2, CommandQueue.SIZE_MAX / 2 / Math.max(1, image().nodes().size())));
    if (!ofClients.tryAcquire(tenant, 1)) {
      return CompletableFuture.failedStage(
          new TimeoutException("Try again later, because " + ofClients.rejection(tenant)));
    }
    return submit(command).whenComplete((_, _) -> ofClients.release(tenant, 1));
  }

  /**
   * Converts an outcome to a reply. The cast is safe because each command declares its reply type.
   */
  @SuppressWarnings("unchecked")
  private <R extends MetadataReply> R result(
      MetadataCommand<R> command,
      MetadataQuorum.@org.jspecify.annotations.Nullable Outcome outcome,
      @org.jspecify.annotations.Nullable Throwable failure) {
    return switch (outcome) {
      case MetadataQuorum.Decided(MetadataReply reply) -> (R) reply;
      case MetadataQuorum.Unavailable(String reason) ->
          throw new CompletionException(new TimeoutException(reason));
      case MetadataQuorum.TooLarge(String reason) ->
          throw new CompletionException(
              new InvalidRequestException(
                  reason + ". Nothing was changed. Split the request into smaller ones."));
      case null ->
          throw new CompletionException(
              new TimeoutException(
                  "The metadata quorum did not complete "
                      + command.getClass().getSimpleName()
                      + " within "
                      + timeout.toMillis()
                      + " ms; the outcome is unknown",
                  failure));
    };
  }
}
