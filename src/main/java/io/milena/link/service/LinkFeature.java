package io.milena.link.service;

import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.link.cli.LinkCommand;
import io.milena.link.client.LocalBrokers;
import java.util.List;

/** Cluster links. See docs/internals/cluster-link.md. */
public final class LinkFeature implements Feature {

  @Override
  public List<Class<?>> commands() {
    return List.of(LinkCommand.class);
  }

  @Override
  public Feature.Service create(NodeServices node) {
    return node.identity().isControllerOnly()
        ? new Service() {}
        : new LinkService(new LocalBrokers(node));
  }
}
