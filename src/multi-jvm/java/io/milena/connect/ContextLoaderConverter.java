package io.milena.connect;

import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.StringConverter;

/** A converter plugin that, like many real ones, relies on the thread's context class loader. */
public final class ContextLoaderConverter extends StringConverter {

  @Override
  public SchemaAndValue toConnectData(String topic, byte[] value) {
    if (Thread.currentThread().getContextClassLoader() != getClass().getClassLoader()) {
      throw new DataException("called with another plugin's class loader");
    }
    return super.toConnectData(topic, value);
  }
}
