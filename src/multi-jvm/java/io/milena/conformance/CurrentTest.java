package io.milena.conformance;

import java.lang.reflect.Method;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** The state of the one test that is running, which Kafka's harnesses do not pass to a broker. */
public final class CurrentTest implements InvocationInterceptor, ExecutionCondition {

  public enum Phase {
    SETUP,
    BODY,
    TEARDOWN
  }

  private static volatile String name = "";
  private static volatile Phase phase = Phase.SETUP;
  private static volatile boolean hasBroker;

  static void begin(String test) {
    name = test;
    phase = Phase.SETUP;
    hasBroker = false;
  }

  /** Returns whether a part of the test's CLASS#METHOD matches a regular expression. */
  public static boolean matches(String regex) {
    return Pattern.compile(regex).matcher(name).find();
  }

  public static String className() {
    return name.split("#")[0];
  }

  public static Phase phase() {
    return phase;
  }

  public static void onBrokerStart() {
    hasBroker = true;
  }

  static boolean hasBroker() {
    return hasBroker;
  }

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    return context.getDisplayName().endsWith(".NoOpShareStatePersister")
        ? ConditionEvaluationResult.disabled(
            "A node has no persister, so both variants are the same.")
        : ConditionEvaluationResult.enabled("");
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> body, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    phase = Phase.BODY;
    try {
      body.proceed();
    } finally {
      phase = Phase.TEARDOWN;
    }
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> body, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    interceptTestMethod(body, method, context);
  }

  /** Skips Kafka's check for leaked threads, or one failed test would fail all later classes. */
  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> body, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    if (method.getExecutable().getDeclaringClass().getSimpleName().equals("QuorumTestHarness")) {
      body.skip();
    } else {
      body.proceed();
    }
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> body, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    interceptBeforeAllMethod(body, method, context);
  }
}
