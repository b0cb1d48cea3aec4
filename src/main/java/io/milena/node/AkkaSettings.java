package io.milena.node;

import akka.actor.BootstrapSetup;
import akka.actor.setup.ActorSystemSetup;
import akka.remote.artery.tcp.SSLEngineProviderSetup;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.runtime.AkkaHost;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.LibraryDefaults;
import io.milena.node.settings.NodeConfig;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Builds the Akka configuration of a node from the configuration files and from values that are
 * only known at run time.
 */
final class AkkaSettings {

  private AkkaSettings() {}

  static ActorSystemSetup of(NodeConfig config, DataDirectory data, MemberIdentity self) {
    BootstrapSetup bootstrap =
        BootstrapSetup.create(
            Optional.of(LibraryDefaults.INSTANCE),
            Optional.of(settings(config, data, self)),
            Optional.empty());
    if (!config.isSecured()) {
      return ActorSystemSetup.create(bootstrap);
    }
    RemotingTls tls = new RemotingTls(Objects.requireNonNull(config.security().ofNodes()));
    return ActorSystemSetup.create(bootstrap, SSLEngineProviderSetup.create(_ -> tls));
  }

  private static Config settings(NodeConfig config, DataDirectory data, MemberIdentity self) {
    return ConfigFactory.parseMap(
            Map.of(
                "milena.journal.dir",
                data.metadata().toAbsolutePath().toString(),
                "akka.cluster.roles",
                self.roles(),
                "akka.remote.artery.canonical.hostname",
                AkkaHost.of(config.cluster().address().host()),
                "akka.remote.artery.canonical.port",
                config.cluster().address().port(),
                "akka.remote.artery.bind.hostname",
                bindHost(config),
                "akka.remote.artery.transport",
                config.isSecured() ? "tls-tcp" : "tcp"),
            "the running node")
        .withFallback(config.akka());
  }

  private static String bindHost(NodeConfig config) {
    String host = config.cluster().bindHost();
    return host.isEmpty() ? "0.0.0.0" : host;
  }
}
