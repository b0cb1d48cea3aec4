package io.milena.link.http;

import io.milena.broker.monitor.Finding;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.link.LinkAges;
import io.milena.link.api.LinkResponse;
import io.milena.link.api.LinkStatus;
import io.milena.link.api.LinkStatus.TopicStatus;
import io.milena.metadata.image.Mirror;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Describes each link for the console's diagnostics. This class is thread-safe. */
public final class LinkFindings {

  private static final long WAIT_MS = 500;
  private static final int ITEMS_MAX = 5;

  private final Supplier<CompletionStage<LinkResponse>> status;
  private final Clock clock;
  private CompletableFuture<Boolean> refresh = CompletableFuture.completedFuture(true);
  private volatile List<Finding> latest = List.of();

  public LinkFindings(Supplier<CompletionStage<LinkResponse>> status, Clock clock) {
    this.status = status;
    this.clock = clock;
  }

  /** Returns the current findings, or the previous ones if a node is slow to respond. */
  public synchronized List<Finding> latest() {
    if (refresh.isDone()) {
      refresh =
          status
              .get()
              .handle((response, _) -> {
                latest =
                    response == null
                        ? List.of()
                        : response.links().stream().flatMap(link -> of(link).stream()).toList();
                return true;
              })
              .toCompletableFuture();
      clock.completeOnTimeout(refresh.copy(), false, Durations.ofMillis(WAIT_MS)).join();
    }
    return latest;
  }

  /** Returns a finding for each stale age. These need no response from another node. */
  public static List<Finding> ofAges(Map<String, LinkAges> byLink) {
    List<Finding> findings = new ArrayList<>();
    byLink.forEach((link, ages) -> {
      addIfStale(findings, link, "records", Finding.Subject.TOPIC, ages.records());
      addIfStale(findings, link, "group offsets", Finding.Subject.GROUP, ages.offsets());
    });
    return findings;
  }

  private static void addIfStale(
      List<Finding> findings, String link, String copy, Finding.Subject about, LinkAges.Age age) {
    if (age.isStale()) {
      findings.add(
          new Finding(
              Finding.Severity.WARNING,
              about,
              List.of(),
              "The %s of the link %s are stale".formatted(copy, link),
              "The copied %s %s: %s.".formatted(copy, age.describe(), age.cause()),
              age.remedy(),
              null));
    }
  }

  static List<Finding> of(LinkStatus link) {
    Map<Boolean, List<TopicStatus>> byStopped =
        link.topics().stream()
            .filter(topic -> topic.lagSeconds() >= 0 || !topic.mirror().reason().isEmpty())
            .collect(Collectors.groupingBy(topic -> !topic.mirror().reason().isEmpty()));
    List<Finding> findings = new ArrayList<>();
    if (link.connectionProblem() != null) {
      findings.add(
          new Finding(
              Finding.Severity.WARNING,
              Finding.Subject.TOPIC,
              List.of(),
              "The link %s cannot open new connections".formatted(link.name()),
              "It copies nothing once its open connections end: %s."
                  .formatted(link.connectionProblem()),
              LinkStatus.SOURCE_REMEDY,
              null));
    }
    if (!link.missingUsers().isEmpty()) {
      findings.add(
          new Finding(
              Finding.Severity.WARNING,
              Finding.Subject.NODE,
              List.of(),
              "Users of the source of the link %s cannot authenticate here".formatted(link.name()),
              "Passwords are not copied, so a failover would lock out %s."
                  .formatted(firstOf(link.missingUsers(), ", ")),
              "Create each in this cluster with `bin/milena users create`.",
              null));
    }
    if (!link.warnings().isEmpty()) {
      findings.add(
          new Finding(
              Finding.Severity.NOTE,
              Finding.Subject.TOPIC,
              List.of(),
              "The link %s leaves differences between the clusters".formatted(link.name()),
              "It reports: %s.".formatted(firstOf(link.warnings(), "; ")),
              "Resolve those that matter after a failover. `bin/milena link status %s` lists them."
                  .formatted(link.name()),
              null));
    }
    byStopped.forEach((isStopped, topics) -> {
      TopicStatus worst =
          Collections.max(topics, Comparator.comparingLong(TopicStatus::lagSeconds));

      String cause =
          "The copy of %s %s"
              .formatted(
                  worst.name(), isStopped ? "has stopped" : "lags by " + worst.lagSeconds() + " s");
      findings.add(
          new Finding(
              isStopped ? Finding.Severity.WARNING : Finding.Severity.NOTE,
              Finding.Subject.TOPIC,
              topics.stream().map(TopicStatus::name).toList(),
              "The link %s %s"
                  .formatted(link.name(), isStopped ? "has stopped topics" : "is copying topics"),
              cause + (worst.problem().isEmpty() ? "." : ": " + worst.problem() + "."),
              (worst.mirror().state() == Mirror.State.STOPPED
                      ? LinkStatus.STOPPED_REMEDY + " "
                      : "")
                  + "`bin/milena link status %s` shows each topic.".formatted(link.name()),
              null));
    });
    return findings;
  }

  private static String firstOf(List<String> items, String separator) {
    return String.join(separator, items.subList(0, Math.min(items.size(), ITEMS_MAX)))
        + (items.size() > ITEMS_MAX ? " and %d more".formatted(items.size() - ITEMS_MAX) : "");
  }
}
