package io.milena.link.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.DurationConverter;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.link.LinkAges;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkResponse;
import io.milena.link.api.LinkStatus;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Repeats a request until its operation is complete, and prints the result. */
@Command(mixinStandardHelpOptions = true, sortOptions = false, footerHeading = "%nExamples:%n")
abstract class AbstractLinkCommand implements Callable<Integer> {

  private static final int REQUEST_TIMEOUT_MS = 130_000;
  private static final Duration PAUSE = Duration.ofMillis(200);

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to wait for a step that cannot be completed yet. Default: 2m.")
  private Duration wait = Duration.ofMinutes(2);

  @Mixin private Connection connection = new Connection();
  @Mixin Output output = new Output();

  private final Set<String> printed = new HashSet<>();

  /** Sends a request, and prints the resulting status. */
  final int run(LinkRequest request) throws InterruptedException {
    print(send(request).links(), false);
    return ExitCode.OK;
  }

  /** Returns the present status of the topics of a request, or nothing if that is not available. */
  final List<LinkStatus> statusAfterFailure(LinkRequest request) {
    try {
      return sendOnce(
              connection.privateClient(),
              connection.addresses(),
              LinkRequest.of(LinkRequest.Action.STATUS, request.link(), request.topics()))
          .links();
    } catch (CliException unavailable) {
      return List.of();
    }
  }

  final LinkResponse send(LinkRequest request) throws InterruptedException {
    return send(connection.privateClient(), connection.addresses(), request);
  }

  final LinkResponse send(PrivateClient client, List<InetSocketAddress> nodes, LinkRequest request)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      LinkResponse response = sendOnce(client, nodes, request);
      response.notes().stream().filter(printed::add).forEach(output::note);
      String reason = response.waitingFor();
      if (reason == null) {
        return response;
      }
      if (System.nanoTime() - startNanos >= wait.toNanos()) {
        throw new CliException(
            ExitCode.UNREACHABLE,
            "the operation is incomplete, because %s. Repeat the command to continue"
                .formatted(reason));
      }
      if (printed.add(reason)) {
        output.note("waiting, because " + reason);
      }
      Thread.sleep(PAUSE);
    }
  }

  private LinkResponse sendOnce(
      PrivateClient client, List<InetSocketAddress> nodes, LinkRequest request) {
    String reason = "";
    for (InetSocketAddress node : nodes) {
      try (BlockingPeerConnection open =
          client.connect(node, (int) connection.timeout().toMillis())) {
        return LinkRequest.RPC.decodeResponse(
            LinkRequest.RPC.send(open, request, REQUEST_TIMEOUT_MS));
      } catch (IOException unreachable) {
        reason = node + ": " + unreachable.getMessage();
      } catch (RetriableException incomplete) {
        return new LinkResponse(incomplete.getMessage(), List.of(), List.of(), null, null);
      } catch (ApiException rejected) {
        int exitCode =
            switch (Errors.forException(rejected)) {
              case INVALID_CONFIG -> ExitCode.USAGE;
              case RESOURCE_NOT_FOUND -> ExitCode.NOT_FOUND;
              case BROKER_NOT_AVAILABLE -> ExitCode.UNREACHABLE;
              case DUPLICATE_RESOURCE -> ExitCode.CONFLICT;
              default -> ExitCode.FAILURE;
            };
        throw new CliException(exitCode, String.valueOf(rejected.getMessage()), rejected);
      }
    }
    throw new CliException(
        ExitCode.UNREACHABLE, "no node of Milena 0.3 or later responds at " + reason);
  }

  /** Prints the topics of links. The lag is meaningless right after a change, so it is optional. */
  final void print(List<LinkStatus> links, boolean withLag) {
    Table table =
        withLag
            ? new Table("LINK", "TOPIC", "PARTITIONS", "STATE", "LAG", "SECONDS", "PROBLEM")
            : new Table("LINK", "TOPIC", "PARTITIONS", "STATE");
    ArrayNode json = Output.array();
    for (LinkStatus link : links) {
      ArrayNode topics =
          json.addObject()
              .put("link", link.name())
              .put("source", link.source())
              .put("pattern", link.pattern())
              .put("bytesPerSecond", link.bytesPerSecond())
              .putPOJO("warnings", link.warnings())
              .put("recordsAgeSeconds", seconds(link, LinkAges::records))
              .put("offsetsAgeSeconds", seconds(link, LinkAges::offsets))
              .putArray("topics");
      for (LinkStatus.TopicStatus topic : link.topics()) {
        String state = topic.mirror().state().label();
        if (withLag) {
          table.row(
              link.name(),
              topic.name(),
              topic.partitions(),
              state,
              known(topic.lagOffsets()),
              known(topic.lagSeconds()),
              topic.problem());
        } else {
          table.row(link.name(), topic.name(), topic.partitions(), state);
        }
        topics
            .addObject()
            .put("topic", topic.name())
            .put("partitions", topic.partitions())
            .put("state", state)
            .put("lag", topic.lagOffsets())
            .put("lagSeconds", topic.lagSeconds())
            .put("problem", topic.problem())
            .putPOJO("switchOffsets", topic.mirror().switchOffsets());
      }
      if (link.topics().isEmpty()) {
        output.note(
            "the link %s to %s has no matching topics".formatted(link.name(), link.source()));
      }
    }
    output.either(table, json);
  }

  /** Returns an age of a link, or -1 if it is unknown. */
  private static long seconds(LinkStatus link, Function<LinkAges, LinkAges.Age> part) {
    long ms = part.apply(link.ages()).ms();
    return ms == LinkAges.Age.UNKNOWN ? -1 : ms / 1_000;
  }

  private static String known(long value) {
    return value < 0 ? "-" : Long.toString(value);
  }
}
