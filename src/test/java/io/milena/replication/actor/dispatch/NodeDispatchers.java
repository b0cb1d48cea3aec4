package io.milena.replication.actor.dispatch;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;

/** Creates actor systems that have the dispatchers and mailboxes of a node. */
public final class NodeDispatchers {

  private NodeDispatchers() {}

  /** Returns a new local actor system, which the caller must shut down. */
  public static ActorTestKit testKit() {
    return ActorTestKit.create(
        ConfigFactory.parseString("akka.actor.provider = local")
            .withFallback(ConfigFactory.parseResources("milena-akka.conf")));
  }
}
