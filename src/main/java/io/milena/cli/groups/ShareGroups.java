package io.milena.cli.groups;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Looks up share groups, which the consumer group APIs report as not found. */
public final class ShareGroups {

  private ShareGroups() {}

  /** Returns the group with this ID if it is a share group. */
  static Optional<ShareGroupDescription> find(Admin admin, String id) {
    return ifFound(admin.describeShareGroups(List.of(id)).describedGroups().get(id), id);
  }

  /** Waits for the description of a group, which is empty if the group has another type. */
  static <D> Optional<D> ifFound(@Nullable KafkaFuture<D> description, String id) {
    try {
      return Optional.of(Failures.await(description, "describe group '" + id + "'"));
    } catch (CliException e) {
      if (e.exitCode() == ExitCode.NOT_FOUND
          || e.getCause() instanceof UnsupportedVersionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Returns the share group with this ID, or fails. */
  public static ShareGroupDescription require(Admin admin, String id) {
    return find(admin, id)
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "there is no share group '" + id + "': see 'bin/milena groups list'"));
  }
}
