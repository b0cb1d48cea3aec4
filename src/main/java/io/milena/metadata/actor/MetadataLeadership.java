package io.milena.metadata.actor;

import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.actor.MetadataQuorum.Decided;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.actor.MetadataQuorum.TooLarge;
import io.milena.metadata.actor.MetadataQuorum.Unavailable;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.membership.MembershipPlan;
import io.milena.metadata.placement.Handover;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The quorum leader's in-flight state. Commands are decided in batches, against an image that
 * includes all appended entries. Each batch becomes one log entry, and its replies are held until
 * that entry is applied. Only {@link MetadataQuorum} may use this class.
 */
final class MetadataLeadership {

  /**
   * The number of records at which a batch is closed; the next batch follows immediately. The
   * largest single command produces about ten thousand records.
   */
  static final int BATCH_RECORDS_MAX = 1_000;

  /**
   * The maximum entry size, which must fit Akka's {@code maximum-large-frame-size}. A larger entry
   * could not be replicated, and would block all later entries.
   */
  static final int BATCH_BYTES_MAX = 4_000_000;

  private static final String LOST =
      "The metadata quorum leader changed before the command was committed; the outcome is unknown";

  private static final Logger LOG = LoggerFactory.getLogger(MetadataLeadership.class);

  /** The types of commands whose failure has been logged in this epoch. Callers retry them. */
  private final Set<String> loggedDefects = new HashSet<>();

  private final DecisionContext context;
  private final Postponement postponement;
  private final BiConsumer<MetadataImage, List<Handover>> deferral;
  private final Consumer<Request> retry;
  private MetadataImage newest = MetadataImage.EMPTY;
  private int epoch = -1;
  private LogPosition lastAppended = LogPosition.START;

  /** The replies that are waiting for their entry to be applied, in index order. */
  private final ArrayDeque<PendingResponses> waiting = new ArrayDeque<>();

  /** See {@link Handovers#await}. */
  @FunctionalInterface
  interface Postponement {
    void await(Request request, MetadataImage image, List<Handover> awaited);
  }

  /**
   * @param deferral see {@link Handovers#defer}
   * @param retry receives the commands that a lost leadership has certainly left unapplied
   */
  MetadataLeadership(
      DecisionContext context,
      Postponement postponement,
      BiConsumer<MetadataImage, List<Handover>> deferral,
      Consumer<Request> retry) {
    this.retry = retry;
    this.postponement = postponement;
    this.deferral = deferral;
    this.context = context;
  }

  /** A request and its reply. */
  record Response(Request request, MetadataReply reply) {}

  /**
   * A batch of decided commands.
   *
   * @param responses the replies, in command order
   * @param records the records of all commands; empty if nothing changes
   * @param image the image with the records applied
   */
  record Batch(List<Response> responses, List<MetadataRecord> records, MetadataImage image) {}

  private record PendingResponses(LogPosition position, List<Response> responses) {}

  /** Returns whether {@link #begin} has been called for this epoch. */
  boolean hasStarted(int currentEpoch) {
    return epoch == currentEpoch;
  }

  /**
   * Begins an epoch, after the leader has applied all earlier entries. Replies still pending from
   * an earlier epoch fail, because their entries are no longer in the log.
   */
  void begin(int newEpoch, MetadataImage applied) {
    rejectPending(LOST);
    loggedDefects.clear();
    epoch = newEpoch;
    newest = applied;
    lastAppended = LogPosition.START;
  }

  /** Fails all requests whose entry has not been applied. */
  void rejectPending(String reason) {
    waiting.forEach(lost -> abandon(lost.responses(), reason));
    waiting.clear();
  }

  /**
   * Removes and decides as many commands as fit in one batch. The batch ends before a voter change,
   * which needs its own entry. A command that must wait for a drain is not part of it.
   */
  Batch decide(ArrayDeque<Request> commands) {
    List<Response> responses = new ArrayList<>();
    List<MetadataRecord> records = new ArrayList<>();
    MetadataImage image = newest;
    while (!commands.isEmpty()
        && records.size() < BATCH_RECORDS_MAX
        && !(commands.getFirst().command() instanceof MetadataCommand.ChangeVoter)) {
      Request request = commands.removeFirst();
      ReplyTarget.Forwarded bound = bound(request);
      if (bound != null && bound.boundEpoch() != epoch) {
        continue;
      }
      Decision<? extends MetadataReply> decision;
      try {
        decision = MetadataCore.decide(image, request.command(), context.with(request.handovers()));
      } catch (RuntimeException defect) {
        rejectDefective(request, defect);
        continue;
      }
      List<Handover> awaited = request.handovers().takeAwaited();
      List<Handover> deferred = request.handovers().takeDeferred();
      if (!awaited.isEmpty()) {
        postponement.await(request, image, awaited);
        continue;
      }
      if (request.replyTarget().isTooLarge(new Decided(decision.reply()))) {
        request
            .replyTarget()
            .reply(
                new TooLarge(
                    "The result is too large to be returned by the metadata quorum leader"),
                0);
        continue;
      }
      responses.add(new Response(request, decision.reply()));
      records.addAll(decision.records());
      if (bound != null && !decision.records().isEmpty()) {
        records.add(new MetadataRecord.RequestApplied(bound.requestId()));
      }
      image = decision.image();
      if (!deferred.isEmpty()) {
        deferral.accept(image, deferred);
      }
    }
    return new Batch(responses, records, image);
  }

