package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method of a {@link ClusterTest} several times, each time with a new cluster and a random
 * {@link FaultPlan}. Use it instead of {@code @Test}. The method receives the cluster and the plan as parameters and
 * decides when to start the plan:
 *
 * <pre>{@code
 * @ClusterProperty(runs = 5, duration = "20s", faults = {FaultKind.CRASH, FaultKind.PARTITION})
 * void nothing_acknowledged_is_lost(Cluster cluster, FaultPlan plan) {
 *     cluster.checkWorkload(plan, Counter.class, List.of("a", "b"),
 *             id -> new Counter.Add(1), counter -> counter.await(new Counter.Get()));
 * }
 * }</pre>
 *
 * <p>When a run fails, the kit shrinks the plan by running the method again with smaller plans. Each attempt gets a new
 * cluster, but reuses the test instance and skips its {@code @BeforeEach} and {@code @AfterEach} methods. The seed, the
 * smallest failing plan and the command that reproduces it are printed and saved in the test's directory.
 *
 * <p>With {@code -Dcluster.seed=} the method runs once with that seed, and with {@code -Dcluster.plan=} it runs once
 * with the plan in that file.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith({ClusterExtension.class, ClusterPropertyInvocations.class})
public @interface ClusterProperty {
    /** The number of runs, from 1 to 10,000. The default is 5. */
    int runs() default 5;

    /**
     * The time by which all faults of a plan have ended, as a number followed by {@code ms}, {@code s}, {@code m} or
     * {@code h}. The default is 20 seconds.
     */
    String duration() default "20s";

    /**
     * The kinds of fault from which plans are generated; at least one is required. They need not be repeated in
     * {@link ClusterTest#faults}.
     */
    FaultKind[] faults();

    /**
     * The maximum number of additional runs used to shrink a failing plan. The default is 10, and 0 disables shrinking.
     */
    int shrinkTries() default 10;

    /** The number of seconds after which no further shrinking run is started, 0 or more. The default is 180. */
    int shrinkSeconds() default 180;
}
