package io.milena.faults;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/**
 * Derives the cases of {@link DamageMatrixIT} from a listing of a data directory, so that a new
 * kind of file is covered without a change to the test.
 */
final class DamagePlan {

  private static final Pattern LOG = Pattern.compile("partitions/(([^/]+)-(\\d+))(?:/(.*))?");
  private static final Pattern OFFSET = Pattern.compile("\\d{20}");

  /**
   * One damaged file or directory.
   *
   * @param name SITUATION/TOPIC/FILE/DAMAGE, with "node" as the topic of everything outside the
   *     logs
   * @param path the target, relative to the data directory
   * @param partition the name of the log that contains the target, or empty
   */
  record Case(String name, Path path, Damage damage, Optional<String> partition) {}

  private DamagePlan() {}

  /**
   * Returns the selected cases, grouped into rounds. A round has either one case outside the logs,
   * or at most one case per log.
   */
  static List<List<Case>> rounds(
      DamageFixture fixture, DamageFixture.Situation situation, Predicate<String> isSelected)
      throws IOException {
    List<List<Case>> ofLogs = new ArrayList<>();
    List<List<Case>> ofNode = new ArrayList<>();
    for (List<Case> candidates : candidates(fixture, situation).values()) {
      Case first = candidates.getFirst();
      if (!isSelected.test(first.name())) {
        continue;
      }
      if (first.partition().isEmpty()) {
        ofNode.add(List.of(first));
      } else if (!addToARound(ofLogs, candidates)) {
        ofLogs.add(new ArrayList<>(List.of(first)));
      }
    }
    ofLogs.addAll(ofNode);
    return ofLogs;
  }

  private static boolean addToARound(List<List<Case>> rounds, List<Case> candidates) {
    for (List<Case> round : rounds) {
      for (Case candidate : candidates) {
        if (round.stream().noneMatch(other -> other.partition().equals(candidate.partition()))) {
          round.add(candidate);
          return true;
        }
      }
    }
    return false;
  }

  /** Returns the possible targets of each case by its name, with the newest files first. */
  private static Map<String, List<Case>> candidates(
      DamageFixture fixture, DamageFixture.Situation situation) throws IOException {
    Path data = fixture.stopped(situation);
    Map<String, List<Case>> candidates = new TreeMap<>();
    for (Path target : Damage.listing(data).reversed()) {
      Path path = data.relativize(target);
      Matcher log = LOG.matcher(path.toString());
      Optional<String> partition = log.matches() ? Optional.of(log.group(1)) : Optional.empty();
      String kind = log.matches() ? kindInLog(data, log) : kindOfNode(target, path);
      for (Damage damage : Damage.values()) {
        // A node without a data directory is a new node, which has to replace the old one.
        boolean isNewNode = damage == Damage.DELETE && target.equals(data);
        if (!isNewNode && damage.appliesTo(target, fixture.olderCopies(path))) {
          String name = situation + "/" + kind + "/" + damage;
          candidates
              .computeIfAbsent(name, _ -> new ArrayList<>())
              .add(new Case(name, path, damage, partition));
        }
      }
    }
    return candidates;
  }

  private static String kindOfNode(Path target, Path path) {
    String name = path.toString().isEmpty() ? "data" : path.toString().replaceAll("\\d+", "N");
    return "node/" + name + (Files.isDirectory(target) ? "-directory" : "");
  }

  private static String kindInLog(Path data, Matcher log) throws IOException {
    String topic = log.group(2);
    if (log.group(4) == null) {
      return topic + "/log-directory";
    }
    var partition = new TopicPartition(topic, Integer.parseInt(log.group(3)));
    List<Path> segments = new ReplicaFiles(data, partition).segments();
    return topic + "/" + OFFSET.matcher(log.group(4)).replaceAll(at -> role(at.group(), segments));
  }

  private static String role(String offset, List<Path> segments) {
    String name = offset + ".log";
    if (name.compareTo(segments.getLast().getFileName().toString()) >= 0) {
      return "active";
    }
    return segments.getFirst().endsWith(name) ? "first" : "middle";
  }
}
