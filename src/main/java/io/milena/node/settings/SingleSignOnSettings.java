package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.milena.common.files.PemFile;
import io.milena.security.PluginAuthorizer;
import io.milena.security.oidc.OidcSettings;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/** Reads the settings of the identity provider ({@code milena.oidc}), without contacting it. */
public final class SingleSignOnSettings {

  private static final String PREFIX = "milena.oidc.";

  private SingleSignOnSettings() {}

  /**
   * Reads the settings.
   *
   * @throws StartupException if one is invalid or missing; the message contains no secret
   */
  public static OidcSettings of(NodeConfig config) {
    Config akka = config.akka();
    OidcSettings settings =
        new OidcSettings(
            text(akka, "issuer"),
            text(akka, "client-id"),
            text(akka, "client-secret"),
            text(akka, "scopes"),
            text(akka, "user-claim"),
            text(akka, "groups-claim"),
            text(akka, "ca-file"));
    if (!settings.isEnabled()) {
      require(settings.clientId().isEmpty(), "issuer is missing: set it to the provider's URL");
      return settings;
    }
    require(
        isIssuer(settings.issuer()),
        "issuer must be the provider's https:// URL, such as"
            + " https://login.example.com/realms/company; http:// is allowed only for localhost");
    require(
        !settings.clientId().isEmpty(),
        "client-id is missing: register the console as a client at the provider, and set its ID");
    require(
        !settings.clientSecret().startsWith("${"),
        "client-secret refers to a variable or a file that does not exist: set the variable");
    require(!settings.userClaim().isEmpty(), "user-claim is empty: name a claim, such as sub");
    require(
        settings.caFile().isEmpty() || hasCertificates(settings.caFile()),
        "ca-file is %s: it must be a readable PEM file with certificates"
            .formatted(settings.caFile()));
    require(
        !config.kafka(PluginAuthorizer.CONFIG, "").isBlank(),
        "issuer is set, but without ACLs everyone with an account at the provider would administer"
            + " the cluster: start the node with --secure, or set "
            + PluginAuthorizer.CONFIG);
    return settings;
  }

  private static String text(Config akka, String name) {
    try {
      return akka.hasPath(PREFIX + name) ? akka.getString(PREFIX + name).strip() : "";
    } catch (ConfigException _) {
      throw StartupException.wrongConfiguration(PREFIX + name + " must be one text in quotes");
    }
  }

  private static boolean isIssuer(String text) {
    try {
      URI url = new URI(text);
      return OidcSettings.isProtected(url)
          && url.getUserInfo() == null
          && url.getQuery() == null
          && url.getFragment() == null;
    } catch (URISyntaxException _) {
      return false;
    }
  }

  private static boolean hasCertificates(String file) {
    try {
      return !PemFile.certificates(Path.of(file)).isEmpty();
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  private static void require(boolean isValid, String otherwise) {
    if (!isValid) {
      throw StartupException.wrongConfiguration(PREFIX + otherwise);
    }
  }
}
