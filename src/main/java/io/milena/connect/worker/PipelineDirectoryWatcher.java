package io.milena.connect.worker;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.RestartBackoff;
import io.milena.connect.pipeline.message.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.connect.util.LoggingContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps connectors in sync with the files in a directory. A file is applied when it changes. A
 * rejected file is retried with backoff, because its database may not be up yet. A change made
 * through REST is shown in the status and remains until the file is applied again.
 */
final class PipelineDirectoryWatcher {

  private static final Logger LOG = LoggerFactory.getLogger(PipelineDirectoryWatcher.class);

  /**
   * The pseudo-pipeline that is reported while the directory is unreadable. No pipeline can have
   * this name.
   */
  private static final String DIRECTORY_KEY = "_directory";

  private record Rejection(String errors, RestartBackoff tries) {}

  private final Path directory;
  private final Operations operations;
  private final Map<String, Rejection> rejections = new ConcurrentHashMap<>();
  private List<PipelineFile> seen;
  private @Nullable List<PipelineFile> applied;

  PipelineDirectoryWatcher(Path directory, Operations operations) {
    this.directory = directory;
    this.operations = operations;
    try {
      seen = PipelineFile.read(directory);
    } catch (IOException _) {
      seen = List.of(); // The first poll reports the error.
    }
  }

  /**
   * Polls the directory and applies the files that are due. A change takes effect only after two
   * polls have seen the same contents, because editors write files in several steps.
   */
  void poll() throws InterruptedException {
    List<PipelineFile> files;
    try {
      files = PipelineFile.read(directory);
    } catch (IOException failure) {
      noteUnreadable(failure);
      return;
    }
    rejections.remove(DIRECTORY_KEY);
    if (!files.equals(seen)) {
      seen = files;
      return;
    }
    operations.apply(files.stream().filter(this::isDue).toList(), false).forEach(this::note);
    if (!files.equals(applied)) {
      rejections.keySet().retainAll(files.stream().map(PipelineFile::name).toList());
      operations.removeOthers(PipelineFile.nameOf(directory), files, false);
      applied = files;
    }
  }

  private void noteUnreadable(IOException failure) {
    String fault =
        "no change is applied until all of %s can be read: %s"
            .formatted(directory, Causes.summary(failure));
    if (rejections.put(DIRECTORY_KEY, new Rejection(fault, RestartBackoff.NONE)) == null) {
      LOG.warn("{}", fault);
    }
  }

  private boolean isDue(PipelineFile file) {
    Rejection rejection = rejections.get(file.name());
    return applied == null
        || !applied.contains(file)
        || (rejection == null
            ? operations.running(file.name()).isEmpty()
            : nowMs() >= rejection.tries.dueMs());
  }

  private void note(Verdict verdict) {
    String errors = verdict.errorSummary();
    Rejection before =
        rejections.getOrDefault(verdict.name(), new Rejection("", RestartBackoff.NONE));
    if (errors.isEmpty()) {
      rejections.remove(verdict.name());
    } else {
      rejections.put(verdict.name(), new Rejection(errors, before.tries.failed("", nowMs())));
    }
    if (errors.isEmpty() || !errors.equals(before.errors)) {
      try (LoggingContext _ = WorkerLogs.of(verdict.name())) {
        verdict.findings().stream()
            .filter(Finding::isWarningOrError)
            .forEach(each -> LOG.warn("{}", each.in(verdict.fileName())));
      }
    }
  }

  /** Returns the errors of rejected files by pipeline name. This method is thread-safe. */
  Map<String, String> rejected() {
    return rejections.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().errors));
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }
}
