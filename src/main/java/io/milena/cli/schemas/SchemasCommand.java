package io.milena.cli.schemas;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.TerminalPrompt;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.store.SchemaApi.SchemaResponse;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.store.SubjectsApi;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages the schema registry through a Kafka listener. */
@Command(
    name = "schemas",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      SchemasCommand.ListAll.class,
      SchemasCommand.Get.class,
      SchemasCommand.Register.class,
      SchemasCommand.Compatibility.class,
      SchemasCommand.Delete.class
    },
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List, show, register and delete schemas.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena schemas register orders-value order.avsc",
      "  bin/milena schemas list",
      "  bin/milena schemas get orders-value"
    })
public final class SchemasCommand {
  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "List the subjects with their latest versions.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena schemas list"})
  static final class ListAll implements Callable<Integer> {

    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() {

      Table table = new Table("SUBJECT", "TYPE", "VERSIONS", "LATEST", "ID", "COMPATIBILITY");
      ArrayNode report = Output.array();
      for (SubjectsApi.Summary each : connection.registry().subjects()) {
        table.row(
            each.subject(),
            each.type(),
            each.versions().size(),
            each.versions().getLast(),
            each.id(),
            each.compatibility());
        report.addPOJO(each);
      }
      output.either(table, report);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "get",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Print a schema.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena schemas get orders-value", "  bin/milena schemas get orders-value 2"})
  static final class Get implements Callable<Integer> {
    @Parameters(
        index = "0",
        paramLabel = "SUBJECT",
        description = "The subject, such as orders-value.")
    private String subject = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VERSION",
        description = "Default: the latest.")
    private int version = -1;

    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() {

      SchemaResponse found =
          connection.registry().locate("", SchemaChoice.ofSubject(subject, null, version));
      output.either(found.text(), report(subject, found).put("schema", found.text()));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "register",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Register a schema as the next version of a subject.",
      footerHeading = "%nExamples:%n",
      footer = {
        "  bin/milena schemas register orders-value order.avsc --dry-run",
        "  bin/milena schemas register orders-value order.proto --reference money.proto=money"
      })
  static final class Register implements Callable<Integer> {
    @Parameters(
        index = "0",
        paramLabel = "SUBJECT",
        description = "The subject, such as orders-value.")
    private String subject = "";

    @Parameters(index = "1", paramLabel = "FILE", description = "A .avsc, .proto or .json file.")
    private Path file = Path.of("");

    @Option(
        names = "--reference",
        paramLabel = "NAME=SUBJECT",
        description = "Resolve an imported name with the latest version of a subject. Repeatable.")
    private Map<String, String> references = new LinkedHashMap<>();

    @Option(
        names = "--dry-run",
        description = "Only check that the schema is valid and compatible.")
    private boolean isDryRun;

    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() {
      SchemaContent content =
          SchemaFile.read(
              file,
              references.entrySet().stream()
                  .map(each -> new SchemaReference(each.getKey(), each.getValue(), -1))
                  .toList());
      if (isDryRun) {
        connection.registry().checkUnder(subject, content);
        output.either(
            "could be registered: " + subject,
            Output.object().put("subject", subject).put("compatible", true));
      } else {
        SchemaResponse added =
            connection.registry().locate("", SchemaChoice.ofSubject(subject, content, -1));
        output.either(
            "registered: %s, version %d, ID %d".formatted(subject, added.version(), added.id()),
            report(subject, added));
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "compatibility",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Show or change the compatibility that new versions must have.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena schemas compatibility orders-value --set FULL"})
  static final class Compatibility implements Callable<Integer> {
    @Parameters(
        arity = "0..1",
        paramLabel = "SUBJECT",
        description = "Default: all subjects that have no level of their own.")
    private String subject = "";

    @Option(
        names = "--set",
        paramLabel = "LEVEL",
        description = "NONE, BACKWARD, FORWARD or FULL. The last three may end in _TRANSITIVE.")
    private @Nullable String level;

    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() {
      String current = connection.registry().compatibility(subject, level);
      output.either(current, Output.object().put("subject", subject).put("compatibility", current));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Soft-delete a subject or one version. Its records remain readable.",
      footerHeading = "%nExamples:%n",
      footer = {
        "  bin/milena schemas delete orders-value 2",
        "  bin/milena schemas delete orders-value"
      })
  static final class Delete implements Callable<Integer> {
    @Parameters(
        index = "0",
        paramLabel = "SUBJECT",
        description = "The subject, such as orders-value.")
    private String subject = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VERSION",
        description = "Default: all versions.")
    private @Nullable Integer version;

    @Option(
        names = "--permanent",
        description =
            "Remove what was soft-deleted before. Its records can then no longer be decoded.")
    private boolean isPermanent;

    @Mixin private TerminalPrompt prompt = new TerminalPrompt();
    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() {
      prompt.confirm(
          "Delete %s of %s?"
              .formatted(version == null ? "all versions" : "version " + version, subject));
      List<Integer> deleted = connection.registry().delete(subject, version, isPermanent);
      output.either(
          "deleted: %s, versions %s".formatted(subject, deleted),
          Output.object().put("subject", subject).putPOJO("versions", deleted));
      return ExitCode.OK;
    }
  }

  private static ObjectNode report(String subject, SchemaResponse schema) {
    return Output.object()
        .put("subject", subject)
        .put("version", schema.version())
        .put("id", schema.id())
        .put("type", schema.type());
  }
}
