package io.milena.node.certificates.cli;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.ClusterSettings;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --data} option, which selects the nodes that a {@code certs} command applies to. */
final class SecuredNodes {

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "The data directory of a node, or one created by start --nodes. Default: MILENA_DATA, or"
              + " 'data' in the Milena directory.")
  private @Nullable Path data;

  DataDirectory directory() {
    return new DataDirectory(data == null ? DataDirectory.defaultPath() : data);
  }

  /** Returns the certificates of each secured node. */
  List<NodeCertificates> certificates() {
    DataDirectory directory = directory();
    List<NodeCertificates> found =
        directory.nodes().stream()
            .map(node -> new NodeCertificates(node.path()))
            .filter(node -> node.hasAuthority() || node.isExternal())
            .toList();
    if (found.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "%s is not the data directory of a node started with --secure: specify one with --data"
              .formatted(directory.path()));
    }
    return found;
  }

  /** Returns the certificates of each secured node, for a command that changes them. */
  List<NodeCertificates> ownCertificates() {
    List<NodeCertificates> found = certificates();
    if (found.stream().anyMatch(NodeCertificates::isExternal)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the certificates come from an external CA: replace the files in %s, which the node reloads"
              .formatted(ClusterSettings.CERTIFICATE_DIRECTORY));
    }
    return found;
  }
}
