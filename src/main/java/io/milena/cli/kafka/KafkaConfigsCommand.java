package io.milena.cli.kafka;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code kafka-configs} for users, clients and IP addresses: SCRAM credentials (KIP-554) and quotas
 * (KIP-546). {@link KafkaTools} translates calls for topics and brokers.
 */
@Command(
    name = "kafka-configs",
    hidden = true,
    mixinStandardHelpOptions = true,
    description = "Manage SCRAM credentials and quotas with the options of Kafka's tool.")
public final class KafkaConfigsCommand implements Callable<Integer> {

  private static final Map<String, String> ENTITY_TYPES =
      Map.of(
          "users", ClientQuotaEntity.USER,
          "clients", ClientQuotaEntity.CLIENT_ID,
          "ips", ClientQuotaEntity.IP);

  @Option(names = "--alter")
  private boolean alters;

  @Option(names = "--describe")
  private boolean describes;

  @Option(names = "--entity-type")
  private List<String> types = new ArrayList<>();

  @Option(names = "--entity-name")
  private List<String> names = new ArrayList<>();

  @Option(names = "--entity-default")
  private List<Boolean> defaults = new ArrayList<>();

  @Option(names = "--add-config")
  private List<String> added = new ArrayList<>();

  @Option(names = "--delete-config", split = "\\s*,\\s*")
  private List<String> deleted = new ArrayList<>();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Override
  public Integer call() {
    require(alters != describes, "specify either --alter or --describe");
    require(!types.isEmpty(), "--entity-type is missing");
    require(
        ENTITY_TYPES.keySet().containsAll(types),
        "the entity type must be topics, brokers, users, clients or ips. Apache Kafka's own tool"
            + " supports the others");
    require(
        alters != (added.isEmpty() && deleted.isEmpty()),
        "--alter requires --add-config or --delete-config, which --describe does not take");
    int named = names.size() + defaults.size();
    require(
        alters ? named == types.size() : named <= types.size(),
        "specify one --entity-name or --entity-default for each --entity-type");
    try (Admin admin = connection.admin()) {
      if (alters) {
        alter(admin, entity());
      } else {
        describe(admin, entity());
      }
    }
    return ExitCode.OK;
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw CliException.usage("kafka-configs: " + problem);
    }
  }

  /** Pairs the types with the names in their order; null denotes the default entity. */
  private Map<String, @Nullable String> entity() {
    Map<String, @Nullable String> entity = new LinkedHashMap<>();
    int position = 0;
    int name = 0;
    for (ArgSpec argument : spec.commandLine().getParseResult().matchedArgs()) {
      String option = argument instanceof OptionSpec given ? given.longestName() : "";
      if (option.equals("--entity-name") || option.equals("--entity-default")) {
        entity.put(
            ENTITY_TYPES.get(types.get(position++)),
            option.equals("--entity-name") ? names.get(name++) : null);
      }
    }
    return entity;
  }

  private void alter(Admin admin, Map<String, @Nullable String> entity) {
    List<UserScramCredentialAlteration> credentials = new ArrayList<>();
    List<ClientQuotaAlteration.Op> quotas = new ArrayList<>();
    for (String list : added) {
      for (String config : KafkaTools.splitConfigs(list)) {
        if (config.startsWith("SCRAM-")) {
          ScramArgument scram = ScramArgument.parse(config, Set.of("iterations", "password"));
          credentials.add(
              new UserScramCredentialUpsertion(
                  user(entity),
                  new ScramCredentialInfo(scram.mechanism(), scram.iterations()),
                  scram.required("password")));
        } else {
          String[] pair = config.split("\\s*=\\s*", 2);
          require(
              pair.length == 2 && pair[1].matches("\\d+(\\.\\d+)?([eE]\\d+)?"),
              "--add-config takes SCRAM-SHA-256=[...], SCRAM-SHA-512=[...] and QUOTA=NUMBER");
          quotas.add(new ClientQuotaAlteration.Op(pair[0], Double.valueOf(pair[1])));
        }
      }
    }
    for (String config : deleted) {
      ScramMechanism mechanism = ScramMechanism.fromMechanismName(config);
      if (mechanism == ScramMechanism.UNKNOWN) {
        quotas.add(new ClientQuotaAlteration.Op(config, null));
      } else {
        credentials.add(new UserScramCredentialDeletion(user(entity), mechanism));
      }
    }
    require(
        credentials.isEmpty() || quotas.isEmpty(),
        "change SCRAM credentials and quotas in separate calls");
    if (quotas.isEmpty()) {
      Failures.await(admin.alterUserScramCredentials(credentials).all(), "change the credentials");
    } else {
      ClientQuotaAlteration change =
          new ClientQuotaAlteration(new ClientQuotaEntity(entity), quotas);
      Failures.await(admin.alterClientQuotas(List.of(change)).all(), "change the quotas");
    }
    output.line("Completed updating config for %s.".formatted(label(entity, "user", "%s %s")));
  }

  private static String user(Map<String, @Nullable String> entity) {
    String user = entity.get(ClientQuotaEntity.USER);
    if (user == null || entity.size() > 1) {
      throw CliException.usage("kafka-configs: SCRAM credentials require one user by name");
    }
    return user;
  }

  private void describe(Admin admin, Map<String, @Nullable String> entity) {
    ClientQuotaFilter filter =
        ClientQuotaFilter.containsOnly(
            types.stream()
                .map(type -> filter(ENTITY_TYPES.getOrDefault(type, type), entity))
                .toList());
    Failures.await(admin.describeClientQuotas(filter).entities(), "list the quotas")
        .forEach((owner, quotas) ->
            output.line(
                "Quota configs for %s are %s"
                    .formatted(
                        label(owner.entries(), "user-principal", "%s '%s'"),
                        new TreeMap<>(quotas)
                            .entrySet().stream()
                                .map(each ->
                                    each.getKey()
                                        + "="
                                        + BigDecimal.valueOf(each.getValue()).toPlainString())
                                .collect(Collectors.joining(", ")))));
    if (!types.equals(List.of("users")) || !defaults.isEmpty()) {
      return;
    }
    new TreeMap<>(Failures.await(admin.describeUserScramCredentials().all(), "list the users"))
        .forEach((user, description) -> {
          if (names.isEmpty() || names.contains(user)) {
            output.line(
                "SCRAM credential configs for user-principal '%s' are %s"
                    .formatted(
                        user,
                        description.credentialInfos().stream()
                            .map(each ->
                                each.mechanism().mechanismName()
                                    + "=iterations="
                                    + each.iterations())
                            .collect(Collectors.joining(", "))));
          }
        });
  }

  private static ClientQuotaFilterComponent filter(
      String type, Map<String, @Nullable String> entity) {
    String name = entity.get(type);
    if (name != null) {
      return ClientQuotaFilterComponent.ofEntity(type, name);
    }
    return entity.containsKey(type)
        ? ClientQuotaFilterComponent.ofDefaultEntity(type)
        : ClientQuotaFilterComponent.ofEntityType(type);
  }

  private static String label(
      Map<String, @Nullable String> entity, String userType, String format) {
    List<String> parts = new ArrayList<>();
    new TreeMap<>(entity)
        .reversed()
        .forEach((type, name) -> {
          String displayed = type.equals(ClientQuotaEntity.USER) ? userType : type;
          parts.add(
              name == null ? "the default " + displayed : String.format(format, displayed, name));
        });
    return String.join(", ", parts);
  }
}
