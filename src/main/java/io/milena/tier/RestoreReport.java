package io.milena.tier;

import io.milena.common.Clock;
import io.milena.common.notation.SettingText;
import io.milena.common.threads.Threads;
import io.milena.tier.backup.Inventory;
import io.milena.tier.backup.RestoreCheck;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.store.StoreFailures;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Describes what a restore creates and what it lacks, without modifying the bucket. */
public final class RestoreReport {

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  /** How thoroughly the objects are checked. */
  public enum Check {
    /** Like SIZES, except for the topics whose loss is accepted. */
    UNACCEPTED,
    /** Reads the manifests, and compares the size of every object. */
    SIZES,
    /** Reads every record. */
    CONTENT
  }

  /** The losses of a restore, and why it must not start if some are not accepted. */
  record Result(List<RestoreCheck.Loss> losses, Optional<String> rejection, long checkedBytes) {}

  private RestoreReport() {}

  /**
   * Prints the report for the restore that the settings request.
   *
   * @param hasAuthorizer whether the new cluster enforces ACLs
   * @param offsetsRetention its {@code offsets.retention.minutes}
   * @return the losses that are not accepted, with their remedies, or empty if there are none
   * @throws ConfigException if the restore cannot start for another reason
   */
  public static Optional<String> print(
      TierSettings settings,
      boolean hasAuthorizer,
      Duration offsetsRetention,
      Check check,
      Consumer<String> out) {
    TierSettings.RestoreRequest request = Objects.requireNonNull(settings.restore());
    try (ObjectStore store = TierSettings.open(request.source())) {
      Bucket bucket = new Bucket(store, () -> 0);
      RestorePlan plan = settings.plan(bucket);
      Result result =
          check(settings, plan, bucket, check, offsetsRetention, Clock.system().wallClockMs(), out);
      print(settings, plan, check, result, out);
      plan.requireAuthorizer(hasAuthorizer);
      return result.rejection();
    }
  }

  /** Checks the restore that the settings request, and reports the progress every few seconds. */
  static Result check(
      TierSettings settings,
      RestorePlan plan,
      Bucket bucket,
      Check check,
      Duration offsetsRetention,
      long nowMs,
      Consumer<String> progress) {
    TierSettings.RestoreRequest request = Objects.requireNonNull(settings.restore());
    AtomicLong checkedBytes = new AtomicLong();
    RestoreCheck checker =
        new RestoreCheck(
            new Inventory(bucket, check == Check.CONTENT, checkedBytes::addAndGet),
            request.accepted(),
            check == Check.UNACCEPTED,
            request.isWithoutRetention(),
            nowMs);
    String total =
        SettingText.size(
            plan.point().topics().stream().mapToLong(RestorePoint.SavedTopic::sizeBytes).sum());
    List<RestoreCheck.Loss> losses =
        await(
            settings,
            () -> checker.ofCluster(plan, offsetsRetention.toMillis()),
            () ->
                progress.accept(
                    "Checked %s of %s".formatted(SettingText.size(checkedBytes.get()), total)));
    long bytes = checkedBytes.get();
    return new Result(
        losses,
        await(
            settings,
            () -> checker.rejection(losses, plan.object(), null, settings.secret()),
            () -> progress.accept("Searching for the newest complete restore point")),
        bytes);
  }

  private static <T> T await(
      TierSettings settings, StoreFailures.Blocking<T> task, Runnable onDelay) {
    CompletableFuture<T> result = StoreFailures.async(Threads.perTask("restore-check"), task);
    try {
      while (!Clock.system()
          .completeOnTimeout(result.thenApply(_ -> true), false, PROGRESS_INTERVAL)
          .join()) {
        onDelay.run();
      }
      return result.join();
    } catch (CompletionException failure) {
      throw settings.unreadable(failure);
    }
  }

  private static void print(
      TierSettings settings, RestorePlan plan, Check check, Result result, Consumer<String> out) {
    TierSettings.RestoreRequest request = Objects.requireNonNull(settings.restore());
    Set<String> incomplete =
        result.losses().stream()
            .filter(RestoreCheck.Loss::isIncomplete)
            .map(RestoreCheck.Loss::topic)
            .collect(Collectors.toSet());
    plan.describe(request.nodes(), incomplete).forEach(out);
    out.accept(
        switch (check) {
          case CONTENT ->
              "Read and verified %s.".formatted(SettingText.size(result.checkedBytes()));
          case SIZES, UNACCEPTED ->
              (check == Check.SIZES || request.accepted().isEmpty()
                      ? "The sizes of the objects were checked."
                      : "The sizes of the objects were checked, unless their loss is accepted.")
                  + " To read their records too, use --dry-run --verify.";
        });
    if (!result.losses().isEmpty()) {
      out.accept("The restore lacks the following:");
      result.losses().forEach(loss -> out.accept("  " + loss.item() + "  " + loss.problem()));
    }
    if (result.losses().stream().anyMatch(RestoreCheck.Loss::isFault)) {
      out.accept(
          "A transaction that spans such a partition may lack its records there, and groups may be"
              + " ahead of it. See docs/operations/tiered-storage.md#missing-objects.");
    }
    if (request.atMs() == Long.MAX_VALUE && result.rejection().isEmpty()) {
      out.accept(
          "A restore takes the point that is newest when its node starts. To get exactly this one,"
              + " add --at "
              + Instant.ofEpochMilli(plan.point().timeMs()));
    }
    out.accept(dependency(settings.isDrill(), plan.keptUntilMs()));
    plan.omissions(settings.allTopics()).forEach(out);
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
