package io.milena.apply;

import static java.util.Objects.requireNonNull;

import io.milena.apply.plan.Change;
import io.milena.apply.plan.Plan;
import io.milena.cli.CliException;
import io.milena.cli.Confirmation;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.connect.cli.local.GroupOption;
import io.milena.sql.cli.ClientOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Makes a cluster match the files of a directory. */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Make the cluster match the files in a directory.",
      "They declare topics, schemas, users, ACLs, quotas, the settings of groups and queues,"
          + " pipelines and SQL. A change that can lose data or access needs a confirmation."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena apply cluster --dry-run",
      "  bin/milena apply cluster",
      "  bin/milena apply cluster --prune --yes --plan 5d41402abc4b2a76",
      "",
      "Exit code 6: the dry run has found differences."
    })
public final class ApplyCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "DIR",
      description = "A directory with *.yaml files, and optionally pipelines/ and sql/.")
  private Path path = Path.of("");

  @Mixin private Confirmation confirmation = new Confirmation();

  @Option(
      names = "--prune",
      description =
          "Also delete what is not declared, of each kind that has a section in the files.")
  private boolean prunes;

  @Option(
      names = "--plan",
      paramLabel = "ID",
      description = "Change nothing unless the changes are those of the dry run with this ID.")
  private @Nullable String expectedId;

  @Option(
      names = "--set-passwords",
      description = "Also give existing users their declared passwords, which cannot be compared.")
  private boolean setsPasswords;

  @Mixin private GroupOption group = new GroupOption();
  @Mixin private ClientOptions sql = new ClientOptions();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Directory directory = Directory.read(path);
    Connection connection = sql.connection();
    try (Admin admin = connection.admin()) {
      Comparison comparison =
          new Comparison(
              directory,
              connection,
              admin,
              group,
              directory.sql().text().isEmpty()
                  ? null
                  : new Queries(directory.sql(), sql.connect(output), connection.timeout()));
      ClusterWriter writer = new ClusterWriter(connection, admin, output, directory.passwords());
      Plan plan = comparison.plan(prunes, setsPasswords);
      writer.validate(plan, !confirmation.isDryRun());
      Report.requireNone(plan.errors());
      String cluster = Failures.await(admin.describeCluster().clusterId(), "describe the cluster");
      Report report = new Report(output, plan, plan.id(cluster));
      report.preview();
      try {
        if (plan.changes().isEmpty()) {
          return ExitCode.OK;
        }
        requireId(Objects.requireNonNullElse(expectedId, plan.id(cluster)), plan.id(cluster));
        if (confirmation.isDryRun()) {
          return ExitCode.DIFFERENT;
        }
        long losses = plan.changes().stream().filter(Change::isDestructive).count();
        if (losses > 0) {
          confirmation.require(
              "%d change(s) can lose data or access at %s. Apply the plan?"
                  .formatted(losses, connection.bootstrap()));
          // A prompt can wait for hours, during which a topic may have found a use.
          requireId(plan.id(cluster), comparison.plan(prunes, setsPasswords).id(cluster));
        }
        apply(plan, comparison, writer, report);
        return ExitCode.OK;
      } finally {
        report.finish();
      }
    }
  }

  private static void requireId(String previewed, String current) {
    if (!previewed.equals(current)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "nothing was changed, because the plan is no longer %s: the files, the options or the cluster differ from the preview. Review the changes again"
              .formatted(previewed));
    }
  }

  /** Stops after a stage with a failure, because later stages may depend on it. */
  private static void apply(Plan plan, Comparison comparison, ClusterWriter writer, Report report)
      throws InterruptedException {
    for (List<Change> stage : ClusterWriter.stages(plan.changes())) {
      switch (stage.getFirst().kind()) {
        case PIPELINE -> comparison.pipelines().send(stage, report::failed);
        case SQL -> requireNonNull(comparison.queries()).send(stage, report::failed);
        case TOPIC, SCHEMA, USER, ACL, QUOTA, GROUP -> writer.send(stage, false, report::failed);
      }
      report.sent(stage);
      report.requireSuccess();
    }
  }
}
