package io.milena.security.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.security.QuotaEntity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {

  private static final String RATE = "producer_byte_rate";

  /** The precedence order of KIP-55, highest first. A dash denotes the default entity. */
  private static final List<String> ORDER =
      List.of(
          "user=ana client-id=app",
          "user=ana client-id=-",
          "user=ana",
          "user=- client-id=app",
          "user=- client-id=-",
          "user=-",
          "client-id=app",
          "client-id=-");

  private static QuotaEntity entity(String text) {
    Map<String, Optional<String>> names = new HashMap<>();
    for (String part : text.split(" ", -1)) {
      String[] name = part.split("=", -1);
      names.put(name[0], name[1].equals("-") ? Optional.empty() : Optional.of(name[1]));
    }
    return new QuotaEntity(names);
  }

  @Test
  void mostSpecificQuotaApplies() {
    Map<QuotaEntity, Map<String, Double>> quotas = new HashMap<>();
    quotas.put(entity("user=ben"), Map.of(RATE, 100.0));
    quotas.put(entity("user=ana client-id=app"), Map.of("request_percentage", 100.0));
    assertThat(ClientQuotas.find(quotas, "ana", "app", RATE)).isEmpty();
    for (int i = ORDER.size() - 1; i >= 0; i--) {
      String entity = ORDER.get(i);
      quotas.merge(entity(entity), Map.of(RATE, (double) i), (_, value) -> value);
      assertThat(ClientQuotas.find(quotas, "ana", "app", RATE))
          .as(entity)
          .contains(
              new ClientQuotas.Quota(i, entity.contains("user"), entity.contains("client-id")));
    }
  }
}
