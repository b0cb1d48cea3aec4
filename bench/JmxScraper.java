import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import javax.management.InstanceNotFoundException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** Reads every attribute of Kafka's MBeans from a local JMX port, as often as Datadog's agent does, until it is killed. */
public final class JmxScraper {

  private static final Duration INTERVAL = Duration.ofSeconds(15);
  private static final Duration SLEEP_STEP = Duration.ofMillis(100);

  public static void main(String[] arguments) throws Exception {
    JMXServiceURL url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + arguments[0] + "/jmxrmi");
    MBeanServerConnection node = JMXConnectorFactory.connect(url).getMBeanServerConnection();
    while (true) {
      Set<ObjectName> beans = node.queryNames(new ObjectName("kafka.*:*"), null);
      if (beans.isEmpty()) {
        throw new IllegalStateException("The node has no Kafka MBeans");
      }
      for (ObjectName bean : beans) {
        try {
          MBeanAttributeInfo[] attributes = node.getMBeanInfo(bean).getAttributes();
          node.getAttributes(bean, Arrays.stream(attributes).map(MBeanAttributeInfo::getName).toArray(String[]::new));
        } catch (InstanceNotFoundException ignored) {
          // The topic of the previous workload has been deleted.
        }
      }
      // The benchmark suspends this process together with its node. A single sleep would count that time, and scrape too often.
      for (long step = 0; step < INTERVAL.dividedBy(SLEEP_STEP); step++) {
        Thread.sleep(SLEEP_STEP);
      }
    }
  }
}
