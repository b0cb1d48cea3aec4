package io.milena.node.cli;

import io.milena.apply.ApplyCommand;
import io.milena.apply.ExportCommand;
import io.milena.cli.CliException;
import io.milena.cli.CompletionCommand;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.ProfilesCommand;
import io.milena.cli.RootCommand;
import io.milena.cli.StatusCommand;
import io.milena.cli.StopCommand;
import io.milena.cli.TokenCommand;
import io.milena.cli.acls.AclsCommand;
import io.milena.cli.cluster.CheckCommand;
import io.milena.cli.cluster.ClusterCommand;
import io.milena.cli.cluster.FeaturesCommand;
import io.milena.cli.cluster.ReadyCommand;
import io.milena.cli.cluster.UnregisterCommand;
import io.milena.cli.groups.GroupsCommand;
import io.milena.cli.kafka.KafkaAclsCommand;
import io.milena.cli.kafka.KafkaConfigsCommand;
import io.milena.cli.kafka.KafkaTools;
import io.milena.cli.kafka.OptionHints;
import io.milena.cli.log.LogCommand;
import io.milena.cli.perf.PerfCommand;
import io.milena.cli.quotas.QuotasCommand;
import io.milena.cli.records.ConsumeCommand;
import io.milena.cli.records.ProduceCommand;
import io.milena.cli.schemas.SchemasCommand;
import io.milena.cli.topics.TopicsCommand;
import io.milena.cli.transactions.TransactionsCommand;
import io.milena.cli.users.UsersCommand;
import io.milena.common.BuildInfo;
import io.milena.common.ProcessLocale;
import io.milena.node.Features;
import io.milena.node.certificates.cli.CertsCommand;
import io.milena.node.debug.DebugCommand;
import java.io.Console;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/**
 * The entry point of the {@code milena} command, except for {@code start}, which {@link
 * io.milena.node.launch.Launcher} implements.
 */
@Command(
    name = "milena",
    versionProvider = Main.Version.class,
    mixinStandardHelpOptions = true,
    description = "A Kafka-compatible event-streaming platform.",
    synopsisSubcommandLabel = "COMMAND",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:success",
      "1:the operation was rejected or failed",
      "2:invalid command line, configuration value or input",
      "3:the resource does not exist, or the node is not running",
      "4:the cluster is unreachable, or the request timed out",
      "5:the resource already exists or is in use",
      "6:the cluster differs from its files (apply --dry-run)",
      "69:JDK 25 was not found, or the build failed (bin/milena itself)"
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena start --daemon                    # a node on 127.0.0.1:9092",
      "  bin/milena topics create hello --partitions 3",
      "  echo 'hello, world' | bin/milena produce hello",
      "  bin/milena consume hello --follow",
      "  bin/milena stop",
      "  bin/milena start --nodes 3 --daemon          # on ports 9092 to 9094",
      "  bin/milena cluster",
      "",
      "Kafka's options work after the name of its tool: bin/milena kafka-topics --list",
      "(also kafka-console-producer, kafka-console-consumer, kafka-consumer-groups,",
      "kafka-configs and kafka-acls).",
      "",
      "Every command takes --help. Tab completion: source <(bin/milena completion)"
    })
public final class Main implements RootCommand {

  private static final List<Class<?>> CORE_COMMANDS =
      List.of(
          StartCommand.class,
          StopCommand.class,
          StatusCommand.class,
          ReadyCommand.class,
          ClusterCommand.class,
          CheckCommand.class,
          UnregisterCommand.class,
          FeaturesCommand.class,
          TopicsCommand.class,
          ProduceCommand.class,
          ConsumeCommand.class,
          GroupsCommand.class,
          SchemasCommand.class,
          TransactionsCommand.class,
          UsersCommand.class,
          AclsCommand.class,
          CertsCommand.class,
          TokenCommand.class,
          QuotasCommand.class,
          ApplyCommand.class,
          ExportCommand.class,
          ProfilesCommand.class,
          LogCommand.class,
          DebugCommand.class,
          PerfCommand.class,
          PrepareCommand.class,
          CompletionCommand.class,
          TrainCommand.class,
          KafkaAclsCommand.class,
          KafkaConfigsCommand.class,
          KafkaStorageCommand.class);

  @Option(
      names = "--debug",
      scope = ScopeType.INHERIT,
      description = "Show the clients' log and, on failure, the stack trace.")
  @SuppressWarnings("UnusedVariable") // read from the arguments before parsing, see logging()
  private boolean isDebug;

  /** A command that runs inside another program must not read from that program's terminal. */
  private boolean ownsTerminal;

  public static void main(String[] args) {
    ProcessLocale.useEnglish();
    logging(isDebug(args));
    Preloading.start();
    String[] arguments = translateKafkaTool(args);
    CommandLine command =
        commandLine(Subcommands.neededFor(arguments, allCommands()), isDebug(args));
    // Kafka's tools do not prompt, and scripts often run them with 'docker exec -it'.
    command.<Main>getCommand().ownsTerminal = args.length > 0 && !KafkaTools.isTool(args[0]);
    System.exit(command.execute(arguments));
  }

