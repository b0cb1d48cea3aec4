package io.milena.node.caching;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Banner;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.util.List;
import org.junit.jupiter.api.Test;

class PlainLambdasTest {

  /**
   * A class loader that loads a rewritten copy of one Scala class and delegates all other classes.
   */
  private static final class Rewriting extends ClassLoader {
    private final String name;

    Rewriting(String name) {
      super(PlainLambdasTest.class.getClassLoader());
      this.name = name;
    }

    @Override
    protected Class<?> loadClass(String wanted, boolean resolve) throws ClassNotFoundException {
      if (!wanted.equals(name)) {
        return super.loadClass(wanted, resolve);
      }
      try {
        byte[] rewritten = PlainLambdas.withPlainLambdas(classFile(name));
        return defineClass(name, rewritten, 0, rewritten.length);
      } catch (IOException unreadable) {
        throw new ClassNotFoundException(name, unreadable);
      }
    }
  }

  private static byte[] classFile(String name) throws IOException {
    String resource = "/" + name.replace('.', '/') + ".class";
    try (InputStream in = PlainLambdasTest.class.getResourceAsStream(resource)) {
      return in.readAllBytes();
    }
  }

  @Test
  void lambdasDoTheSameAndAreNotSerialisable() throws Exception {
    String name = "akka.util.ConstantFun$";
    Class<?> rewritten = new Rewriting(name).loadClass(name);
    Object module = rewritten.getField("MODULE$").get(null);

    Object before = akka.util.ConstantFun$.MODULE$.scalaIdentityFunction();
    Object after = rewritten.getMethod("scalaIdentityFunction").invoke(module);

    assertThat(before).isInstanceOf(Serializable.class);
    assertThat(after).isNotInstanceOf(Serializable.class);
    assertThat(((scala.Function1<Object, Object>) after).apply("x")).isEqualTo("x");
  }

  @Test
  void aClassWithoutSuchLambdasStaysAsItIs() throws IOException {
    for (Class<?> type : List.of(Banner.class, PlainLambdas.class)) {
      byte[] classFile = classFile(type.getName());
      assertThat(PlainLambdas.withPlainLambdas(classFile)).isSameAs(classFile);
    }
  }
}
