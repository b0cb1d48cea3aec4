package io.milena.network;

import java.lang.reflect.Method;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Sets the {@code throttle_time_ms} field, which most response classes have but no common interface
 * declares.
 */
final class ThrottleTime {

  private static final ClassValue<@Nullable Method> SETTERS =
      new ClassValue<>() {
        @Override
        protected @Nullable Method computeValue(Class<?> type) {
          try {
            return type.getMethod("setThrottleTimeMs", int.class);
          } catch (NoSuchMethodException none) {
            return null;
          }
        }
      };

  private ThrottleTime() {}

  /** Sets the throttle time of a response, if it has that field. */
  static void set(ApiMessage response, int throttleMs) {
    Method setter = SETTERS.get(response.getClass());
    if (setter != null) {
      try {
        setter.invoke(response, throttleMs);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
