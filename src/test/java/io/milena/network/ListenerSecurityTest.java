package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.settings.ListenerSecurity;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ListenerSecurityTest {

  @Test
  void aControllerListenerServesNoRecordsAndNoGroups() {
    ListenerSecurity controller = new ListenerSecurity(null, null, null, true);
    assertThat(List.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.JOIN_GROUP, ApiKeys.OFFSET_COMMIT))
        .noneMatch(controller::serves)
        .allMatch(ListenerSecurity.NONE::serves);
    assertThat(List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.DESCRIBE_QUORUM))
        .allMatch(controller::serves);
  }
}
