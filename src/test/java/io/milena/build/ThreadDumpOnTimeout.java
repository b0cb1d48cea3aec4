package io.milena.build;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeoutException;
import javax.management.JMException;
import javax.management.ObjectName;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Prints a thread dump when a test fails with a timeout, before its nodes are stopped. JUnit's own
 * thread dump is not available for tests that run in a separate thread.
 */
public final class ThreadDumpOnTimeout
    implements TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    throw dumpIfTimeout(failure);
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    throw dumpIfTimeout(failure);
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    throw dumpIfTimeout(failure);
  }

  @Override
  public void handleAfterEachMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    throw dumpIfTimeout(failure);
  }

  @Override
  public void handleAfterAllMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    throw dumpIfTimeout(failure);
  }

  private static Throwable dumpIfTimeout(Throwable failure) {
    if (failure instanceof TimeoutException
        || failure instanceof ConditionTimeoutException
        || failure.getCause() instanceof ConditionTimeoutException) {
      try {
        System.out.println(threadDump());
      } catch (JMException e) {
        failure.addSuppressed(e);
      }
    }
    return failure;
  }

  /** Returns the output of {@code jcmd Thread.print}, which includes locks and deadlocks. */
  private static Object threadDump() throws JMException {
    return ManagementFactory.getPlatformMBeanServer()
        .invoke(
            new ObjectName("com.sun.management:type=DiagnosticCommand"),
            "threadPrint",
            new Object[] {new String[] {"-l"}},
            new String[] {String[].class.getName()});
  }
}
