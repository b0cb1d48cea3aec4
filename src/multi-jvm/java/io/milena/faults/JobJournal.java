package io.milena.faults;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A file to which all workers append what they do. Each append is one system call, so the file
 * orders the events of all processes, and loses none when a process is killed.
 */
record JobJournal(Path file) {

  /** A job, which has a position among the jobs with its key. */
  record Job(int key, int position) {}

  enum Type {
    /** The worker has received the job, and is about to release it. */
    RELEASING,
    /** The worker has received the job, and is about to accept it or to commit its offset. */
    ACCEPTING,
    /** The cluster has confirmed that. */
    CONFIRMED
  }

  /**
   * A line of the file.
   *
   * @param timeMs the time of a confirmation, or the earliest time at which the cluster can have
   *     sent a job. It is 0 if that is unknown.
   */
  record Event(Type type, String worker, Job job, long timeMs) {

    String format() {
      return "%s %s %d %d %d\n".formatted(type, worker, job.key(), job.position(), timeMs);
    }

    static Event parse(String line) {
      String[] words = line.split(" ", -1);
      Job job = new Job(Integer.parseInt(words[2]), Integer.parseInt(words[3]));
      return new Event(Type.valueOf(words[0]), words[1], job, Long.parseLong(words[4]));
    }
  }

  void append(List<Event> events) throws IOException {
    try (OutputStream out = new FileOutputStream(file.toFile(), true)) {
      out.write(
          events.stream()
              .map(Event::format)
              .collect(Collectors.joining())
              .getBytes(StandardCharsets.UTF_8));
    }
  }

  List<Event> read() throws IOException {
    String text = Files.readString(file);
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().map(Event::parse).toList();
  }

  /** Returns the jobs that a worker has processed. */
  Set<Job> accepted() throws IOException {
    return read().stream()
        .filter(event -> event.type() == Type.ACCEPTING)
        .map(Event::job)
        .collect(Collectors.toSet());
  }

  /** Checks that no job runs after its confirmation, or before its predecessor was processed. */
  List<String> violations() throws IOException {
    List<String> violations = new ArrayList<>();
    Map<Job, Event> confirmations = new HashMap<>();
    Set<Job> accepted = new HashSet<>();
    for (Event event : read()) {
      Job job = event.job();
      Event confirmation = confirmations.get(job);
      if (confirmation != null
          && (event.type() == Type.CONFIRMED || event.timeMs() > confirmation.timeMs())) {
        violations.add(event + " follows " + confirmation);
      }
      if (job.position() > 0 && !accepted.contains(new Job(job.key(), job.position() - 1))) {
        violations.add(event + " overtakes the previous job of its key");
      }
      switch (event.type()) {
        case ACCEPTING -> accepted.add(job);
        case CONFIRMED -> confirmations.put(job, event);
        case RELEASING -> {}
      }
    }
    return violations;
  }
}
