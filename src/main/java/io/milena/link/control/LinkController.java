package io.milena.link.control;

import io.milena.link.LinkSettings;
import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkRequest.Action;
import io.milena.link.api.LinkResponse;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror.State;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.BrokerNotAvailableException;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/** Executes the requests of the command line. Its methods block, and are thread-safe. */
public final class LinkController {

  private final LocalBrokers local;
  private final Function<Link, LinkSynchronizer> synchronizers;

  public LinkController(LocalBrokers local, Function<Link, LinkSynchronizer> synchronizers) {
    this.local = local;
    this.synchronizers = synchronizers;
  }

  /**
   * Executes a request that has been authorized.
   *
   * @throws ApiException if it is invalid, or cannot succeed without an operator
   */
  public LinkResponse execute(LinkRequest request) {
    Set<String> notes = new LinkedHashSet<>();
    try {
      if (request.action() == Action.STATUS) {
        return new LinkResponse(null, List.of(), status(request), null, null);
      }
      try (LinkOperation operation =
          new LinkOperation(local, linkOf(request), request, synchronizers, notes)) {
        return execute(request, operation);
      }
    } catch (DifferencesException rejected) {
      return new LinkResponse(
          null, List.copyOf(notes), List.of(), null, null, rejected.differences);
    } catch (RetriableException incomplete) {
      return new LinkResponse(
          String.valueOf(incomplete.getMessage()), List.copyOf(notes), List.of(), null, null);
    }
  }

  private LinkResponse execute(LinkRequest request, LinkOperation operation) {
    switch (request.action()) {
      case STATUS -> {}
      case ASSESS -> {
        return new LinkResponse(null, List.of(), List.of(), new LinkDryRun(operation).run(), null);
      }
      case VERIFY -> {
        LinkRequest.Cursor cursor = required(request.cursor());
        return new LinkResponse(
            null,
            List.of(),
            List.of(),
            null,
            new MirrorVerification(operation, cursor.topic()).run(cursor));
      }
      case DELETE, DELETE_WITH_MIRRORS -> {
        LinkDeletion.run(operation, request.action() == Action.DELETE_WITH_MIRRORS);
        return new LinkResponse(null, List.copyOf(operation.notes), List.of(), null, null);
      }
      case CREATE, REPLACE -> {
        local.submit(new MetadataCommand.PutLink(operation.link));
        operation.retry(
            () -> operation.synchronizer().copyTopics(operation.source(), operation.notes));
      }
      case PAUSE -> pause(operation);
      case RESUME -> resume(operation);
      case PROMOTE, PROMOTE_WITHOUT_BLOCKING ->
          new Promotion(operation, request.action() == Action.PROMOTE).run();
      case FAIL_OVER -> Failover.run(operation);
      case RETURN -> new ReturnToSource(operation).start();
      case FINISH_RETURN -> new ReturnToSource(operation).finish();
      case ABANDON -> new ReturnToSource(operation).abandon();
      case BECOME_MIRROR ->
          operation.retry(() -> new Remirroring(operation).failBack(required(request.promoted())));
    }
    // A node with older metadata would reject the first writes, and producers do not retry that.
    long index = local.image().appliedIndex();
    operation.retry(() -> {
      if (!new ReplicaReports(local, List.of(), false).haveApplied(index)) {
        throw new NotReadyException("a node has not applied the change yet");
      }
    });
    return new LinkResponse(null, List.copyOf(operation.notes), status(request), null, null);
  }

  private void pause(LinkOperation operation) {
    local.change(
        operation.select(
            Set.of(State.MIRRORING, State.RETURNING),
            State.PAUSED,
            State.STOPPED,
            State.PROMOTED,
            State.RETURNED),
        topic ->
            topic.mirror().in(topic.state() == State.MIRRORING ? State.PAUSED : State.PROMOTED));
  }

