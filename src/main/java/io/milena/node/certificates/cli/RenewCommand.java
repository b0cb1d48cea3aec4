package io.milena.node.certificates.cli;

import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.node.certificates.NodeCertificates;
import java.io.IOException;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Renews certificates ahead of schedule. */
@Command(
    name = "renew",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Replace the certificates of secured nodes on this machine now.",
      "Nodes also renew them automatically before they expire. Running nodes use the new"
          + " certificates for new connections within seconds. A node keeps the key by which other"
          + " nodes recognize it."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena certs renew --data /var/lib/milena"})
final class RenewCommand implements Callable<Integer> {

  @Mixin private SecuredNodes nodes = new SecuredNodes();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    var report = Output.array();
    for (NodeCertificates each : nodes.ownCertificates()) {
      try {
        for (String name : each.renew(Set.of(), true, Instant.now())) {
          report.add(each.file(name).toString());
          if (!output.isJson()) {
            output.line("renewed " + each.file(name));
          }
        }
      } catch (IOException failure) {
        throw Failures.failed("renew the certificates", failure);
      }
    }
    if (output.isJson()) {
      output.json(report);
    }
    return ExitCode.OK;
  }
}
