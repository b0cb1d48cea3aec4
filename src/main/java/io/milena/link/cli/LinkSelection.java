package io.milena.link.cli;

import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkRequest.Action;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select topics of an existing link. */
final class LinkSelection {

  @Parameters(paramLabel = "LINK", description = "The name of the link.")
  String link = "";

  @Option(
      names = "--topics",
      paramLabel = "REGEX",
      description = "Only the topics whose whole name matches. Default: all topics of the link.")
  String topics = LinkRequest.ALL_TOPICS;

  LinkRequest request(Action action) {
    return LinkRequest.of(action, link, topics);
  }
}
