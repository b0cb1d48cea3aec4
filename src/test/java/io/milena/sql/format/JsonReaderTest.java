package io.milena.sql.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.SqlType;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class JsonReaderTest {

  @Test
  void rejectsARecordWhoseValuesWouldFillTheHeap() {
    SqlType wide =
        new SqlType.Struct(
            IntStream.range(0, 1000)
                .mapToObj(i -> new SqlType.Field("f" + i, SqlType.Primitive.INTEGER))
                .toList());
    JsonReader reader = new JsonReader(new SqlType.ArrayOf(wide), -1);
    byte[] json = Utils.utf8("[" + "{},".repeat(1_000_000) + "{}]");

    assertThatThrownBy(() -> reader.read(json, 0))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining("increase the heap");
    assertThat((List<?>) reader.read(Utils.utf8("[{}]"), 0)).hasSize(1);
  }
}
