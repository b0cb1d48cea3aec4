package io.milena.broker.monitor.jmx;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ObjectName;
import javax.management.ReflectionException;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;

/** A read-only MBean whose attributes are computed when they are read. */
final class MetricBean implements DynamicMBean {

  /** The attributes of a kind of bean. Beans share them, because a node may have thousands. */
  static final class Shape<T> {
    private final Map<String, Function<T, ?>> readers = new HashMap<>();
    private final List<MBeanAttributeInfo> attributes = new ArrayList<>();

    /** Adds an attribute. Must not be called after {@link #bean}. */
    <V> Shape<T> with(String name, Class<V> type, Function<T, V> reader) {
      readers.put(name, reader);
      attributes.add(
          new MBeanAttributeInfo(
              name, type.getName(), "Attribute exposed for management", true, false, false));
      return this;
    }

    /**
     * Returns a bean that reads its attributes from a source.
     *
     * @param sampler updates the moving averages of the source
     */
    MetricBean bean(T source, LongConsumer sampler) {
      return new MetricBean(
          attributes,
          name -> {
            Function<T, ?> reader = readers.get(name);
            return reader == null ? null : reader.apply(source);
          },
          sampler);
    }

    MetricBean bean(T source) {
      return bean(source, _ -> {});
    }
  }

  private static final Shape<LongSupplier> GAUGE =
      new Shape<LongSupplier>().with("Value", Long.class, LongSupplier::getAsLong);

  private final List<MBeanAttributeInfo> attributes;
  private final Function<String, @Nullable Object> values;
  private final LongConsumer sampler;

  private MetricBean(
      List<MBeanAttributeInfo> attributes,
      Function<String, @Nullable Object> values,
      LongConsumer sampler) {
    this.attributes = attributes;
    this.values = values;
    this.sampler = sampler;
  }

  /** Returns a bean with the single attribute {@code Value}. */
  static MetricBean gauge(LongSupplier value) {
    return GAUGE.bean(value);
  }

  /** Updates the bean's moving averages, if it has any. */
  void sample(long nowNanos) {
    sampler.accept(nowNanos);
  }

  /** Returns each attribute as a metric, whose group is the type in the bean's name. */
  List<KafkaMetric> toMetrics(ObjectName bean) {
    Map<String, String> tags = new TreeMap<>(bean.getKeyPropertyList());
    String group = tags.remove("type");
    List<KafkaMetric> metrics = new ArrayList<>();
    for (MBeanAttributeInfo attribute : attributes) {
      // Kafka reports the attribute CommitId as commit-id.
      String name = attribute.getName().replaceAll("(?<=.)(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
      Gauge<Object> value = (_, _) -> Objects.requireNonNull(values.apply(attribute.getName()));
      metrics.add(
          new KafkaMetric(
              new Object(),
              new MetricName(name, group, "", tags),
              value,
              new MetricConfig(),
              Time.SYSTEM));
    }
    return metrics;
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    Object value = values.apply(name);
    if (value == null) {
      throw new AttributeNotFoundException("No such attribute: " + name);
    }
    return value;
  }

  @Override
  public AttributeList getAttributes(String[] names) {
    AttributeList found = new AttributeList();
    for (String name : names) {
      Object value = values.apply(name);
      if (value != null) {
        found.add(new Attribute(name, value));
      }
    }
    return found;
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException("No writable attribute: " + attribute.getName());
  }

  @Override
  public AttributeList setAttributes(AttributeList ignored) {
    return new AttributeList();
  }

  @Override
  public Object invoke(String operation, Object[] arguments, String[] signature)
      throws ReflectionException {
    throw new ReflectionException(new NoSuchMethodException(operation));
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    return new MBeanInfo(
        MetricBean.class.getName(),
        "A broker metric",
        attributes.toArray(MBeanAttributeInfo[]::new),
        null,
        null,
        null);
  }
}
