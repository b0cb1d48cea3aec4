package io.milena.cli.acls;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Several;
import io.milena.metadata.image.security.Acl;
import io.milena.security.Explanation;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Adds rules. */
@Command(
    name = "add",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Allow somebody something, or deny it.",
      "What is denied stays so, whatever other rules allow. To allow reading, writing, deleting or"
          + " altering is to allow describing."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena acls add --user ana --operation Read --topic orders --group billing",
      "  bin/milena acls add --user ana --operation Write --topic ana. --prefix",
      "  bin/milena acls add --user '*' --operation All --topic secrets --deny"
    })
final class AddCommand implements Callable<Integer> {

  @Mixin private RuleOptions rule = new RuleOptions();

  @Option(names = "--prefix", description = "The names are what those of the resources begin with.")
  private boolean isPrefix;

  @Option(names = "--deny", description = "Deny it.")
  private boolean isDenied;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    rule.requireAddressOrNetwork();
    List<Acl> rules = rule.rules(isPrefix, isDenied);
    Several several = new Several(output, "rule");
    try (Admin admin = connection.admin()) {
      var added = admin.createAcls(rules.stream().map(Acl::toBinding).toList()).values();
      for (Acl each : rules) {
        String name = Explanation.inWords(each);
        try {
          Failures.await(added.get(each.toBinding()), "add the rule that " + name);
          several.done(name, "added");
        } catch (CliException refusal) {
          several.refused(name, refusal);
        }
      }
    }
    return several.finish();
  }
}
