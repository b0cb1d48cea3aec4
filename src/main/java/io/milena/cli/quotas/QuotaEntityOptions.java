package io.milena.cli.quotas;

import io.milena.cli.CliException;
import io.milena.cli.Failures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select the entity to which a quota applies. */
final class QuotaEntityOptions {

  @Option(
      names = {"-u", "--user"},
      paramLabel = "NAME",
      description = "A user.")
  private @Nullable String user;

  @Option(names = "--default-user", description = "Each user without a quota of its own.")
  private boolean isDefaultUser;

  @Option(names = "--client-id", paramLabel = "ID", description = "A client id.")
  private @Nullable String clientId;

  @Option(names = "--default-client-id", description = "Each client id without a quota of its own.")
  private boolean isDefaultClientId;

  @Option(names = "--ip", paramLabel = "ADDRESS", description = "An IP address.")
  private @Nullable String ip;

  @Option(names = "--default-ip", description = "Each IP address without a quota of its own.")
  private boolean isDefaultIp;

  private ClientQuotaEntity entity() {
    Map<String, @Nullable String> names = new HashMap<>();
    add(names, ClientQuotaEntity.USER, user, isDefaultUser);
    add(names, ClientQuotaEntity.CLIENT_ID, clientId, isDefaultClientId);
    add(names, ClientQuotaEntity.IP, ip, isDefaultIp);
    if (names.isEmpty()) {
      throw CliException.usage(
          "specify --user, --client-id, --ip, --default-user, --default-client-id or --default-ip");
    }
    return new ClientQuotaEntity(names);
  }

  private static void add(
      Map<String, @Nullable String> names, String type, @Nullable String name, boolean isDefault) {
    if (name != null && isDefault) {
      throw CliException.usage("--" + type + " and --default-" + type + " are mutually exclusive");
    }
    if (name != null || isDefault) {
      names.put(type, name);
    }
  }

  /** Alters the quotas of the selected entity. */
  void change(Admin admin, List<ClientQuotaAlteration.Op> changes) {
    Failures.await(
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity(), changes))).all(),
        "change the quotas");
  }
}
