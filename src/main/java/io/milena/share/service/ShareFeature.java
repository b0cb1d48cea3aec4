package io.milena.share.service;

import io.milena.broker.group.GroupProtocol;
import io.milena.cli.groups.GroupsCommand;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.share.cli.DeadLettersCommand;
import io.milena.share.cli.RedriveCommand;
import io.milena.share.cli.UnblockCommand;
import io.milena.share.group.ShareGroup;
import java.util.List;
import java.util.Map;

/** Share groups (KIP-932), which users know as work queues. See docs/internals/share-groups.md. */
public final class ShareFeature implements Feature {

  @Override
  public Map<Class<?>, List<Class<?>>> subcommands() {
    return Map.of(
        GroupsCommand.class,
        List.of(DeadLettersCommand.class, RedriveCommand.class, UnblockCommand.class));
  }

  @Override
  public List<GroupProtocol.Factory> groupTypes() {
    return List.of(ShareGroup.FACTORY);
  }

  @Override
  public Service create(NodeServices node) {
    return new ShareService(node);
  }
}
