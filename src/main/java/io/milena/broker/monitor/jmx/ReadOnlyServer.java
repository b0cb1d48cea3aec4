package io.milena.broker.monitor.jmx;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.management.AttributeNotFoundException;
import javax.management.MBeanServer;
import javax.management.NotificationListener;
import org.jspecify.annotations.Nullable;

/**
 * Restricts remote clients to reading attributes. They cannot invoke operations, set attributes, or
 * create or remove beans, which rules out heap dumps, diagnostic commands and loading code.
 */
final class ReadOnlyServer implements InvocationHandler {

  /** The methods that read. The connector itself uses the class loaders, and clients cannot. */
  private static final Set<String> READS =
      Set.of(
          "getAttribute",
          "getAttributes",
          "getDefaultDomain",
          "getDomains",
          "getMBeanCount",
          "getMBeanInfo",
          "getObjectInstance",
          "isInstanceOf",
          "isRegistered",
          "queryMBeans",
          "queryNames",
          "getClassLoaderFor",
          "getClassLoaderRepository",
          "hashCode",
          "toString");

  private static final Set<String> SUBSCRIPTIONS =
      Set.of("addNotificationListener", "removeNotificationListener");

  /** The attributes of {@code java.lang:type=Runtime} that can contain passwords. */
  private static final Set<String> HIDDEN = Set.of("InputArguments", "SystemProperties");

  private final MBeanServer server;
  private final Runnable authorization;

  private ReadOnlyServer(MBeanServer server, Runnable authorization) {
    this.server = server;
    this.authorization = authorization;
  }

  /**
   * Returns a read-only view of a server.
   *
   * @param authorization runs before each call, and throws a {@link SecurityException} to deny it
   */
  static MBeanServer of(MBeanServer server, Runnable authorization) {
    return (MBeanServer)
        Proxy.newProxyInstance(
            ReadOnlyServer.class.getClassLoader(),
            new Class<?>[] {MBeanServer.class},
            new ReadOnlyServer(server, authorization));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy is equal only to itself.
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    String name = method.getName();
    if (name.equals("equals")) {
      return proxy == arguments[0];
    }
    // A listener that is given by its name is another MBean, which the subscription would invoke.
    boolean isSubscription =
        SUBSCRIPTIONS.contains(name) && arguments[1] instanceof NotificationListener;
    if (!READS.contains(name) && !isSubscription) {
      throw new SecurityException("The JMX port is read-only: " + name + " is not allowed");
    }
    authorization.run();
    if (name.equals("getAttribute") && isHidden(arguments[1])) {
      throw new AttributeNotFoundException(
          arguments[1] + " is hidden because it can contain secrets");
    }
    if (name.equals("getAttributes") && arguments[1] instanceof String[] attributes) {
      arguments[1] = Stream.of(attributes).filter(each -> !isHidden(each)).toArray(String[]::new);
    }
    try {
      return method.invoke(server, arguments);
    } catch (InvocationTargetException failure) {
      throw Objects.requireNonNullElse(failure.getCause(), failure);
    }
  }

  private static boolean isHidden(@Nullable Object attribute) {
    return attribute != null && HIDDEN.contains(attribute);
  }
}
