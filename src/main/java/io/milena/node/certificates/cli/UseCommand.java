package io.milena.node.certificates.cli;

import static io.milena.node.settings.SecuredDefaults.TRUSTED;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.files.TextFile;
import io.milena.network.transport.TlsContext;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Installs a user-supplied certificate for the client listener. */
@Command(
    name = "use",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Present your own certificate to clients, and trust the CA that issued it.",
      "Commands connect to every node, so first trust the CA on all machines (--ca"
          + " only), then install each node's certificate. Use this command to renew it, too. To"
          + " revert, remove DIR/security/"
          + SecuredDefaults.LISTENER
          + " and run 'certs renew'."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena certs use --ca company.pem",
      "  bin/milena certs use --key broker.key --certificate broker.pem"
    })
final class UseCommand implements Callable<Integer> {

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "Additional CA certificates to trust (PEM).")
  private @Nullable Path authority;

  @Option(names = "--key", paramLabel = "FILE", description = "The private key (PEM, PKCS #8).")
  private @Nullable Path key;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description = "The certificate, followed by any intermediate certificates (PEM).")
  private @Nullable Path certificate;

  @Mixin private SecuredNodes nodes = new SecuredNodes();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if ((key == null) != (certificate == null) || (key == null && authority == null)) {
      throw CliException.usage("specify --key and --certificate, or --ca, or all three");
    }
    List<NodeCertificates> all = nodes.ownCertificates();
    if (key != null && all.size() > 1) {
      throw CliException.usage("each node has its own certificate: select one node with --data");
    }
    try {
      for (NodeCertificates each : all) {
        if (certificate != null) {
          checkNames(each, certificate);
        }
        if (authority != null) {
          each.trust(authorities(authority));
          output.note("trusted: %s, in %s".formatted(authority, each.file(TRUSTED)));
        }
        if (key != null && certificate != null) {
          String ownKey = TextFile.read(key);
          String chain = TextFile.read(certificate);
          check(each, ownKey, chain);

          each.installListenerCertificate(ownKey, chain);
          output.note(
              "installed "
                  + certificate
                  + "; a running node presents it to clients within seconds");
        }
      }
    } catch (IOException failure) {
      throw Failures.failed("use the certificate", failure);
    }
    return ExitCode.OK;
  }

  private static List<X509Certificate> authorities(Path file) throws IOException {
    try {
      List<X509Certificate> found = Pem.certificates(TextFile.read(file));
      if (found.isEmpty()) {
        throw CliException.usage(file + " contains no PEM certificate");
      }
      return found;
    } catch (GeneralSecurityException e) {
      throw new CliException(
          ExitCode.USAGE, file + " is not a valid certificate: " + e.getMessage(), e);
    }
  }

  /**
   * Checks that the certificate covers the node's advertised hosts, since clients would otherwise
   * reject it.
   */
  private static void checkNames(NodeCertificates node, Path file) throws IOException {
    List<String> missing = node.uncoveredHosts(authorities(file).getFirst());
    if (!missing.isEmpty()) {
      throw CliException.usage(
          "%s is not valid for %s, which the node advertises to clients: add that to the certificate's subject alternative names, or change advertised.listeners to match the certificate"
              .formatted(file, String.join(", ", missing)));
    }
  }

  /**
   * Validates the key and chain now, so that the user sees the problem before later commands fail.
   */
  private static void check(NodeCertificates node, String key, String chain) throws IOException {
    try {
      var _ =
          TlsContext.ofListener(
              SecuredDefaults.PROTOCOL,
              Map.of(
                  "ssl.keystore.type",
                  "PEM",
                  "ssl.keystore.key",
                  key,
                  "ssl.keystore.certificate.chain",
                  chain,
                  "ssl.truststore.type",
                  "PEM",
                  "ssl.truststore.certificates",
                  Pem.of(node.certificates(TRUSTED))),
              true);
    } catch (ConfigException e) {
      throw new CliException(
          ExitCode.USAGE, "%s. Use --ca to trust another CA".formatted(e.getMessage()), e);
    }
  }
}
