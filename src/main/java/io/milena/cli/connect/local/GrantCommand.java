package io.milena.cli.connect.local;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.pipeline.ConnectorSettings;
import io.milena.pipeline.Need;
import io.milena.pipeline.Pipeline;
import io.milena.pipeline.PipelineFile;
import io.milena.pipeline.WorkerDirectory;
import io.milena.pipeline.message.Messages;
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

/** Gives a worker a user of its own, and the rights that it and its pipelines need. */
@Command(
    name = "grant",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "In a secured cluster: give the worker a user, and just the rights that it needs.",
      "The user has the name of the group. Run it again for new pipelines; it takes no right away."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena connect grant pipelines", "  bin/milena connect start --dir pipelines"})
public final class GrantCommand implements Callable<Integer> {

  private static final ScramCredentialInfo CREDENTIAL =
      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);

  @Parameters(
      paramLabel = "FILE|DIR",
      arity = "0..*",
      description = "The pipelines that it is to run.")
  private List<Path> paths = new ArrayList<>();

  @Mixin private LocalWorker worker = new LocalWorker();
  @Mixin private GroupOption group = new GroupOption();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException {
    String user = group.group().name();
    Set<Need> needs = needs();
    try (Admin admin = connection.admin()) {
      if (!connection.given().getOrDefault("security.protocol", "").startsWith("SASL")) {
        throw CliException.usage(
            "nobody logs in by password at %s: a worker needs no user there"
                .formatted(connection.bootstrap()));
      }
      if (!Failures.await(admin.describeUserScramCredentials().users(), "list the users")
          .contains(user)) {
        create(admin, user);
      } else if (!Files.exists(worker.directory().login())) {
        output.warning(
            "user '%s' exists already: start a worker here with --config and the login.properties of the first"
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
      Failures.await(admin.createAcls(rules).all(), "give user '" + user + "' its rights");
    }
    print(needs);
    return ExitCode.OK;
  }

  private Set<Need> needs() throws IOException {
    Set<Need> needs = new LinkedHashSet<>(Need.of(group.group()));
    for (Path path : paths) {
      for (PipelineFile file : PipelineFile.read(path)) {
        Pipeline pipeline = new Pipeline(file);
        if (!pipeline.faults().isEmpty()) {
          throw CliException.usage(pipeline.faults().getFirst().in(file.fileName()));
        }
        List<Need> own =
            Need.of(
                group.group(),
                ConnectorSettings.of(pipeline.translated(_ -> true), group.group(), Set.of()),
                pipeline.readsTopics());
        if (own.stream().anyMatch(need -> need.resource().name().matches("\\*|.*\\$\\{.*"))) {
          throw CliException.usage(
              file.fileName()
                  + ": write out the names of topics and groups, or give the rights by 'bin/milena"
                  + " acls add'");
        }
        if (own.stream()
            .noneMatch(
                need -> need.setting().matches("(kafka\\.)?topic.*|source\\.cluster\\.alias"))) {
          output.warning(
              file.fileName()
                  + " does not tell which topics it uses: give the rights on them by 'bin/milena"
                  + " acls add'");
        }
        needs.addAll(own);
      }
    }
    return needs;
  }

  private void create(Admin admin, String user) throws IOException {
    String password = UUID.randomUUID().toString();
    Map<String, String> login = new HashMap<>(connection.given());
    // Whom to trust, and nothing of who the caller is.
    login
        .keySet()
        .removeIf(
            setting -> !setting.matches("security\\.protocol|ssl\\.(truststore|endpoint)\\..*"));
    login.put("sasl.mechanism", CREDENTIAL.mechanism().mechanismName());
    login.put(
        "sasl.jaas.config",
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(ScramLoginModule.class.getName(), user, password));
    login.put(WorkerDirectory.REST_PASSWORD, UUID.randomUUID().toString());
    Failures.await(
        admin
            .alterUserScramCredentials(
                List.of(new UserScramCredentialUpsertion(user, CREDENTIAL, password)))
            .all(),
        "create user '" + user + "'");
    worker.write(
        worker.directory().login(),
        login,
        "How the workers of this group log in: keep it to yourself");
    output.remark(
        "created user '%s'; the worker finds its login in %s"
            .formatted(user, worker.directory().login()));
  }

  private void print(Set<Need> needs) {
    Table table = new Table("RESOURCE", "NAME", "MAY");
    ArrayNode all = Output.array();
    for (Need need : needs) {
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
