package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.FindingsReport;
import io.milena.broker.monitor.report.FindingsApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.DurationConverter;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.perf.LoadResult;
import io.milena.cli.perf.VerifiedLoad;
import io.milena.common.ClockAgreement;
import io.milena.network.rpc.Empty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the findings of Diagnostics, and optionally tests the cluster with a verified load. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "List what is broken or what the next failure would break, with remedies.",
      "With --load, it also writes records of 1 KiB through every node to two temporary topics, and"
          + " verifies every acknowledged record. You can restart or unplug nodes meanwhile. The"
          + " first third, up to 20 s, runs at full speed and slows other clients down. LONGEST GAP"
          + " is the longest time without an acknowledgement for a node's partitions."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena check",
      "  bin/milena check --load --duration 5m --report report.json",
      "",
      "Exit codes: 0 success, 1 there is a finding other than a note, or a record was lost",
      "or could not be written or read, 5 another load test is running."
    })
public final class CheckCommand implements Callable<Integer> {

  private static final Duration DURATION = Duration.ofMinutes(1);
  private static final Duration DURATION_MAX = Duration.ofHours(6);
  private static final Pattern NODE = Pattern.compile("[Nn]ode \\d+");

  @Option(
      names = "--load",
      description = "Also run a load test, which uses at most 5%% of the free disk space.")
  private boolean isLoaded;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long the load test writes, up to 6h. Default: 1m.")
  private @Nullable Duration duration;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description =
          "Write the result as JSON that is safe to share: it has no names, addresses or paths.")
  private @Nullable Path reportFile;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    checkOptions();
    FindingsReport report = request();
    List<FindingsReport.Entry> findings = new ArrayList<>(report.findings());
    clockFinding(report.timeMs() - System.currentTimeMillis()).ifPresent(findings::add);
    if (!output.isJson()) {
      print(report, findings);
    }
    List<String> failures = new ArrayList<>();
    long serious =
        findings.stream().filter(each -> each.severity() != Finding.Severity.NOTE).count();
    if (serious > 0) {
      failures.add(Finding.count(serious, "problem") + " found");
    }
    LoadResult load = null;
    if (isLoaded) {
      load =
          new VerifiedLoad(connection, output, duration == null ? DURATION : duration)
              .run(report.nodes());
      failures.addAll(load.failures());
    }
    if (output.isJson()) {
      output.json(json(report, findings, load, failures, false));
    } else {
      if (load != null) {
        load.lines().forEach(output::line);
        if (load.failures().isEmpty()) {
          output.line("The load test has passed: every acknowledged record was verified.");
        }
      }
      output.line(failures.isEmpty() ? "passed" : "FAILED: " + String.join("; ", failures));
    }
    if (reportFile != null) {
      try {
        Files.writeString(
            reportFile, json(report, findings, load, failures, true).toPrettyString() + "\n");
      } catch (IOException failure) {
        throw Failures.failed("write " + reportFile, failure);
      }
    }
    return failures.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
  }

  private void checkOptions() {
    if (duration != null && !isLoaded) {
      throw CliException.usage("--duration requires --load");
    }
    if (duration != null && (duration.toSeconds() < 1 || duration.compareTo(DURATION_MAX) > 0)) {
      throw CliException.usage("--duration must be from 1s to 6h");
    }
    // A mistake should not be noticed only after a long test.
    if (reportFile != null
        && (Files.isDirectory(reportFile)
            || !Files.isWritable(
                Files.exists(reportFile)
                    ? reportFile
                    : reportFile.toAbsolutePath().resolveSibling("")))) {
      throw CliException.usage("--report: cannot write to " + reportFile);
    }
  }

  private FindingsReport request() {
    List<Node> nodes;
    try (Admin admin = connection.admin()) {
      nodes = List.copyOf(Failures.await(admin.describeCluster().nodes(), "list the nodes"));
    }
    try {
      return AnyNode.call(connection, nodes, FindingsApi.RPC, Empty.BODY, "get the findings");
    } catch (CliException failure) {
      throw new CliException(
          failure.exitCode(),
          failure.getMessage()
              + ". This requires the Describe permission on the cluster. See also 'bin/milena"
              + " cluster'",
          failure);
    }
  }

  /** The nodes cannot notice that all of their clocks are wrong, but a client can. */
  private static Optional<FindingsReport.Entry> clockFinding(long aheadMs) {
    if (Math.abs(aheadMs) <= ClockAgreement.TOLERANCE_MS) {
      return Optional.empty();
    }
    String title = "The clocks of the cluster and of this machine differ";
    return Optional.of(
        new FindingsReport.Entry(
            Finding.Severity.WARNING,
            "node",
            List.of(),
            0,
            title,
            title,
            "The cluster is %d seconds %s, so records may expire too early or be rejected."
                .formatted(Math.abs(aheadMs) / 1000, aheadMs > 0 ? "ahead" : "behind"),
            "Synchronize the clocks of the nodes and the clients with NTP."));
  }

  /** Groups the findings whose titles differ only in a node's ID, and keeps their order. */
  private static Collection<List<FindingsReport.Entry>> problems(
      List<FindingsReport.Entry> findings) {
    return findings.stream()
        .collect(
            Collectors.groupingBy(
                each -> each.severity() + NODE.matcher(each.title()).replaceAll(""),
                LinkedHashMap::new,
                Collectors.toList()))
        .values();
  }

  private void print(FindingsReport.Entry finding) {
    output.line(severity(finding) + ": " + finding.title());
    if (finding.about().equals("topic") && !finding.names().isEmpty()) {
      int more = finding.namesCount() - finding.names().size();
      output.line(
          "  Topics: "
              + String.join(", ", finding.names())
              + (more > 0 ? " and " + more + " more" : ""));
    }
    output.line("  " + finding.cause());
  }

  private void print(FindingsReport report, List<FindingsReport.Entry> findings) {
    for (List<FindingsReport.Entry> problem : problems(findings)) {
      problem.forEach(this::print);
      problem.stream()
          .map(FindingsReport.Entry::remedy)
          .filter(remedy -> !remedy.isEmpty())
          .distinct()
          .forEach(remedy -> output.line("  Remedy: " + remedy));
    }
    if (report.omitted() > 0) {
      output.line(report.omitted() + " more findings are in the console's Diagnostics");
    }
    if (report.isDevelopment()) {
      output.line(
          "This is a single node on a loopback address, so its readiness for production was not"
              + " checked.");
    }
  }

  private static String severity(FindingsReport.Entry finding) {
    return finding.severity().name().toLowerCase(Locale.ROOT);
  }

  /**
   * @param isShared whether to omit all text that can contain a name, an address or a path
   */
  private static ObjectNode json(
      FindingsReport report,
      List<FindingsReport.Entry> findings,
      @Nullable LoadResult load,
      List<String> failures,
      boolean isShared) {
    ObjectNode json =
        Output.object()
            .put("passed", failures.isEmpty())
            .put("time", Instant.ofEpochMilli(report.timeMs()).toString())
            .put("development", report.isDevelopment());
    failures.forEach(json.putArray("failures")::add);
    ArrayNode nodes = json.putArray("nodes");
    for (FindingsReport.Node node : report.nodes()) {
      nodes
          .addObject()
          .put("id", node.id())
          .put("version", node.version())
          .put("cores", node.cores())
          .put("heapBytes", node.heapBytes())
          .put("freeDiskBytes", node.usableBytes());
    }
    ArrayNode listed = json.putArray("findings");
    for (FindingsReport.Entry finding : findings) {
      ObjectNode entry =
          listed
              .addObject()
              .put("severity", severity(finding))
              .put("about", finding.about())
              .put("title", isShared ? finding.anonymousTitle() : finding.title())
              .put("namesCount", finding.namesCount());
      if (!isShared) {
        finding.names().forEach(entry.putArray("names")::add);
        entry.put("cause", finding.cause()).put("remedy", finding.remedy());
      }
    }
    json.put("findingsOmitted", report.omitted());
    return load == null ? json : json.set("load", load.json());
  }
}
