package io.milena.node.certificates.cli;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Creates the CA for nodes that start together, or for a cluster that was bootstrapped without
 * security. In both cases no node can determine that it is the first to be secured.
 */
@Command(
    name = "init",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create the CA of a cluster that has several nodes.",
      "To secure an existing cluster, run this on one node and copy the files to the others. For"
          + " new nodes that start together, export a CA and set milena.cluster.ca-directory on"
          + " each."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena certs init --data /var/lib/milena",
      "  bin/milena certs init --export milena-ca"
    })
final class InitCommand implements Callable<Integer> {
  @Mixin private SecuredNodes nodes = new SecuredNodes();

  @Option(
      names = "--export",
      paramLabel = "DIR",
      description =
          "Write the CA and the administrator's client.properties to DIR instead of a data"
              + " directory.")
  private @Nullable Path export;

  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (export != null) {
      return exportTo(export);
    }
    Path data = nodes.directory().path();
    DataDirectory.checkOwnership(data);
    if (!Files.isDirectory(data.resolve("metadata"))) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          data + " is not the data directory of a single node: specify one with --data");
    }
    NodeCertificates certificates = new NodeCertificates(data);
    if (certificates.hasAuthority() || certificates.isExternal()) {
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

  private int exportTo(Path directory) {
    try {
      NodeCertificates.exportNewAuthority(directory, Instant.now());
    } catch (FileAlreadyExistsException exists) {
      throw new CliException(
          ExitCode.CONFLICT, exists.getFile() + " already exists: choose another directory");
    } catch (IOException failure) {
      throw Failures.failed("create the CA", failure);
    }
    output.note(
        "created ca.key, ca.pem and client.properties in %s. The user that runs the nodes must be able to read ca.key and ca.pem. Anyone with ca.key can administer the cluster"
            .formatted(directory));
    return ExitCode.OK;
  }
}
