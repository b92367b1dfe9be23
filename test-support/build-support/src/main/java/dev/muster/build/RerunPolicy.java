package dev.muster.build;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prevents Maven from rerunning a deterministic test, where a second attempt could only hide a bug.
 *
 * <p>Surefire has one rerun setting for all tests of a module. It reruns failed tests by discovering them again in the
 * same JVM. This class records the class of each deterministic test that fails and excludes it from later discoveries,
 * so the first result stands. A test is deterministic unless it is tagged {@code real-time} or its class is named
 * {@code *IT}.
 */
public final class RerunPolicy implements TestExecutionListener, PostDiscoveryFilter {
    private static final TestTag REAL_TIME = TestTag.create("real-time");

    /** Static because JUnit creates one instance as the listener and another as the filter. */
    private static final Set<String> FAILED_DETERMINISTIC_CLASSES = ConcurrentHashMap.newKeySet();

    /** Includes the tests inside tagged containers, because a dynamic test does not inherit tags. */
    private final Set<UniqueId> realTimeTests = ConcurrentHashMap.newKeySet();

    /** Called by JUnit's service loader. */
    public RerunPolicy() {}

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.getTags().contains(REAL_TIME)
                || test.getParentIdObject().filter(realTimeTests::contains).isPresent()) {
            realTimeTests.add(test.getUniqueIdObject());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        boolean isRealTime = realTimeTests.remove(test.getUniqueIdObject());
        if (result.getStatus() == TestExecutionResult.Status.FAILED && !isRealTime) {
            testClassName(test.getUniqueIdObject())
                    .filter(name -> !name.endsWith("IT"))
                    .ifPresent(FAILED_DETERMINISTIC_CLASSES::add);
        }
    }

    @Override
    public FilterResult apply(TestDescriptor test) {
        boolean hasFailed = testClassName(test.getUniqueId())
                .filter(FAILED_DETERMINISTIC_CLASSES::contains)
                .isPresent();
        return hasFailed ? FilterResult.excluded("a deterministic test is not rerun") : FilterResult.included(null);
    }

    /** The segment after the engine's names the class, also for nested, parameterized and dynamic tests. */
    private static Optional<String> testClassName(UniqueId id) {
        return id.getSegments().stream().skip(1).findFirst().map(UniqueId.Segment::getValue);
    }
}
