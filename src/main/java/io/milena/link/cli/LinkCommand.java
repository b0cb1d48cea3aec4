package io.milena.link.cli;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import io.milena.link.LinkAges;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkRequest.Action;
import io.milena.link.api.LinkResponse;
import io.milena.link.api.LinkStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The parent of the {@code link} subcommands, and those that only send a request. */
@Command(
    name = "link",
    mixinStandardHelpOptions = true,
    description = "Copy topics from Kafka or another Milena cluster, with the same offsets.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      CreateLinkCommand.class,
      LinkCommand.Status.class,
      VerifyLinkCommand.class,
      LinkCommand.Pause.class,
      LinkCommand.Resume.class,
      LinkCommand.Promote.class,
      LinkCommand.Failover.class,
      LinkCommand.Reverse.class,
      LinkCommand.Delete.class
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena link create old --from kafka:9092 --topics 'shop.*' --dry-run",
      "  bin/milena link status",
      "  bin/milena link promote old --topics shop.orders"
    })
public final class LinkCommand {

  @Command(
      name = "status",
      description = {
        "Show the state and the lag of each topic.",
        "LAG counts offsets, and SECONDS is the time since the copy was last complete. The exit"
            + " code is 1 if the records or the group offsets of anything that a link selects are"
            + " more than a minute old, if the copy of a topic has stopped, or if only the source"
            + " has records of a promoted one."
      },
      footer = {"  bin/milena link status"})
  static final class Status extends AbstractLinkCommand {
    @Parameters(
        paramLabel = "LINK",
        arity = "0..1",
        description = "Only this link. Default: all links.")
    private String link = "";

    @Override
    public Integer call() throws InterruptedException {
      List<LinkStatus> links = send(LinkRequest.of(Action.STATUS, link, ".*")).links();
      print(links, true);
      links.forEach(
          each -> each.warnings().forEach(warning -> output.warning(each.name() + ": " + warning)));
      boolean isStale = false;
      for (LinkStatus each : links) {
        if (each.connectionProblem() != null) {
          output.warning(
              "%s: a new connection fails: %s. %s"
                  .formatted(each.name(), each.connectionProblem(), LinkStatus.SOURCE_REMEDY));
        }
        LinkAges ages = each.ages();
        // The ages of a link that no longer copies anything would suggest that it protects
        // something.
        if (each.topics().isEmpty()
            || each.topics().stream()
                .map(topic -> topic.mirror().state())
                .anyMatch(state -> state.followsSource() || state.returns())) {
          isStale |= report(each.name() + ": the records", ages.records());
          isStale |= report(each.name() + ": the group offsets", ages.offsets());
        }
      }
      return !isStale
              && links.stream()
                  .flatMap(each -> each.topics().stream())
                  .allMatch(topic -> topic.mirror().reason().isEmpty())
          ? ExitCode.OK
          : ExitCode.FAILURE;
    }

    /** Prints an age, and returns whether it is stale. */
    private boolean report(String subject, LinkAges.Age age) {
      if (age.isStale()) {
        output.warning(
            "%s %s: %s. %s".formatted(subject, age.describe(), age.cause(), age.remedy()));
      } else {
        output.note(subject + " " + age.describe());
      }
      return age.isStale();
    }
  }

  @Command(
      name = "pause",
      description = {
        "Suspend the copy of topics.",
        "'resume' continues a mirror, and 'reverse' continues a topic that was returning."
      },
      footer = {"  bin/milena link pause old"})
  static final class Pause extends AbstractLinkCommand {
    @Mixin private LinkSelection selection = new LinkSelection();

    @Override
    public Integer call() throws InterruptedException {
      return run(selection.request(Action.PAUSE));
    }
  }

  @Command(
      name = "resume",
      description = {
        "Continue paused or stopped mirrors, and mirror returned topics again.",
        "This also cancels an incomplete 'promote' or 'reverse --finish', so that writes are"
            + " accepted again."
      },
      footer = {"  bin/milena link resume old"})
  static final class Resume extends AbstractMoveCommand {
    @Mixin private LinkSelection selection = new LinkSelection();

    @Override
    public Integer call() throws InterruptedException {
      return move(selection.request(Action.RESUME));
    }
  }

