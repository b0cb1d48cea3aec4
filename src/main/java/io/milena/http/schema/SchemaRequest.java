package io.milena.http.schema;

import io.milena.http.Exchange;
import io.milena.schema.Subjects;
import io.milena.wire.schema.SubjectRights;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** What requests to the registry have in common: contexts, rights and parameters. */
public final class SchemaRequest {

  private static final String CONTEXTS = "contexts";

  private static final Set<String> IN_CONTEXTS =
      Set.of("subjects", "schemas", "config", "mode", "compatibility");

  private SchemaRequest() {}

  /** {@code /contexts/.eu/subjects} is {@code /subjects} of a context. */
  public static List<String> withoutContext(List<String> path) {
    return path.size() > 2 && path.getFirst().equals(CONTEXTS) && IN_CONTEXTS.contains(path.get(2))
        ? path.subList(2, path.size())
        : path;
  }

  /** The context of a request: the default one unless its path names another. */
  static String context(Exchange exchange) {
    Iterator<String> path = exchange.request().getUri().pathSegments().iterator();
    if (!path.next().equals(CONTEXTS) || !path.hasNext()) {
      return Subjects.DEFAULT_CONTEXT;
    }
    String context = path.next();
    return context.startsWith(".") ? context : "." + context;
  }

  /** The context by whose ids the client goes. */
  static String contextOfIds(Exchange exchange) {
    return Subjects.context(
        Subjects.within(context(exchange), exchange.query("subject").orElse("")));
  }

  /** The subject in the path, if the client has a right; without one all subjects are meant. */
  static String subject(Exchange exchange, AclOperation operation) {
    if (!exchange.hasPath("subject")) {
      if (operation != AclOperation.DESCRIBE) {
        exchange.client().requireOnCluster(operation);
      }
      return Subjects.within(context(exchange), Subjects.ALL);
    }
    String subject = Subjects.within(context(exchange), exchange.path("subject"));
    SubjectRights.require(exchange.client(), operation, subject);
    return subject;
  }

  /** Python says {@code True}. */
  static boolean flag(Exchange exchange, String name) {
    return exchange.query(name).filter("true"::equalsIgnoreCase).isPresent();
  }

  static boolean withDeleted(Exchange exchange) {
    return flag(exchange, "deleted") || flag(exchange, "deletedOnly");
  }

  /** Those that the client asks for: deleted ones only, and a part of what is left. */
  static <T> List<T> page(Exchange exchange, Stream<T> all, int most) {
    long limit = exchange.queryLong("limit", -1, -1, Integer.MAX_VALUE);
    return all.skip(exchange.queryLong("offset", 0, 0, Integer.MAX_VALUE))
        .limit(limit < 0 ? most : Math.min(limit, most))
        .toList();
  }

  /** {@code :*:} is every context, and {@code :.:} the default one. */
  static String prefix(Exchange exchange) {
    String prefix = exchange.query("subjectPrefix").orElse("");
    return prefix.startsWith(":*:")
        ? prefix.substring(3)
        : Subjects.within(context(exchange), prefix);
  }
}