  private void resume(LinkOperation operation) {
    List<LinkedTopic> topics = operation.topics();
    local.enter(LinkedTopic.in(topics, State.FINISHING), State.RETURNING);
    // The state changes first, so that a promotion cannot complete after the source is unblocked.
    List<LinkedTopic> mirrors =
        local.enter(
            LinkedTopic.in(topics, State.MIRRORING, State.PAUSED, State.STOPPED, State.PROMOTING),
            State.MIRRORING);
    operation.source().layout(List.of());
    new SourceBlock(operation).open(LinkedTopic.names(mirrors));
    List<LinkedTopic> returned = LinkedTopic.in(topics, State.RETURNED, State.TRUNCATING);
    if (!returned.isEmpty()) {
      new SourceBlock(operation).open(LinkedTopic.names(returned));
      operation.retry(new Remirroring(operation)::resumeReturned);
    }
    operation.synchronizer().copyTopics(operation.source(), operation.notes);
    // A new mirror may replace a promoted topic that was deleted here.
    new SourceBlock(operation)
        .open(LinkedTopic.names(LinkedTopic.in(operation.topics(), State.MIRRORING)));
  }

  private List<LinkStatus> status(LinkRequest request) {
    Predicate<String> selection =
        LinkSettings.matcher(
            request.action() == Action.CREATE || request.action() == Action.REPLACE
                ? LinkRequest.ALL_TOPICS
                : request.topics());
    List<LinkStatus> statuses = new ArrayList<>();
    for (Link link :
        request.link().isEmpty()
            ? new TreeMap<>(local.image().topics().links().byName()).values()
            : List.of(existing(request.link()))) {
      List<LinkedTopic> topics =
          LinkedTopic.of(local.image(), link.name()).stream()
              .filter(topic -> selection.test(topic.name()))
              .toList();
      ReplicaReports reports = new ReplicaReports(local, topics, false);
      statuses.add(
          new LinkStatus(
              link.name(),
              link.source(),
              link.sourceClusterId(),
              link.topics(),
              link.bytesPerSecond(),
              topics.stream().map(topic -> reports.status(topic, local.nowMs())).toList(),
              synchronizers.apply(link).warnings(),
              synchronizers.apply(link).monitor.ages(),
              synchronizers.apply(link).connectionProblem(),
              synchronizers.apply(link).missingUsers()));
    }
    return statuses;
  }

  /** Returns the stored link, or the one that the request defines after checking its source. */
  private Link linkOf(LinkRequest request) {
    if (!Set.of(Action.ASSESS, Action.CREATE, Action.REPLACE, Action.BECOME_MIRROR)
        .contains(request.action())) {
      return existing(request.link());
    }
    LinkRequest.Definition definition = required(request.definition());
    MetadataImage image = local.image();
    Link old = image.topics().links().byName().get(request.link());
    long sharedEnd =
        old == null
            ? Math.min(image.next().producerId(), Link.PRODUCER_ID_DISTANCE)
            : old.sharedProducerIdEnd();
    String topics =
        request.action() == Action.BECOME_MIRROR
            ? required(request.promoted()).pattern()
            : request.topics();
    Function<String, Link> withSource =
        id ->
            new Link(
                request.link(),
                id,
                definition.clientSettings(),
                topics,
                definition.bytesPerSecond(),
                sharedEnd);
    Link link = withSource.apply("");
    LinkSettings.validate(link);
    try (SourceClient source = new SourceClient(link)) {
      link = withSource.apply(source.layout(List.of()).clusterId());
    } catch (NotReadyException unreachable) {
      throw new BrokerNotAvailableException(unreachable.getMessage(), unreachable);
    }
    if (link.sourceClusterId().equals(image.clusterId().orElseThrow().toString())) {
      throw new InvalidConfigurationException(
          "the source has the ID of this cluster: specify another cluster with --from");
    }
    if (old != null && local.secrets().opens(old) && local.secrets().opened(old).equals(link)) {
      return old;
    }
    if (request.action() == Action.CREATE && old != null) {
      throw new DuplicateResourceException(
          "the link already exists with other settings: change it with --replace");
    }
    return local.secrets().sealed(link, image);
  }

  private Link existing(String name) {
    Link link = local.image().topics().links().byName().get(name);
    if (link == null) {
      throw new ResourceNotFoundException(
          "the link '%s' does not exist: 'bin/milena link status' lists the links".formatted(name));
    }
    return link;
  }

  private static <T> T required(@Nullable T argument) {
    if (argument == null) {
      throw new InvalidRequestException("the request lacks an argument of its action");
    }
    return argument;
  }
}
