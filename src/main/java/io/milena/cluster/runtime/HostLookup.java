package io.milena.cluster.runtime;

import akka.actor.AbstractActor;
import akka.actor.Actor;
import akka.actor.ActorRef;
import akka.actor.Props;
import akka.io.DnsProvider;
import akka.io.InetAddressDnsResolver;
import akka.io.SimpleDnsCache;
import akka.io.SimpleDnsManager;
import akka.io.dns.DnsProtocol;
import com.typesafe.config.Config;

/**
 * Looks up the hosts of other nodes as the JVM does, under their own names: see {@link AkkaHost}.
 * Akka makes it, by {@code akka.io.dns.inet-address.provider-object}.
 */
@SuppressWarnings("deprecation") // Akka means to drop the setting one day; 2.8 is the last one here
public final class HostLookup implements DnsProvider {

  @Override
  public Class<? extends Actor> actorClass() {
    return Resolver.class;
  }

  @Override
  public Class<? extends Actor> managerClass() {
    return SimpleDnsManager.class;
  }

  /** Has Akka's own resolver do it. */
  static final class Resolver extends AbstractActor {

    private final ActorRef ofAkka;

    Resolver(SimpleDnsCache cache, Config config) {
      ofAkka = getContext().actorOf(Props.create(InetAddressDnsResolver.class, cache, config));
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              DnsProtocol.Resolve.class,
              asked ->
                  ofAkka.forward(
                      DnsProtocol.resolve(AkkaHost.read(asked.name()), asked.requestType()),
                      getContext()))
          .build();
    }
  }
}
