package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.group.GroupStatus;
import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.Responses;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** The groups that the client may describe. */
record GroupsView(Client client, Paging<GroupRow> paging) implements View {

  private static final Comparator<GroupRow> BY_NAME = Comparator.comparing(GroupRow::name);
  private static final Map<String, Comparator<GroupRow>> COLUMNS =
      Map.of(
          "name",
          BY_NAME,
          "type",
          Comparator.comparing(row -> row.group().type()),
          "state",
          Comparator.comparing(row -> row.group().state()),
          "members",
          Comparator.comparingInt(row -> row.group().members().size()),
          "lag",
          Comparator.<GroupRow>comparingLong(row -> row.lag().known())
              .thenComparingInt(row -> row.lag().unknownPartitions()));

  GroupsView(Exchange exchange) {
    this(exchange.client(), Paging.of(exchange, BY_NAME, COLUMNS));
  }

  @Override
  public ObjectNode of(ViewContext observation) {
    List<GroupStatus> groups =
        observation
            .snapshot()
            .groups()
            .filter(group -> paging.matches(group.groupId()))
            .filter(
                group -> client.allows(AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId()))
            .toList();
    Paging.Page<GroupRow> page = paging.page(GroupRow.of(observation, groups, client).stream());
    return Responses.object().set("groups", page.json(GroupRow.json(observation, page.rows())));
  }
}
