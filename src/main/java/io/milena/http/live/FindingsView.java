package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.Finding;
import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.Responses;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** The live view of all diagnostic findings about nodes, partitions and groups. */
record FindingsView(Client client, Paging<Finding> paging) implements View {

  private static final int NAMES_MAX = 8;

  FindingsView(Exchange exchange) {
    this(exchange.client(), Paging.of(exchange, Finding.ORDER, Map.of()));
  }

  @Override
  public ObjectNode of(ViewContext context) {
    client.requireOnCluster(AclOperation.DESCRIBE);
    Stream<Finding> matching =
        context.findings().stream()
            .filter(each ->
                paging.matches(each.title()) || each.names().stream().anyMatch(paging::matches));
    return Responses.object().set("findings", paging.page(matching).json(FindingsView::json));
  }

  /** Adds findings to another view. */
  static void put(ObjectNode view, Stream<Finding> findings) {
    view.putArray("findings").addAll(findings.limit(LISTED_MAX).map(FindingsView::json).toList());
  }

  static ObjectNode json(Finding finding) {
    ObjectNode json =
        Responses.object()
            .put("severity", finding.severity().name().toLowerCase(Locale.ROOT))
            .put("about", finding.about().name().toLowerCase(Locale.ROOT))
            .put("title", finding.title())
            .put("cause", finding.cause())
            .put("remedy", finding.remedy())
            .put("since_ms", finding.sinceMs())
            .put("names_count", finding.names().size());
    finding.names().stream().limit(NAMES_MAX).forEach(json.putArray("names")::add);
    return json;
  }
}
