package io.milena.apply.plan;

import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Derives the declarations for which a cluster has no difference. */
public final class Export {

  private Export() {}

  /** Returns the declarations, without the internal topics and those that have a use. */
  public static Declared of(Actual actual) {
    Declared all = new Declared();
    actual
        .topics()
        .forEach((name, topic) -> {
          if (!InternalTopics.contains(name, actual) && !actual.uses().containsKey(name)) {
            Map<String, String> config = new TreeMap<>(topic.config().own());
            config.keySet().removeIf(Planner::isTransient);
            Integer replicas =
                topic.replicasMin() == topic.replicasMax() ? topic.replicasMax() : null;
            all.topics().put(name, new Declared.Topic(topic.partitions(), replicas, config, ""));
          }
        });
    actual
        .subjects()
        .forEach((name, subject) ->
            all.schemas()
                .put(
                    name,
                    new Declared.Schema(unpinned(subject, actual), subject.compatibility(), "")));
    Set<String> variables = new HashSet<>();
    for (String user : actual.users().keySet()) {
      String variable = variable(user + "_PASSWORD");
      // Users whose names differ only in their case or punctuation must not share a password.
      for (int number = 2; !variables.add(variable); number++) {
        variable = variable(user + "_PASSWORD_" + number);
      }
      all.users().put(user, new Declared.User("${env:" + variable + "}", ""));
    }
    actual.acls().forEach(acl -> all.acls().put(acl, ""));
    actual
        .quotas()
        .forEach((entity, values) ->
            all.quotas().put(entity, new Declared.Quota(new TreeMap<>(values), "")));
    actual
        .groups()
        .forEach((name, config) ->
            all.groups().put(name, new Declared.Group(new TreeMap<>(config.own()), "")));
    return all;
  }

  /** Returns a text as the name of an environment variable. */
  public static String variable(String text) {
    return text.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_").replaceFirst("^(?=\\d)", "_");
  }

  /** A reference to the latest version needs no number, which would differ in another cluster. */
  private static SchemaContent unpinned(Actual.Subject subject, Actual actual) {
    List<SchemaReference> references = new ArrayList<>();
    for (SchemaReference each : subject.content().references()) {
      Actual.Subject target = actual.subjects().get(each.subject());
      boolean isLatest = target != null && target.version() == each.version();
      references.add(isLatest ? new SchemaReference(each.name(), each.subject(), -1) : each);
    }
    return new SchemaContent(
        subject.content().type(), subject.content().text(), references, null, null);
  }
}
