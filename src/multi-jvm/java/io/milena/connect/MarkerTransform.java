package io.milena.connect;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.transforms.Transformation;

/** A third-party transform, which tests package without a manifest. It marks the field "name". */
public final class MarkerTransform<R extends ConnectRecord<R>> implements Transformation<R> {

  @Override
  public R apply(R record) {
    if (record.value() instanceof Struct row && row.schema().field("name") != null) {
      row.put("name", row.get("name") + "!");
    }
    return record;
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
