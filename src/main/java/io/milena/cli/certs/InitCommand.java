package io.milena.cli.certs;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.apache.kafka.common.Uuid;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Makes the authority of a cluster that began open: none of its nodes can know that it is the
 * first.
 */
@Command(
    name = "init",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Make the authority for a cluster of several nodes that began without --secure.",
      "At one node only; the others get copies. A new cluster needs nothing of this."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena certs init --data /var/lib/milena"})
final class InitCommand implements Callable<Integer> {
  @Mixin private SecuredNodes nodes = new SecuredNodes();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    Path data = nodes.directory().path();
    DataDirectory.checkOwnership(data);
    if (!Files.isDirectory(data.resolve("metadata"))) {
      throw new CliException(
          ExitCode.NOT_FOUND, data + " is not of one node: name its directory with --data");
    }
    NodeCertificates certificates = new NodeCertificates(data);
    if (certificates.hasAuthority()) {
      throw new CliException(
          ExitCode.CONFLICT, data + " has an authority: 'bin/milena certs' shows it");
    }
    try {
      certificates.found(Uuid.randomUuid().toString(), Instant.now());
    } catch (IOException failure) {
      throw Failures.failed("make the authority", failure);
    }
    output.remark(
        "copy %s into the data directory of each other node, then start all with --secure"
            .formatted(SecuredDefaults.directory(data)));
    return ExitCode.OK;
  }
}
