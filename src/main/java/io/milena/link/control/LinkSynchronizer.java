package io.milena.link.control;

import io.milena.broker.monitor.Finding;
import io.milena.link.AgeTracker;
import io.milena.link.AgeTracker.Gap;
import io.milena.link.LinkedTopic;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.copy.LinkThread;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Periodically copies the topics, settings, ACLs, quotas and group offsets of one link. It also
 * copies deletions back, and watches the source of promoted topics. On all nodes but the {@link
 * #controller}, it only follows the ages of the link.
 */
public final class LinkSynchronizer extends LinkThread {

  private static final long INTERVAL_MS = 5_000;
  private static final int WARNINGS_MAX = 100;
  private static final int NAMES_MAX = 10;

  /** Limits the fetches for a source that mirrors this cluster, because all its logs grow. */
  private static final long WATCH_MS = 200;

  private static final long CONNECTION_TEST_INTERVAL_MS = 60_000;

  final OffsetCopier offsets;
  final LinkAgeMonitor monitor;
  private final RecordGaps recordGaps;

  private final SourceTopics.CopiedSecurity copiedSecurity = new SourceTopics.CopiedSecurity();
  private volatile List<String> warnings = List.of();
  private volatile @Nullable String connectionProblem;
  private volatile List<String> sourceUsers = List.of();
  private long connectionTestedMs;

  public LinkSynchronizer(LocalBrokers local, Link link, LinkAgeMonitor monitor) {
    super(local, link);
    this.monitor = monitor;
    recordGaps = new RecordGaps(local, link);
    offsets = new OffsetCopier(local, link);
    connectionTestedMs = local.nowMs();
  }

  /** Returns the node that controls all links, which is the live one with the smallest ID. */
  public static int controller(LocalBrokers local) {
    return local.ids().stream().findFirst().orElse(local.node().nodeId());
  }

  List<String> warnings() {
    return warnings;
  }

  @Nullable String connectionProblem() {
    return connectionProblem;
  }

  /** Returns the source's SCRAM users that this cluster lacks. */
  List<String> missingUsers() {
    Set<String> own = local.image().security().scramCredentials().keySet();
    return sourceUsers.stream().filter(user -> !own.contains(user)).toList();
  }

  @Override
  protected long step() {
    // Any node may be the first to have a new key. A changed link gets new threads.
    Link sealed = local.secrets().sealed(link, local.image());
    if (!sealed.equals(link) && !local.node().lookup().lacksQuorum()) {
      local.submit(new MetadataCommand.ResealLink(link, sealed));
      return RETRY_MS;
    }
    Set<String> notes = new LinkedHashSet<>();
    int controller = controller(local);
    if (controller != local.node().nodeId()) {
      monitor.follow(controller);
    } else if (!local.node().lookup().lacksQuorum()) {
      monitor.lead();
      synchronize(notes);
    }
    List<String> shown = new ArrayList<>(notes.stream().limit(WARNINGS_MAX).toList());
    if (notes.size() > WARNINGS_MAX) {
      shown.add((notes.size() - WARNINGS_MAX) + " more warnings are not shown");
    }
    warnings = shown;
    return INTERVAL_MS;
  }

  private void synchronize(Set<String> notes) {
    List<LinkedTopic> topics = LinkedTopic.of(local.image(), link.name());
    List<LinkedTopic> returning = LinkedTopic.in(topics, State.RETURNING);
    boolean mirrors = topics.isEmpty() || !LinkedTopic.in(topics, State.MIRRORING).isEmpty();
    testNewConnection(mirrors || !returning.isEmpty());
    if (mirrors) {
      SourceTopics.noting(notes, "", () -> copyTopics(source(), notes));
    } else if (topics.stream().anyMatch(topic -> topic.state().acceptsWrites())) {
      SourceTopics.noting(notes, "", () -> noteUnmirroredTopics(notes));
    }
    // A cluster without SCRAM users does not need those of the source.
    if (mirrors && !local.image().security().scramCredentials().isEmpty()) {
      SourceTopics.noting(notes, "the users are not compared: ", this::listUsers);
    } else {
      sourceUsers = List.of();
    }
    measure(
        monitor.offsets,
        notes,
        gaps -> {
          if (mirrors) {
            gaps.addAll(offsets.copyFromSource(source(), notes));
          } else if (topics.stream().anyMatch(topic -> topic.state().followsSource())) {
            gaps.add(
                new Gap(
                    "",
                    AgeTracker.AS_BEFORE,
                    "no topic is mirroring",
                    "Run `bin/milena link resume %s`.".formatted(link.name())));
          }
        },
        gaps ->
            gaps.addAll(returning.isEmpty() ? List.of() : offsets.copyToSource(source(), notes)));
    measure(
        monitor.records,
        notes,
        gaps -> gaps.addAll(recordGaps.ofCopies()),
        gaps -> gaps.addAll(mirrors ? recordGaps.ofSource(source(), notes) : List.of()));
    if (!returning.isEmpty()) {
      SourceTopics.noting(
          notes,
          "",
          () ->
              ReturnToSource.copyDeletions(
                      local, source(), returning, new ReplicaReports(local, returning, false))
                  .forEach(failure -> notes.add(failure.problem())));
    }
    SourceTopics.noting(notes, "", () -> SourceWatch.check(local, source(), topics, WATCH_MS));
  }

  /**
   * Open connections outlive a changed password, certificate or bootstrap address. Without this
   * test, the link would fail only at the next restart of either cluster.
   */
  private void testNewConnection(boolean needsSource) {
    if (!needsSource) {
      connectionProblem = null;
    } else if (Math.abs(local.nowMs() - connectionTestedMs) >= CONNECTION_TEST_INTERVAL_MS) {
      try (SourceClient client = connect()) {
        client.layout(List.of());
        connectionProblem = null;
      } catch (KafkaException failure) {
        connectionProblem = String.valueOf(failure.getMessage());
      }
      connectionTestedMs = local.nowMs();
    }
  }

  private void listUsers() {
    sourceUsers = new ClusterAdmin(source()).users();
  }

  /** Runs two independent parts of a check, which counts only if both succeed. */
  private void measure(
      AgeTracker age, Set<String> notes, Consumer<List<Gap>> first, Consumer<List<Gap>> second) {
    long startMs = local.nowMs();
    List<Gap> gaps = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    SourceTopics.noting(failures, "", () -> first.accept(gaps));
    SourceTopics.noting(failures, "", () -> second.accept(gaps));
    if (failures.isEmpty()) {
      age.onChecked(startMs, gaps);
    } else {
      age.onFailure(failures.getFirst(), LinkStatus.SOURCE_REMEDY);
      notes.addAll(failures);
    }
  }

  private void noteUnmirroredTopics(Set<String> notes) {
    source().layout(null).topics().stream()
        .filter(LinkedNames.selection(link))
        .filter(name -> local.image().topic(name) == null)
        .forEach(name ->
            notes.add(
                "only the source has the topic %s: 'link resume' mirrors it".formatted(name)));
  }

  /** A topic that is created later, or a narrowed pattern, would otherwise go unnoticed. */
  private void noteUnselected(SourceLayout layout, Collection<String> notes) {
    List<String> omitted =
        layout.topics().stream()
            .filter(LinkedNames.selection(link).negate())
            .filter(name -> !LinkedNames.isBrokerTopic(name) && local.image().topic(name) == null)
            .toList();
    if (!omitted.isEmpty()) {
      notes.add(
          "--topics omits %s that only the source has: %s%s"
              .formatted(
                  Finding.count(omitted.size(), "topic"),
                  String.join(", ", omitted.subList(0, Math.min(omitted.size(), NAMES_MAX))),
                  omitted.size() > NAMES_MAX ? " and others" : ""));
    }
  }

  /** Creates and updates the mirrors. ACLs come first, so that no mirror is ever unprotected. */
  synchronized void copyTopics(SourceClient source, Collection<String> notes) {
    SourceLayout layout = source.layout(null);
    Predicate<String> selection = LinkedNames.selection(link);
    List<String> names =
        layout.topics().stream()
            .filter(name -> {
              Mirror mirror = local.image().topics().mirror(name);
              return (mirror != null && mirror.link().equals(link.name()))
                  ? mirror.state().fetches()
                  : selection.test(name) && !SourceTopics.areCopiedSchemas(local, layout, name);
            })
            .toList();
    SourceTopics topics = new SourceTopics(local, link, source, layout, names, notes);
    topics.copySecurity(copiedSecurity);
    names.forEach(name -> SourceTopics.noting(notes, name + ": ", () -> topics.copyTopic(name)));
    noteUnselected(layout, notes);
  }

  @Override
  protected void onProblem(String problem) {
    warnings = List.of(problem);
    monitor.onFailure(problem, LinkStatus.SOURCE_REMEDY);
  }
}
