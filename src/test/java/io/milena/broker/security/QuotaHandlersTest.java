package io.milena.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand.QuotaChange;
import io.milena.metadata.command.MetadataCommand.QuotaChanges;
import io.milena.metadata.image.security.QuotaEntity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;

class QuotaHandlersTest {

  @Test
  void auditLogRecordsQuotaEntityAndNewValue() {
    assertThat(
            QuotaHandlers.describeChanges(
                new QuotaChanges(
                    new QuotaEntity(
                        Map.of("user", Optional.of("ana"), "client-id", Optional.empty())),
                    List.of(
                        new QuotaChange("producer_byte_rate", OptionalDouble.of(1024)),
                        new QuotaChange("request_percentage", OptionalDouble.empty())))))
        .isEqualTo(
            "default client-id, user ana: producer_byte_rate 1024.0, request_percentage none");
  }
}
