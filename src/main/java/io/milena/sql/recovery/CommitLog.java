package io.milena.sql.recovery;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The transactions that the sink task of a query has committed most recently, in any run. Only that
 * task uses the file.
 */
public final class CommitLog {

  /** The retained checkpoints refer to far fewer transactions than this. */
  private static final int ENTRIES_MAX = 32;

  private final Path file;
  private final List<String> entries = new ArrayList<>();

  /** Reads the log of a sink task, which is empty before its first commit. */
  public CommitLog(RunDirectory run) throws IOException {
    file = run.query().resolve("commits-0");
    if (Files.exists(file)) {
      entries.addAll(Files.readAllLines(file));
    }
  }

  public boolean contains(long producerId, short epoch) {
    return entries.contains(producerId + " " + epoch);
  }

  /** Durably records a commit. */
  public void add(long producerId, short epoch) throws IOException {
    entries.add(producerId + " " + epoch);
    if (entries.size() > ENTRIES_MAX) {
      entries.removeFirst();
    }
    AtomicFileWriter.write(file, String.join("\n", entries));
  }
}