  private static ReplyTarget.@Nullable Forwarded bound(Request request) {
    return request.replyTarget() instanceof ReplyTarget.Forwarded target && target.isBound()
        ? target
        : null;
  }

  /** A decision has no side effects, so its failure need not affect any other command. */
  private void rejectDefective(Request request, RuntimeException defect) {
    String command = request.command().getClass().getSimpleName();
    if (loggedDefects.add(command)) {
      LOG.error("Rejected the metadata command {}; this is a bug in Milena", command, defect);
    }
    String reason =
        "The metadata quorum leader rejected %s because of a bug in Milena; report it with the leader's log: %s"
            .formatted(command, defect);
    request.replyTarget().reply(new Unavailable(reason), 0);
  }

  /** Validates a voter change before it is proposed to Raft. */
  MembershipPlan.VoterChangeResult validateVoterChange(
      MetadataCommand.ChangeVoter command, Membership now, int votersTarget) {
    MetadataReply.Done checked =
        (MetadataReply.Done) MetadataCore.decide(newest, command, context).reply();
    return checked.error() == Errors.NONE
        ? MembershipPlan.validateVoterChange(newest, now, command, votersTarget)
        : new MembershipPlan.VoterChangeResult.Rejected(checked);
  }

  /** Holds a reply until an entry that does not change the image is applied. */
  void waitFor(LogPosition position, Response response) {
    lastAppended = position;
    waiting.addLast(new PendingResponses(position, List.of(response)));
  }

  /** Records that a batch was appended, so that later commands are decided against its image. */
  void appended(Batch batch, LogPosition position) {
    newest = batch.image();
    lastAppended = position;
    waiting.addLast(new PendingResponses(position, batch.responses()));
    for (Response response : batch.responses()) {
      ReplyTarget.Forwarded bound = bound(response.request());
      if (bound != null) {
        bound.replyTentatively(new Decided(response.reply()));
      }
    }
  }

  /**
   * Holds the replies of commands that changed nothing until the entries that they were decided
   * against are applied.
   *
   * @return false if those entries are already applied, in which case the caller must confirm its
   *     leadership before it replies
   */
  boolean waitForNewest(List<Response> responses, long appliedIndex) {
    if (lastAppended.index() <= appliedIndex) {
      return false;
    }
    waiting.addLast(new PendingResponses(lastAppended, responses));
    return true;
  }

  /**
   * Sends the replies that were waiting for an applied entry, and retries the commands whose entry
   * a later leader has discarded.
   *
   * @param imageIndex the index of the image that reflects the entry
   */
  void applied(LogPosition position, long imageIndex) {
    while (!waiting.isEmpty()) {
      LogPosition awaited = waiting.getFirst().position();
      if (awaited.equals(position)) {
        respond(waiting.removeFirst().responses(), imageIndex);
      } else if (awaited.index() < position.index()) {
        abandon(waiting.removeFirst().responses(), LOST); // A snapshot has replaced the entry.
      } else if (awaited.index() == position.index() || awaited.epoch() < position.epoch()) {
        retry(waiting.removeFirst().responses());
      } else {
        return;
      }
    }
  }

  /** Passes on commands that were decided, but certainly not applied. */
  void retry(List<Response> responses) {
    responses.forEach(response -> retry.accept(response.request()));
  }

  static void abandon(List<Response> responses, String reason) {
    responses.forEach(response -> response.request().replyTarget().abandon(reason));
  }

  static void respond(List<Response> responses, long imageIndex) {
    for (Response response : responses) {
      response.request().replyTarget().reply(new Decided(response.reply()), imageIndex);
    }
  }

  static void reject(List<Response> responses, String reason) {
    for (Response response : responses) {
      response.request().replyTarget().reply(new Unavailable(reason), 0);
    }
  }
}
