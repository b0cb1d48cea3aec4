package io.milena.node.certificates.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.node.certificates.CaRotation;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists the certificates of local nodes and their expiry dates. */
@Command(
    name = "certs",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show the certificates of secured nodes on this machine, and when they expire.",
      "Nodes automatically renew certificates issued by the cluster's CA after two thirds of their"
          + " lifetime. Clients must trust DIR/security/"
          + SecuredDefaults.TRUSTED
          + "."
    },
    subcommands = {RenewCommand.class, UseCommand.class, InitCommand.class},
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena certs",
      "  bin/milena certs renew",
      "  bin/milena certs use --key broker.key --certificate broker.pem --ca company.pem"
    })
public final class CertsCommand implements Callable<Integer> {

  @Mixin private SecuredNodes nodes = new SecuredNodes();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    Table table = new Table("FILE", "SUBJECT", "EXPIRES", "DAYS", "RENEWAL");
    ArrayNode report = Output.array();
    Instant now = Instant.now();
    try {
      for (NodeCertificates each : nodes.certificates()) {
        for (String name :
            List.of(SecuredDefaults.AUTHORITY, SecuredDefaults.NODE, SecuredDefaults.LISTENER)) {
          X509Certificate certificate = each.certificates(name).getFirst();
          Instant expires = certificate.getNotAfter().toInstant();
          boolean isRenewed =
              !each.isExternal() && NodeCertificates.isRenewed(certificate, each.authority());
          String subject = certificate.getSubjectX500Principal().getName();
          long days = Duration.between(now, expires).toDays();
          table.row(
              each.file(name),
              subject,
              expires.atOffset(ZoneOffset.UTC).toLocalDate(),
              days,
              isRenewed ? "automatic" : each.isExternal() ? "external" : "manual");
          report
              .addObject()
              .put("file", each.file(name).toString())
              .put("subject", subject)
              .put("expires", expires.toString())
              .put("isRenewedByNode", isRenewed);
        }
      }
    } catch (IOException failure) {
      throw Failures.failed("read the certificates", failure);
    }
    output.either(table, report);
    nodes.certificates().forEach(this::printRotation);
    return ExitCode.OK;
  }

  private void printRotation(NodeCertificates node) {
    CaRotation rotation = new CaRotation(node);
    rotation
        .state()
        .ifPresent(state ->
            output.note(
                "%s is at step '%s' of a CA rotation: %s"
                    .formatted(
                        node.file(""),
                        state.step(),
                        rotation.obstacle().orElse("ready for the next step"))));
  }
}
