package io.milena.tier;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.backup.BackupContext;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a node of a restored cluster the {@code grace-period} of its backup, unless that is
 * configured. The node saves it in a file, because it must start while the store is down. A node
 * that joins later takes it from the cluster's last restore point.
 */
final class InheritedSettings {

  private static final Logger LOG = LoggerFactory.getLogger(InheritedSettings.class);
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Path file;
  private final BackupContext context;
  private final Uploads uploads;
  private volatile boolean isLoaded;

  // Confined to the timer.
  private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);
  private long retryAtNanos;

  InheritedSettings(
      Path dataDirectory, TierSettings settings, BackupContext context, Uploads uploads) {
    this.file = dataDirectory.resolve("tier-inherited.conf");
    this.context = context;
    this.uploads = uploads;
    this.isLoaded = !settings.inheritsGracePeriod();
    this.retryAtNanos = context.clock().monotonicNanos();
  }

  /** Loads the settings in the background if the restore has begun after this node's start. */
  void tick() {
    long nowNanos = context.clock().monotonicNanos();
    if (!isLoaded
        && context.metadata().image().tier().state().restore() != null
        && attempt.isDone()
        && nowNanos - retryAtNanos >= 0) {
      retryAtNanos = nowNanos + RETRY_NANOS;
      attempt = CompletableFuture.runAsync(this::load, context.executor());
    }
  }

  /** Applies the settings if the cluster has been restored. Only the first time reads the store. */
  void load() {
    TierState state = context.metadata().image().tier().state();
    TierState.Restore restore = state.restore();
    if (isLoaded || restore == null) {
      return;
    }
    try {
      if (!Files.exists(file)) {
        RestorePoint point =
            new StoredPoints(context.bucket())
                .read(
                    state.points().isEmpty() ? restore.point() : state.points().getLast().object(),
                    null);
        AtomicFileWriter.write(
            file,
            "# Inherited from the backup. Any other configuration overrides this.\n%s = %d\n"
                .formatted(TierSettings.GRACE_PERIOD, point.graceMs()));
      }
      Config saved = ConfigFactory.parseString(Files.readString(file));
      uploads.inherit(saved.getDuration(TierSettings.GRACE_PERIOD, TimeUnit.MILLISECONDS));

      isLoaded = true;
    } catch (IOException | ConfigException failure) {
      LOG.error(
          "Cannot inherit the settings of the backup in {} ({}): set {}",
          file,
          StoreFailures.describe(failure),
          TierSettings.GRACE_PERIOD);
    }
  }
}