  @Command(
      name = "promote",
      description = {
        "Make mirrors writable without losing a record.",
        "Stop the consumers first. The command waits for open transactions, blocks writes to the"
            + " source with an ACL, and copies the last records and group offsets. Repeat it if it"
            + " is interrupted."
      },
      footer = {"  bin/milena link promote old --topics shop.orders"})
  static final class Promote extends AbstractMoveCommand {
    @Mixin private LinkSelection selection = new LinkSelection();

    @Option(
        names = "--producers-stopped",
        description = "Confirm that all producers have stopped, instead of blocking their writes.")
    private boolean areProducersStopped;

    @Override
    public Integer call() throws InterruptedException {
      return move(
          selection.request(
              areProducersStopped ? Action.PROMOTE_WITHOUT_BLOCKING : Action.PROMOTE));
    }
  }

  @Command(
      name = "failover",
      description = {
        "Make mirrors writable as they are, even if the source is lost.",
        "Records that have not been copied are missing, and open transactions are aborted. The"
            + " command reports both."
      },
      footer = {"  bin/milena link failover dr --accept source"})
  static final class Failover extends AbstractMoveCommand {
    @Mixin private LinkSelection selection = new LinkSelection();
    @Mixin private TerminalPrompt prompt = new TerminalPrompt();

    @Override
    public Integer call() throws InterruptedException {
      prompt.confirm(
          "Fail over " + selection.link + " without the records that it has not copied?");
      return move(selection.request(Action.FAIL_OVER));
    }
  }

  @Command(
      name = "reverse",
      description = {
        "Copy promoted topics in the opposite direction.",
        "Without --from, this cluster writes its new records back to Kafka at the same offsets."
            + " With --from, run it on a former Milena source: its topics become mirrors of the"
            + " promoted ones, and the records that only it has are quarantined."
      },
      footer = {
        "  bin/milena link reverse old",
        "  bin/milena link reverse old --finish",
        "  bin/milena link reverse dr -b primary:9092 --from standby:9092"
      })
  static final class Reverse extends AbstractMoveCommand {
    @Mixin private LinkSelection selection = new LinkSelection();

    @Option(
        names = "--finish",
        description = "Reject writes here, and copy the last records and group offsets to Kafka.")
    private boolean finishes;

    @Option(
        names = "--abandon",
        description =
            "Reject writes here, and reopen the source without writing anything back. Use it for a"
                + " topic that cannot return.")
    private boolean abandons;

    @CommandLine.ArgGroup(exclusive = false)
    private @Nullable SourceOptions source;

    @Override
    public Integer call() throws InterruptedException {
      if (finishes && abandons) {
        throw CliException.usage("specify either --finish or --abandon");
      }
      if (source == null) {
        Action ending = abandons ? Action.ABANDON : Action.FINISH_RETURN;
        return move(selection.request(finishes || abandons ? ending : Action.RETURN));
      }
      if (finishes || abandons) {
        throw CliException.usage(
            "--finish and --abandon cannot be combined with --from: use 'link promote' to move back"
                + " to this cluster");
      }
      LinkRequest.Definition definition = source.definition();
      LinkResponse other =
          send(
              Connection.privateClient(definition.clientSettings()),
              Connection.parseAll(source.from),
              selection.request(Action.STATUS));
      return move(
          new LinkRequest(
              Action.BECOME_MIRROR,
              selection.link,
              selection.topics,
              definition,
              other.links().getFirst(),
              null,
              List.of()));
    }
  }

  @Command(
      name = "delete",
      description = {
        "Delete a link and its credentials.",
        "Promoted topics remain, and the source is not changed. If there are any, promote _schemas"
            + " first."
      },
      footer = {"  bin/milena link delete old --delete-mirrors"})
  static final class Delete extends AbstractMoveCommand {
    @Parameters(paramLabel = "LINK", description = "The name of the link.")
    private String link = "";

    @Option(
        names = "--delete-mirrors",
        description = "Also delete the link's read-only topics in this cluster.")
    private boolean deletesMirrors;

    @Mixin private TerminalPrompt prompt = new TerminalPrompt();

    @Override
    public Integer call() throws InterruptedException {
      prompt.confirm("Delete the link " + link + (deletesMirrors ? " and its mirrors?" : "?"));
      return move(
          LinkRequest.of(deletesMirrors ? Action.DELETE_WITH_MIRRORS : Action.DELETE, link, ".*"));
    }

    @Override
    void printResult(LinkResponse response) {
      output.either("deleted: " + link, Output.object().put("deleted", link));
    }
  }
}
