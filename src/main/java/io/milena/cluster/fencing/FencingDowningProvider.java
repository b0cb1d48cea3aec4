package io.milena.cluster.fencing;

import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.Duration;
import scala.concurrent.duration.FiniteDuration;

/**
 * The Akka downing provider that downs a member when the metadata quorum fences its node (see
 * docs/internals/metadata.md). Akka creates it through {@code akka.cluster.downing-provider-class}.
 */
public final class FencingDowningProvider extends DowningProvider {

  /** Called by Akka through reflection. */
  public FencingDowningProvider(ActorSystem system) {}

  /**
   * Returns zero, because the commit that fenced a member has already moved its leaderships to
   * other nodes.
   */
  @Override
  public FiniteDuration downRemovalMargin() {
    return Duration.Zero();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(Adapter.props(FencingDowning::create));
  }
}
