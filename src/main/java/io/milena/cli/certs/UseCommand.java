package io.milena.cli.certs;

import static io.milena.node.settings.SecuredDefaults.TRUSTED;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.Pem;
import io.milena.wire.transport.TlsContext;
import java.io.IOException;
import java.nio.file.Files;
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

/** Takes over a certificate of one's own for what clients connect to. */
@Command(
    name = "use",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show clients a certificate of your own, and trust the authority that issued it.",
      "Commands speak to every node: first have all machines trust the authority (--authority"
          + " alone), then give each its certificate. You renew it, by this command. To go back,"
          + " remove DIR/security/"
          + SecuredDefaults.LISTENER
          + " and run 'certs renew'."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena certs use --authority company.pem",
      "  bin/milena certs use --key broker.key --certificate broker.pem"
    })
final class UseCommand implements Callable<Integer> {

  @Option(
      names = "--authority",
      paramLabel = "FILE",
      description = "Certificates of authorities to trust, besides those that are trusted (PEM).")
  private @Nullable Path authority;

  @Option(names = "--key", paramLabel = "FILE", description = "The private key (PEM, PKCS #8).")
  private @Nullable Path key;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description = "Its certificate, and those between it and the authority (PEM).")
  private @Nullable Path certificate;

  @Mixin private SecuredNodes nodes = new SecuredNodes();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if ((key == null) != (certificate == null) || (key == null && authority == null)) {
      throw CliException.usage("name --key and --certificate, or --authority, or all three");
    }
    List<NodeCertificates> all = nodes.certificates();
    if (key != null && all.size() > 1) {
      throw CliException.usage("each node has a certificate of its own: name one with --data");
    }
    try {
      for (NodeCertificates each : all) {
        if (certificate != null) {
          checkNames(each, certificate);
        }
        if (authority != null) {
          each.trust(authorities(authority));
          output.remark("trusted: %s, in %s".formatted(authority, each.file(TRUSTED)));
        }
        if (key != null && certificate != null) {
          String ownKey = Files.readString(key);
          String chain = Files.readString(certificate);
          check(each, ownKey, chain);

          each.show(ownKey, chain);
          output.remark("clients are shown " + certificate + ", within seconds where a node runs");
        }
      }
    } catch (IOException failure) {
      throw Failures.failed("use the certificate", failure);
    }
    return ExitCode.OK;
  }

  private static List<X509Certificate> authorities(Path file) throws IOException {
    try {
      List<X509Certificate> found = Pem.certificates(Files.readString(file));
      if (found.isEmpty()) {
        throw CliException.usage(file + " has no certificate in it: it must be PEM");
      }
      return found;
    } catch (GeneralSecurityException damaged) {
      throw new CliException(
          ExitCode.USAGE, file + " is damaged: " + damaged.getMessage(), damaged);
    }
  }

  /** Clients refuse a certificate that is not for the host they connect to. */
  private static void checkNames(NodeCertificates node, Path file) throws IOException {
    List<String> missing = node.advertisedWithout(authorities(file).getFirst());
    if (!missing.isEmpty()) {
      throw CliException.usage(
          "%s is not for %s, where clients are told to reach the node: have one issued with that among its subject alternative names, or start the node with advertised.listeners that it is for"
              .formatted(file, String.join(", ", missing)));
    }
  }

  /** As commands would refuse it, but while its owner is there to read why. */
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
    } catch (ConfigException refused) {
      throw new CliException(
          ExitCode.USAGE,
          "%s. --authority names one that is to be trusted".formatted(refused.getMessage()),
          refused);
    }
  }
}
