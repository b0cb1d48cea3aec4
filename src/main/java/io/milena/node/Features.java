package io.milena.node;

import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.connect.ConnectFeature;
import io.milena.feature.BalanceFeature;
import io.milena.feature.Feature;
import io.milena.feature.ScrubFeature;
import io.milena.link.service.LinkFeature;
import io.milena.share.service.ShareFeature;
import io.milena.sql.SqlFeature;
import io.milena.tier.TierFeature;
import java.util.List;
import java.util.stream.Stream;

/** Lists the features of a node and of the command line. */
public final class Features {

  /** The features, in the order in which they start. They stop in the reverse order. */
  public static final List<Feature> ALL =
      List.of(
          new TierFeature(),
          new ShareFeature(),
          new ConnectFeature(),
          new SqlFeature(),
          new LinkFeature(),
          new BalanceFeature(),
          new ScrubFeature());

  private Features() {}

  /** Returns all types of groups that a node with the given features supports. */
  public static List<GroupProtocol.Factory> groupTypes(List<Feature> features) {
    return Stream.concat(
            GroupCoordinator.CORE_TYPES.stream(),
            features.stream().flatMap(feature -> feature.groupTypes().stream()))
        .toList();
  }
}
