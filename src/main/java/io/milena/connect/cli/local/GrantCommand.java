package io.milena.connect.cli.local;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.files.PropertiesFile;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.RequiredAcl;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.message.Messages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.utils.internals.SecurityUtils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Creates a user for a worker group and grants it the permissions that the workers and their
 * pipelines need.
 */
@Command(
    name = "grant",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "In a secured cluster, create a user for the worker with only the permissions it needs.",
      "The user is named after the group. Run this again for new pipelines; it never removes ACLs."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena connect grant pipelines", "  bin/milena connect start --dir pipelines"})
public final class GrantCommand implements Callable<Integer> {

  private static final ScramCredentialInfo CREDENTIAL =
      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);

  @Parameters(
      paramLabel = "FILE|DIR",
      arity = "0..*",
      description = "The pipelines that the worker will run.")
  private List<Path> paths = new ArrayList<>();

  @Mixin private LocalWorker worker = new LocalWorker();
  @Mixin private GroupOption group = new GroupOption();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException {
    String user = group.group().name();
    Set<RequiredAcl> needs = requiredAcls();
    try (Admin admin = connection.admin()) {
      if (!connection.userProperties().getOrDefault("security.protocol", "").startsWith("SASL")) {
        throw CliException.usage(
            "the connection to %s does not use SASL authentication, so a worker needs no user"
                .formatted(connection.bootstrap()));
      }
      if (!Failures.await(admin.describeUserScramCredentials().users(), "list the users")
          .contains(user)) {
        create(admin, user);
      } else if (!Files.exists(worker.directory().credentials())) {
        output.warning(
            "user '%s' already exists: start this worker with --config and the first worker's login.properties"
                .formatted(user));
      }
      List<AclBinding> rules =
          needs.stream()
              .flatMap(need ->
                  need.operations().stream()
                      .map(operation ->
                          new AclBinding(
                              need.resource(),
                              new AccessControlEntry(
                                  "User:" + user, "*", operation, AclPermissionType.ALLOW))))
              .distinct()
              .toList();
      Failures.await(admin.createAcls(rules).all(), "grant user '" + user + "' its permissions");
    }
    print(needs);
    return ExitCode.OK;
  }

  private Set<RequiredAcl> requiredAcls() throws IOException {
    Set<RequiredAcl> needs = new LinkedHashSet<>(RequiredAcl.of(group.group()));
    for (Path path : paths) {
      for (PipelineFile file : PipelineFile.read(path)) {
        Pipeline pipeline = new Pipeline(file);
        if (!pipeline.errors().isEmpty()) {
          throw CliException.usage(pipeline.errors().getFirst().in(file.fileName()));
        }
        List<RequiredAcl> own =
            RequiredAcl.of(
                group.group(),
                ConnectorSettings.of(pipeline.translated(_ -> true), group.group(), Set.of()),
                pipeline.readsTopics());
        if (own.stream().anyMatch(need -> need.resource().name().matches("\\*|.*\\$\\{.*"))) {
          throw CliException.usage(
              file.fileName()
                  + ": use literal topic and group names, or grant the permissions with 'bin/milena"
                  + " acls add'");
        }
        if (own.stream()
            .noneMatch(
                need -> need.setting().matches("(kafka\\.)?topic.*|source\\.cluster\\.alias"))) {
          output.warning(
              file.fileName()
                  + " does not specify which topics it uses: grant the permissions on them with"
                  + " 'bin/milena acls add'");
        }
        needs.addAll(own);
      }
    }
    return needs;
  }

  private void create(Admin admin, String user) throws IOException {
    String password = UUID.randomUUID().toString();
    Map<String, String> credentials = new HashMap<>(connection.userProperties());
    // Keep the protocol and trust settings, and drop the caller's credentials.
    credentials
        .keySet()
        .removeIf(
            setting -> !setting.matches("security\\.protocol|ssl\\.(truststore|endpoint)\\..*"));
    credentials.put("sasl.mechanism", CREDENTIAL.mechanism().mechanismName());
    credentials.put(
        "sasl.jaas.config",
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(ScramLoginModule.class.getName(), user, password));
    credentials.put(WorkerDirectory.REST_PASSWORD, UUID.randomUUID().toString());
    Failures.await(
        admin
            .alterUserScramCredentials(
                List.of(new UserScramCredentialUpsertion(user, CREDENTIAL, password)))
            .all(),
        "create user '" + user + "'");
    worker.service().createDirectory();
    PropertiesFile.writeSecret(
        worker.directory().credentials(),
        credentials,
        "Credentials of this group's workers. Keep this file secret.");
    output.note(
        "created user '%s'; the worker reads its credentials from %s"
            .formatted(user, worker.directory().credentials()));
  }

  private void print(Set<RequiredAcl> needs) {
    Table table = new Table("RESOURCE", "NAME", "OPERATIONS");
    ArrayNode all = Output.array();
    for (RequiredAcl need : needs) {
      String type = SecurityUtils.resourceTypeName(need.resource().resourceType());
      String name =
          need.resource().name()
              + (need.resource().patternType() == PatternType.PREFIXED ? "*" : "");
      List<String> operations =
          need.operations().stream().map(SecurityUtils::operationName).toList();
      table.row(type, name, String.join(", ", operations));
      all.addObject()
          .put("resource", type)
          .put("name", name)
          .set("operations", Messages.tree(operations));
    }
    output.either(table, all);
  }
}
