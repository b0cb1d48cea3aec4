package io.milena.node.certificates.cli;

import static io.milena.node.settings.SecuredDefaults.TRUSTED;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.files.PemFile;
import io.milena.network.transport.TlsContext;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.IssuedCertificates;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.PrivateKey;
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

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The private key (PEM, RSA or ECDSA, not encrypted).")
  private @Nullable Path key;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description = "The certificate and any intermediate certificates (PEM).")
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
    List<X509Certificate> authorities;
    Identity identity;
    try {
      authorities = authority == null ? List.of() : PemFile.certificates(authority);
      identity = key == null || certificate == null ? null : read(key, certificate);
    } catch (FileSystemException unreadable) {
      throw Failures.failed("use the certificate", unreadable);
    } catch (IOException invalid) {
      throw new CliException(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
    }
    try {
      for (NodeCertificates each : all) {
        if (identity != null) {
          checkNames(each, identity.chain().getFirst());
        }
        if (authority != null) {
          each.trust(authorities);
          output.note("trusted: %s, in %s".formatted(authority, each.file(TRUSTED)));
        }
        if (identity != null) {
          String ownKey = Pem.of(identity.key());
          String chain = Pem.of(identity.chain());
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

  private static Identity read(Path keyFile, Path chainFile) throws IOException {
    PrivateKey key = Pem.anyKey(keyFile);
    List<X509Certificate> chain = IssuedCertificates.chainOf(key, PemFile.certificates(chainFile));
    if (chain.isEmpty()) {
      throw CliException.usage(
          "no certificate in %s was issued for the key in %s".formatted(chainFile, keyFile));
    }
    return new Identity(key, chain);
  }

  /**
   * Checks that the certificate covers the node's advertised hosts, since clients would otherwise
   * reject it.
   */
  private void checkNames(NodeCertificates node, X509Certificate own) throws IOException {
    List<String> missing = node.uncoveredHosts(own);
    if (!missing.isEmpty()) {
      throw CliException.usage(
          "%s is not valid for %s, which the node advertises to clients: add that to the certificate's subject alternative names, or change advertised.listeners to match the certificate"
              .formatted(certificate, String.join(", ", missing)));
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
      // The remedy in the message names settings that this command does not have.
      throw new CliException(
          ExitCode.USAGE,
          String.valueOf(e.getMessage()).replaceFirst("(?s)\\): .*", ")")
              + ". The certificate must be valid now, and its file must contain any intermediate"
              + " certificates. Use --ca to trust its CA",
          e);
    }
  }
}
