package dev.muster.testkit;

import dev.muster.faults.FaultPlan;
import dev.muster.faults.plan.Shrinking;
import dev.muster.testkit.history.History;
import dev.muster.testkit.process.StartException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.opentest4j.TestAbortedException;

/** Shrinks the fault plan of a failed {@link ClusterProperty} by running the test method again with smaller plans. */
final class ClusterPropertyShrinker {
    private final TestRun run;
    private final ClusterProperty property;
    private final Method method;
    private final Object instance;
    private final List<Object> arguments;
    private long beginNanos;
    private int attempts;

    private ClusterPropertyShrinker(
            TestRun run, ClusterProperty property, Method method, Object instance, List<Object> arguments) {
        this.run = run;
        this.property = property;
        this.method = method;
        this.instance = instance;
        this.arguments = arguments;
    }

    static ClusterPropertyShrinker of(
            TestRun run, ClusterProperty property, ReflectiveInvocationContext<Method> invocation) {
        Object instance = invocation
                .getTarget()
                .orElseThrow(() -> new IllegalStateException("a method with @ClusterProperty must not be static"));
        return new ClusterPropertyShrinker(
                run, property, invocation.getExecutable(), instance, invocation.getArguments());
    }

    /** Searches for a smaller failing plan and reports it. Call this after the failed run has finished. */
    void shrink() {
        FaultPlan original = run.plan();
        FaultPlan smallest = original;
        beginNanos = System.nanoTime();
        if (property.shrinkTries() > 0 && !original.faults().isEmpty()) {
            // The original plan is known to fail, so it is not run again.
            smallest = Shrinking.of(
                            original, plan -> plan.equals(original) || failsWith(plan), property.shrinkTries() + 1)
                    .plan();
        }
        report(original, smallest);
    }

    private boolean failsWith(FaultPlan plan) {
        if (Thread.currentThread().isInterrupted()
                || Duration.ofNanos(System.nanoTime() - beginNanos).toSeconds() >= property.shrinkSeconds()) {
            return false;
        }
        attempts++;
        TestRun attempt = new TestRun(run.spec().forShrinkAttempt(attempts, plan));
        Optional<Throwable> failure = runAttempt(attempt);
        System.err.println("shrinking, try " + attempts + ": " + plan.faults().size() + " faults, "
                + failure.map(thrown -> "fails").orElse("does not fail"));
        return failure.isPresent();
    }

    private Optional<Throwable> runAttempt(TestRun attempt) {
        try {
            StallGuard.guard(() -> invoke(attempt), attempt::invalidatingStall, StallGuard.Policy.ABORT);
            return Optional.empty();
        } catch (TestAbortedException | StartException inconclusive) {
            return Optional.empty();
        } catch (Throwable failure) { // The test body may throw anything.
            return Optional.of(failure);
        } finally {
            attempt.finish();
        }
    }

    private Object invoke(TestRun attempt) throws Throwable {
        Object[] attemptArguments = arguments.stream()
                .map(each -> argumentForAttempt(attempt, each))
                .toArray();
        try {
            method.setAccessible(true);
            method.invoke(instance, attemptArguments);
            attempt.requireInvariants();
            return attempt;
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause() == null ? thrown : thrown.getCause();
        }
    }

    private static Object argumentForAttempt(TestRun attempt, Object argument) {
        if (argument instanceof Cluster) {
            return attempt.getOrStartCluster();
        }
        if (argument instanceof History) {
            return attempt.history();
        }
        return argument instanceof FaultPlan ? attempt.plan() : argument;
    }

    private void report(FaultPlan original, FaultPlan smallest) {
        Path folder = run.spec().settings().directory();
        try {
            Files.writeString(folder.resolve("plan-first.txt"), original.print());
            Files.writeString(folder.resolve("plan.txt"), smallest.print());
        } catch (IOException failure) {
            System.err.println(
                    "Failed to save the fault plan of " + run.spec().settings().title() + ": " + failure);
        }
        System.err.println("---- seed " + run.spec().settings().seed() + ", the smallest failing plan found in "
                + attempts + " tries has " + smallest.faults().size() + " faults:");
        System.err.print(smallest.print());
        System.err.println("---- run it again: " + run.rerunCommand());
    }
}
