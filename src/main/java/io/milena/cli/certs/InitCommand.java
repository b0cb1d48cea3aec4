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
 * Creates the CA for a cluster that was bootstrapped without security. This is a manual step
 * because no node of such a cluster can determine that it is the first to be secured.
 */
@Command(
    name = "init",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create the CA for a multi-node cluster that was started without --secure.",
      "Run this on one node and copy the files to the others. A new cluster does not need it."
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
          ExitCode.NOT_FOUND,
          data + " is not the data directory of a single node: specify one with --data");
    }
    NodeCertificates certificates = new NodeCertificates(data);
    if (certificates.hasAuthority()) {
      throw new CliException(ExitCode.CONFLICT, data + " already has a CA: see 'bin/milena certs'");
    }
    try {
      certificates.createAuthority(Uuid.randomUuid().toString(), Instant.now());
    } catch (IOException failure) {
      throw Failures.failed("create the CA", failure);
    }
    output.note(
        "copy %s into the data directory of each other node, then start all with --secure"
            .formatted(SecuredDefaults.directory(data)));
    return ExitCode.OK;
  }
}