  /** Runs a command in this process, and returns its {@linkplain ExitCode exit code}. */
  public static int run(Writer out, Writer err, String... arguments) {
    return commandLine(Subcommands.neededFor(arguments, allCommands()), false)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(arguments);
  }

  /**
   * Translates an invocation of a Kafka tool into the equivalent Milena arguments. Other arguments
   * are returned unchanged.
   */
  private static String[] translateKafkaTool(String[] args) {
    if (args.length == 0 || !KafkaTools.isTool(args[0])) {
      return args;
    }
    try {
      return KafkaTools.translate(List.of(args)).toArray(String[]::new);
    } catch (CliException e) {
      System.err.println("milena: " + e.getMessage());
      System.exit(e.exitCode());
      throw e;
    }
  }

  private static List<Class<?>> allCommands() {
    List<Class<?>> all = new ArrayList<>(CORE_COMMANDS);
    Features.ALL.forEach(feature -> all.addAll(feature.commands()));
    return all;
  }

  /** Creates a parser, which prints failures to its error writer in one or two lines. */
  private static CommandLine commandLine(List<CommandLine> commands, boolean isDebug) {
    CommandLine command = new CommandLine(new Main());
    commands.forEach(command::addSubcommand);
    command.addSubcommand(HelpCommand.class);
    command.setCaseInsensitiveEnumValuesAllowed(true);
    command.setAbbreviatedOptionsAllowed(false);
    command.setUsageHelpAutoWidth(true);
    command.setExecutionExceptionHandler((failure, at, parsed) -> {
      Throwable root = Failures.unwrap(failure);
      PrintWriter err = at.getErr();
      int exitCode = Failures.exitCode(root);
      Output.failure(err, parsed.originalArgs(), Failures.reason(root), exitCode);
      if (isDebug) {
        failure.printStackTrace(err);
      }
      err.flush();
      return exitCode;
    });
    command.setParameterExceptionHandler(Main::onUsageError);
    command.setExecutionStrategy(Main::runLastSubcommand);
    return command;
  }

  /** A subcommand does not see the options of its parent, and would act on the default cluster. */
  private static int runLastSubcommand(CommandLine.ParseResult parsed) {
    for (var parent = parsed.subcommand();
        parent != null && parent.hasSubcommand();
        parent = parent.subcommand()) {
      for (CommandLine.Model.OptionSpec option : parent.matchedOptions()) {
        if (!option.inherited() && !option.usageHelp()) {
          throw new ParameterException(
              parent.commandSpec().commandLine(),
              "specify %s after the subcommand".formatted(option.longestName()));
        }
      }
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  @Override
  public CommandLine newCommandLine() {
    return commandLine(Subcommands.of(allCommands()), false);
  }

  @Override
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again without a terminal.
  public Optional<String> prompt(String text) {
    Console console = ownsTerminal ? System.console() : null;
    return console == null || !console.isTerminal()
        ? Optional.empty()
        : Optional.of(Objects.requireNonNullElse(console.readLine("%s", text), ""));
  }

  private static int onUsageError(ParameterException failure, String[] args) {
    CommandLine at = failure.getCommandLine();
    PrintWriter err = at.getErr();
    List<String> arguments = Arrays.asList(args);
    Output.failure(err, arguments, inWords(failure), ExitCode.USAGE);
    if (!Output.isJsonRequested(arguments)) {
      OptionHints.of(failure, arguments)
          .ifPresentOrElse(
              err::println,
              () -> CommandLine.UnmatchedArgumentException.printSuggestions(failure, err));
      err.println("Try: bin/" + at.getCommandSpec().qualifiedName() + " --help");
    }
    err.flush();
    return ExitCode.USAGE;
  }

  /** Returns the parser's error message with Java type names replaced by plain words. */
  private static String inWords(ParameterException failure) {
    List<String> unmatched = failure.getCommandLine().getUnmatchedArguments();
    // A required option is usually missing because it was specified under another name.
    if (failure instanceof CommandLine.MissingParameterException
        && !unmatched.isEmpty()
        && unmatched.getFirst().startsWith("-")) {
      return "Unknown option: '%s'. %s".formatted(unmatched.getFirst(), failure.getMessage());
    }
    return String.valueOf(failure.getMessage())
        .replace("option option", "option")
        .replaceAll("is not an? (?i:int|integer|long|short)$", "is not a whole number")
        .replaceAll("is not an? (?i:double|float)$", "is not a number");
  }

  /**
   * Disables client logging unless --debug is set, because client warnings (broker not available,
   * topic being created) duplicate the command's own messages. Must run before the first logger is
   * created.
   */
  private static void logging(boolean isDebug) {
    System.setProperty("slf4j.internal.verbosity", "WARN");
    if (isDebug) {
      System.setProperty("logback.configurationFile", "logback-cli.xml");
    } else {
      System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    }
  }

  private static boolean isDebug(String[] args) {
    return Arrays.asList(args).contains("--debug");
  }

  /** Provides the output of {@code --version}. */
  static final class Version implements IVersionProvider {

    @Override
    public String[] getVersion() {
      return new String[] {BuildInfo.current().describe()};
    }
  }
}
