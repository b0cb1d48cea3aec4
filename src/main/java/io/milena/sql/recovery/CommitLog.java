package io.milena.sql.recovery;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.UUID;

/**
 * The transactions that the sink task of a query has committed most recently, in any run. Each task
 * writes a file of its own, so that one which is fenced cannot overwrite those of its successor.
 */
public final class CommitLog {

  /** The retained checkpoints refer to far fewer transactions than this. */
  private static final int ENTRIES_MAX = 64;

  private static final String PREFIX = "commits-";

  private final Location file;
  private final List<Location> inherited = new ArrayList<>();
  private final SequencedSet<String> entries = new LinkedHashSet<>();

  /** Reads the logs of the earlier tasks. */
  public CommitLog(RunDirectory run) throws IOException {
    file = run.query().resolve(PREFIX + UUID.randomUUID());
    Map<Location, Long> times = new HashMap<>();
    for (Location each : run.query().children()) {
      if (each.name().startsWith(PREFIX)) {
        inherited.add(each);
        times.put(each, each.modifiedMs().orElse(0L));
      }
    }
    inherited.sort(Comparator.comparingLong(each -> times.getOrDefault(each, 0L)));
    for (Location each : inherited) {
      each.read().orElse("").lines().forEach(entries::add);
    }
  }

  public boolean contains(long producerId, short epoch) {
    return entries.contains(producerId + " " + epoch);
  }

  /** Durably records a commit. */
  public void add(long producerId, short epoch) throws IOException {
    entries.add(producerId + " " + epoch);
    while (inherited.isEmpty() && entries.size() > ENTRIES_MAX) {
      entries.removeFirst();
    }
    file.write(String.join("\n", entries));
    while (!inherited.isEmpty()) {
      inherited.removeLast().delete();
    }
  }
}
