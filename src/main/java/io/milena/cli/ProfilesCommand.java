package io.milena.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.CommonClientConfigs;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages the {@link Profiles}. */
@Command(
    name = "profiles",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ProfilesCommand.Create.class,
      ProfilesCommand.ListAll.class,
      ProfilesCommand.Use.class,
      ProfilesCommand.Delete.class
    },
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Save the addresses and credentials of clusters, and switch between them.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena profiles create prod --bootstrap broker:9092 --command-config prod.properties",
      "  bin/milena topics list --profile prod",
      "  bin/milena profiles use prod"
    })
public final class ProfilesCommand {
  @Command(
      name = "create",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Save an address and client properties in a file that only you can read.",
      footerHeading = "%nExamples:%n",
      footer = {
        "  bin/milena profiles create prod --bootstrap broker:9092 --command-config prod.properties"
      })
  static final class Create implements Callable<Integer> {
    @Parameters(paramLabel = "NAME", description = "The profile name.")
    private String name = "";

    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();

    @Override
    public Integer call() throws IOException {

      if (!connection.isSpecified()) {
        throw CliException.usage("specify the cluster's address with --bootstrap");
      }
      var _ = connection.addresses();
      Map<String, String> properties = new HashMap<>(connection.userProperties());
      properties.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, connection.bootstrap());
      Path file = Profiles.ofUser().create(name, properties);
      output.either(
          "created: " + file, Output.object().put("profile", name).put("file", file.toString()));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "List the profiles, without their credentials.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena profiles list"})
  static final class ListAll implements Callable<Integer> {
    @Mixin private Output output = new Output();

    @Override
    public Integer call() throws IOException {

      Profiles profiles = Profiles.ofUser();
      Table table = new Table("PROFILE", "BOOTSTRAP", "CURRENT");
      ArrayNode report = Output.array();
      for (String name : profiles.names()) {
        String address =
            profiles.read(name).getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
        boolean isCurrent = profiles.current().equals(Optional.of(name));
        table.row(name, address, isCurrent ? "yes" : "");
        report.addObject().put("profile", name).put("bootstrap", address).put("current", isCurrent);
      }
      output.either(table, report);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "use",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Choose the profile for commands that name no cluster.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena profiles use prod", "  bin/milena profiles use --none"})
  static final class Use implements Callable<Integer> {
    @Parameters(arity = "0..1", paramLabel = "NAME", description = "The profile name.")
    private @Nullable String name;

    @Option(names = "--none", description = "Use the node on this machine again.")
    private boolean isNone;

    @Mixin private Output output = new Output();

    @Override
    public Integer call() throws IOException {
      if (isNone == (name != null)) {
        throw CliException.usage("specify either a profile or --none");
      }
      Profiles.ofUser().use(name);
      output.either(
          "current profile: " + Objects.toString(name, "none"),
          Output.object().put("current", name));
      if (System.getenv("MILENA_BOOTSTRAP") != null) {
        output.warning("MILENA_BOOTSTRAP takes precedence over the current profile: unset it");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      mixinStandardHelpOptions = true,
      sortOptions = false,
      description = "Delete a profile.",
      footerHeading = "%nExamples:%n",
      footer = {"  bin/milena profiles delete prod"})
  static final class Delete implements Callable<Integer> {
    @Parameters(paramLabel = "NAME", description = "The profile name.")
    private String name = "";

    @Mixin private Output output = new Output();

    @Override
    public Integer call() throws IOException {
      Profiles.ofUser().delete(name);
      output.either(
          "deleted: " + name, Output.object().put("profile", name).put("result", "deleted"));
      return ExitCode.OK;
    }
  }
}
