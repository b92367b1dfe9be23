package dev.muster.testkit.listener;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * A JUnit listener that prints to {@link System#err} why a test or class was skipped or aborted, because Maven only
 * counts such tests. JUnit registers it automatically whenever the kit is on the class path.
 */
public final class SkippedTests implements TestExecutionListener {
    /** Creates the listener. JUnit calls this through the service loader. */
    public SkippedTests() {}

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        print(test, reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            print(test, result.getThrowable().map(Throwable::getMessage).orElse("no reason was given"));
        }
    }

    private static void print(TestIdentifier test, String reason) {
        System.err.println(displayName(test) + " was skipped: " + reason);
    }

    private static String displayName(TestIdentifier test) {
        return test.getSource()
                .map(source -> {
                    if (source instanceof MethodSource method) {
                        return method.getJavaClass().getSimpleName() + "." + method.getMethodName();
                    }
                    return source instanceof ClassSource type
                            ? type.getJavaClass().getSimpleName()
                            : null;
                })
                .orElse(test.getDisplayName());
    }
}
