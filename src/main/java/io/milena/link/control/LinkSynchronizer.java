package io.milena.link.control;

import io.milena.link.LinkSettings;
import io.milena.link.LinkedTopic;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.copy.LinkThread;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Periodically copies the topics, settings, ACLs, quotas and group offsets of one link. It also
 * copies deletions back, and watches the source of promoted topics. It is idle on all nodes but the
 * {@link #controller}.
 */
public final class LinkSynchronizer extends LinkThread {

  private static final long INTERVAL_MS = 5_000;
  private static final int WARNINGS_MAX = 100;

  /** Limits the fetches for a source that mirrors this cluster, because all its logs grow. */
  private static final long WATCH_MS = 200;

  final OffsetCopier offsets;

  private final SourceTopics.CopiedSecurity copiedSecurity = new SourceTopics.CopiedSecurity();
  private volatile List<String> warnings = List.of();

  public LinkSynchronizer(LocalBrokers local, Link link) {
    super(local, link);
    offsets = new OffsetCopier(local, link);
  }

  /** Returns the node that controls all links, which is the live one with the smallest ID. */
  public static int controller(LocalBrokers local) {
    return local.ids().stream().findFirst().orElse(local.node().nodeId());
  }

  List<String> warnings() {
    return warnings;
  }

  @Override
  protected long step() {
    List<LinkedTopic> topics = LinkedTopic.of(local.image(), link.name());
    List<LinkedTopic> mirroring = LinkedTopic.in(topics, State.MIRRORING);
    List<LinkedTopic> returning = LinkedTopic.in(topics, State.RETURNING);
    Set<String> notes = new LinkedHashSet<>();
    if (controller(local) == local.node().nodeId() && !local.node().lookup().lacksQuorum()) {
      if (topics.isEmpty() || !mirroring.isEmpty()) {
        SourceTopics.noting(notes, "", () -> copyTopics(source(), notes));
        SourceTopics.noting(notes, "", () -> offsets.copyFromSource(source(), notes));
      } else if (topics.stream().anyMatch(topic -> topic.state().acceptsWrites())) {
        SourceTopics.noting(notes, "", () -> noteUnmirroredTopics(notes));
      }
      if (!returning.isEmpty()) {
        SourceTopics.noting(notes, "", () -> offsets.copyToSource(source(), notes));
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
    List<String> shown = new ArrayList<>(notes.stream().limit(WARNINGS_MAX).toList());
    if (notes.size() > WARNINGS_MAX) {
      shown.add((notes.size() - WARNINGS_MAX) + " more warnings are not shown");
    }
    warnings = shown;
    return INTERVAL_MS;
  }

  private void noteUnmirroredTopics(Set<String> notes) {
    source().layout(null).topics().stream()
        .filter(LinkSettings.selection(link))
        .filter(name -> local.image().topic(name) == null)
        .forEach(name ->
            notes.add(
                "only the source has the topic %s: 'link resume' mirrors it".formatted(name)));
  }

  /** Creates and updates the mirrors. ACLs come first, so that no mirror is ever unprotected. */
  synchronized void copyTopics(SourceClient source, Collection<String> notes) {
    SourceLayout layout = source.layout(null);
    Predicate<String> selection = LinkSettings.selection(link);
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
  }

  @Override
  protected void onProblem(String problem) {
    warnings = List.of(problem);
  }
}
