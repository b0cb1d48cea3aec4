package io.milena.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.Map;

/** Creates instances of large interfaces of which a test needs only a few methods. */
public final class Stubs {

  private Stubs() {}

  /** Returns an instance whose methods return the values by name. Any other call fails the test. */
  public static <T> T only(Class<T> type, Map<String, Object> values) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (method.getName().equals("hashCode")) {
                return System.identityHashCode(self);
              }
              if (method.getName().equals("equals")) {
                return self == arguments[0];
              }
              Object value = values.get(method.getName());
              assertThat(value).as(method.getName()).isNotNull();
              return value;
            }));
  }
}
