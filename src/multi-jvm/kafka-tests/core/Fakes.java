package kafka.server;

import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Optional;
import org.mockito.MockMakers;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;
import org.mockito.stubbing.Answer;
import scala.Option;

/** Creates instances of Kafka's internal classes that have only some of their methods. */
final class Fakes {

  private Fakes() {}

  /** Returns an object whose other methods fail in the way that marks a test as internal. */
  static <T> T fake(Class<T> type, Map<String, Answer<?>> methods) {
    return proxy(
        type,
        call -> {
          String name = call.getMethod().getName();
          if (name.contains("$default$") || name.equals("toString")) {
            return Mockito.RETURNS_DEFAULTS.answer(call);
          }
          if (!methods.containsKey(name)) {
            throw missing(type.getSimpleName() + "." + name);
          }
          return methods.get(name).answer(call);
        });
  }

  static Error missing(String method) {
    return new NoSuchMethodError("fake " + method);
  }

  /** Fakes the type that the called method returns. */
  static Object fakeResult(InvocationOnMock call, Map<String, Answer<?>> methods) {
    return fake(call.getMethod().getReturnType(), methods);
  }

  /** Returns Java's or Scala's optional value, whichever the called method returns. */
  static Object optional(InvocationOnMock call, Object value) {
    boolean isJava = call.getMethod().getReturnType() == Optional.class;
    return isJava ? Optional.ofNullable(value) : Option.apply(value);
  }

  static <T> T proxy(Class<T> type, Answer<?> handler) {
    String maker = Modifier.isFinal(type.getModifiers()) ? MockMakers.INLINE : MockMakers.SUBCLASS;
    return Mockito.mock(
        type, Mockito.withSettings().mockMaker(maker).stubOnly().defaultAnswer(handler));
  }
}
