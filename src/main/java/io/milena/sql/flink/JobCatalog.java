package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.GenericInMemoryCatalog;
import org.apache.flink.table.catalog.ObjectPath;
import org.apache.flink.table.catalog.exceptions.DatabaseNotExistException;
import org.apache.flink.table.catalog.exceptions.TableAlreadyExistException;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.factories.DynamicTableFactory;
import org.apache.flink.table.factories.DynamicTableSinkFactory;
import org.apache.flink.table.factories.DynamicTableSourceFactory;
import org.apache.flink.table.factories.Factory;

/**
 * The tables of one job. The catalog supplies their sources and sinks as objects, so Flink never
 * discovers a connector, and there are no options that could name a class or hold a password.
 */
final class JobCatalog extends GenericInMemoryCatalog
    implements DynamicTableSourceFactory, DynamicTableSinkFactory {

  static final String NAME = "milena";

  private final Map<String, DynamicTableSource> sources = new HashMap<>();
  private final Map<String, DynamicTableSink> sinks = new HashMap<>();

  JobCatalog() {
    super(NAME);
  }

  void addSource(String name, Schema schema, DynamicTableSource source) {
    sources.put(name, source);
    add(name, schema);
  }

  void addSink(String name, Schema schema, DynamicTableSink sink) {
    sinks.put(name, sink);
    add(name, schema);
  }

  private void add(String name, Schema schema) {
    try {
      createTable(
          new ObjectPath(getDefaultDatabase(), name),
          CatalogTable.newBuilder().schema(schema).build(),
          false);
    } catch (TableAlreadyExistException | DatabaseNotExistException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  @Override
  public Optional<Factory> getFactory() {
    return Optional.of(this);
  }

  @Override
  public DynamicTableSource createDynamicTableSource(DynamicTableFactory.Context context) {
    return requireNonNull(sources.get(context.getObjectIdentifier().getObjectName()));
  }

  @Override
  public DynamicTableSink createDynamicTableSink(DynamicTableFactory.Context context) {
    return requireNonNull(sinks.get(context.getObjectIdentifier().getObjectName()));
  }

  @Override
  public String factoryIdentifier() {
    return NAME;
  }

  @Override
  public Set<ConfigOption<?>> requiredOptions() {
    return Set.of();
  }

  @Override
  public Set<ConfigOption<?>> optionalOptions() {
    return Set.of();
  }
}
