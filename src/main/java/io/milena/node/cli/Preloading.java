package io.milena.node.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import java.lang.invoke.MethodHandles;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.List;
import javax.management.MBeanServer;
import javax.management.MBeanServerBuilder;
import javax.management.MBeanServerDelegate;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.protocol.ApiKeys;

/** Initializes the clients' libraries on another core while a command's arguments are parsed. */
public final class Preloading {

  private Preloading() {}

  /** Starts the initialization. It must precede any other use of JMX in the process. */
  static void start() {
    System.setProperty("javax.management.builder.initial", DiscardingServer.class.getName());
    Thread.ofPlatform().daemon().name("preloading").start(Preloading::run);
  }

  private static void run() {
    initialize(List.of(ApiKeys.class, AdminClientConfig.class));
    var _ = ManagementFactory.getPlatformMBeanServer();
    initialize(List.of(CBORParser.class, ObjectMapper.class));
  }

  private static void initialize(List<Class<?>> classes) {
    try {
      for (Class<?> each : classes) {
        MethodHandles.lookup().ensureInitialized(each);
      }
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Builds an MBean server that registers nothing. Each Kafka client waits for the platform's
   * server, which takes longer to describe the JVM's beans than a short command takes to run.
   */
  public static final class DiscardingServer extends MBeanServerBuilder {
    @Override
    public MBeanServer newMBeanServer(
        String domain, MBeanServer outer, MBeanServerDelegate delegate) {
      return (MBeanServer)
          Proxy.newProxyInstance(
              MBeanServer.class.getClassLoader(),
              new Class<?>[] {MBeanServer.class},
              (_, method, _) -> method.getReturnType() == boolean.class ? false : null);
    }
  }
}
