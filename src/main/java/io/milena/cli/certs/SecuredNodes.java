package io.milena.cli.certs;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.node.certificates.NodeCertificates;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Whose certificates a command is about. */
final class SecuredNodes {

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "The data directory of a node, or of those that start --nodes has made. Default:"
              + " MILENA_DATA, else 'data' here.")
  private @Nullable Path data;

  DataDirectory directory() {
    return new DataDirectory(data == null ? DataDirectory.defaultPath() : data);
  }

  /** One for each node. */
  List<NodeCertificates> certificates() {
    DataDirectory directory = directory();
    List<NodeCertificates> found =
        directory.nodes().stream()
            .map(node -> new NodeCertificates(node.path()))
            .filter(NodeCertificates::hasAuthority)
            .toList();
    if (found.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "%s is not of a node that was started with --secure: name its directory with --data"
              .formatted(directory.path()));
    }
    return found;
  }
}
