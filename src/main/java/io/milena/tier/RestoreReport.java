package io.milena.tier;

import io.milena.common.notation.SettingText;
import io.milena.tier.backup.Inventory;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Describes what a restore creates and what it lacks, without modifying the bucket. */
public final class RestoreReport {
  private static final Duration BRIEF_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  /** How thoroughly the objects are checked. */
  public enum Check {
    /** Like SIZES, for a limited time, so that the number of objects does not delay a restore. */
    BRIEF,
    /** Reads the manifests, and compares the size of every object. */
    SIZES,
    /** Reads every record. */
    CONTENT
  }

  private final TierSettings settings;
  private final RestorePlan plan;
  private final Consumer<String> out;
  private final Map<String, List<String>> problemsByTopic = new ConcurrentSkipListMap<>();
  private final AtomicLong checkedBytes = new AtomicLong();
  private volatile boolean isCancelled;

  private RestoreReport(TierSettings settings, RestorePlan plan, Consumer<String> out) {
    this.settings = settings;
    this.plan = plan;
    this.out = out;
  }

  /**
   * Prints the report for the restore that the settings request.
   *
   * @param hasAuthorizer whether the new cluster enforces ACLs
   * @return false if a fault is known to cost records
   * @throws ConfigException if the restore cannot start
   */
  public static boolean print(
      TierSettings settings, boolean hasAuthorizer, Check check, Consumer<String> out) {
    try (ObjectStore store =
        TierSettings.open(Objects.requireNonNull(settings.restore()).source())) {
      Bucket bucket = new Bucket(store, () -> 0);
      RestoreReport report = new RestoreReport(settings, settings.plan(bucket), out);
      boolean isComplete = report.print(report.check(bucket, check));
      report.plan.requireAuthorizer(hasAuthorizer);
      return isComplete;
    }
  }

  /** Returns a sentence on how far the objects were checked. */
  private String check(Bucket bucket, Check check) {
    List<RestorePoint.SavedTopic> topics = plan.point().topics();
    topics.forEach(topic ->
        Restores.rejectionOf(topic)
            .ifPresent(reason -> problemsByTopic.put(topic.name(), List.of(reason))));
    Inventory inventory = new Inventory(bucket, check == Check.CONTENT, this::onChecked);
    CompletableFuture<Boolean> done =
        StoreFailures.async(
            Thread::startVirtualThread,
            () -> {
              for (RestorePoint.SavedTopic topic : topics) {
                List<String> losses = lossesOf(topic, inventory);
                if (!losses.isEmpty()) {
                  problemsByTopic.putIfAbsent(topic.name(), losses);
                }
              }
              return true;
            });
    String total =
        SettingText.size(topics.stream().mapToLong(RestorePoint.SavedTopic::sizeBytes).sum());
    while (!await(done, check == Check.BRIEF ? BRIEF_TIMEOUT : PROGRESS_INTERVAL)) {
      if (check == Check.BRIEF) {
        isCancelled = true;
        return "Not all objects have been checked yet. The cluster continues that, and 'bin/milena"
            + " tier' lists any missing records.";
      }
      out.accept("Checked %s of %s".formatted(SettingText.size(checkedBytes.get()), total));
    }
    return check == Check.CONTENT
        ? "Read and verified %s.".formatted(SettingText.size(checkedBytes.get()))
        : "The sizes of the objects were checked. To read their records too, use --dry-run"
            + " --verify.";
  }

  private List<String> lossesOf(RestorePoint.SavedTopic topic, Inventory inventory) {
    onChecked(0);
    try {
      return inventory.lossesOf(topic).stream().map(Object::toString).toList();
    } catch (IOException failure) {
      return List.of(
          "topic %s cannot be read: %s".formatted(topic.name(), StoreFailures.describe(failure)));
    }
  }

  private void onChecked(long bytes) {
    if (isCancelled) {
      throw new CancellationException();
    }
    checkedBytes.addAndGet(bytes);
  }

  private boolean await(CompletableFuture<Boolean> done, Duration timeout) {
    try {
      return done.copy().completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS).join();
    } catch (CompletionException failure) {
      throw settings.unreadable(failure);
    }
  }

  private boolean print(String checked) {
    Set<String> incomplete = new HashSet<>(problemsByTopic.keySet());
    plan.point().lagging().forEach(each -> incomplete.add(each.partition().topic()));
    plan.describe(Objects.requireNonNull(settings.restore()).nodes(), incomplete).forEach(out);
    out.accept(checked);
    List<String> problems =
        Stream.concat(
                plan.point().gaps().stream(),
                problemsByTopic.values().stream().flatMap(List::stream))
            .toList();
    if (!problems.isEmpty()) {
      out.accept("Everything is restored, except that:");
      problems.forEach(problem -> out.accept("  " + problem));
      out.accept(
          "A transaction that spans such a partition may lack its records there, and groups may be"
              + " ahead of it. See docs/operations/tiered-storage.md#missing-objects.");
    }
    if (Objects.requireNonNull(settings.restore()).atMs() == Long.MAX_VALUE) {
      out.accept(
          "A restore takes the point that is newest when its node starts. To get exactly this one,"
              + " add --at "
              + Instant.ofEpochMilli(plan.point().timeMs()));
    }
    out.accept(dependency(settings.isDrill(), plan.keptUntilMs()));
    plan.omissions(settings.allTopics()).forEach(out);
    return problems.isEmpty();
  }

  /** Explains for how long a restored cluster depends on the original's objects. */
  static String dependency(boolean isDrill, long keptUntilMs) {
    return (isDrill
            ? "This drill reads the original's objects without copying them."
            : "The restored cluster copies the original's objects in the background.")
        + " If the original still runs, it may delete them from %s on."
            .formatted(Instant.ofEpochMilli(keptUntilMs));
  }
}
