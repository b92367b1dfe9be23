package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.membership.marker.Internal;
import dev.muster.runtime.Profile;
import dev.muster.sharding.Entity;
import dev.muster.testkit.formation.Formation;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test method its own cluster of real JVMs, as a parameter of type {@link Cluster}. Annotate a class or a
 * single method:
 *
 * <pre>{@code
 * @ClusterTest(nodes = 3, entities = Counter.class)
 * class CounterSurvivesIT {
 *     @Test
 *     void recovers_the_count_after_its_owner_is_killed(Cluster cluster) {
 *         cluster.awaitAllUp();
 *         cluster.node("n1").run(node -> node.entity(Counter.class, "visits").await(new Counter.Add(1)));
 *         cluster.ownerOf(Counter.class, "visits").kill();
 *         ...
 *     }
 * }
 * }</pre>
 *
 * <p>The test method runs in the test's own JVM, which is never a cluster member. Nodes use the test's class path and
 * log to {@code target/cluster/<class>.<method>/<node>.log}. When a test fails, the kit prints the tail of each log and
 * writes reports to that directory. All nodes exit with the test, even if the test's JVM is killed. A test method can
 * also declare a {@link dev.muster.testkit.history.History} parameter.
 *
 * <p>Every test fails if two instances of one entity have had effects at the same time. If the application has thrown
 * an exception on a node, the message of a failed test begins with the first such exception.
 *
 * <p>Without network {@link #faults}, nodes use plain loopback addresses. Otherwise the kit selects the most realistic
 * network mode that is available and supports all declared faults, and prints its choice to standard output. If there
 * is none, the test is skipped with the reason. To request a mode, set {@code -Dcluster.network=} to
 * {@code namespaces}, {@code nftables}, {@code proxy} or {@code filter}.
 *
 * <p>The nodes share a new SQLite store. With {@code -Dcluster.postgresql=} set to a JDBC URL, they use a new schema in
 * that database instead, which is dropped after the test.
 *
 * <p>If the host or one of the JVMs stalls unexpectedly for {@code -Dcluster.stall-bound=} (2 seconds by default), the
 * result is unreliable and the test is aborted. With {@code -Dcluster.on-stall=fail} it fails instead, so that a build
 * cannot pass without completing it.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ClusterExtension.class)
public @interface ClusterTest {
    /**
     * The number of nodes started before the test, from 1 to 32. They are named {@code n1}, {@code n2} and so on. The
     * default is 3.
     */
    int nodes() default 3;

    /** How the initial nodes form the cluster. By default, the first node forms it and the others join. */
    @Internal
    Formation formation() default Formation.FIRST_ALONE;

    /**
     * Whether the kit starts the initial nodes before the test, which is the default. Otherwise the test calls
     * {@link Cluster#startInitialNodes}, for example after it has prepared the network or a store.
     */
    boolean autoStart() default true;

    /**
     * The entity types that every node hosts; none by default. Each needs a no-argument constructor. Register other
     * types in a {@link NodeSetup}.
     */
    Class<? extends Entity<?>>[] entities() default {};

    /**
     * The paths of the release that nodes initially run, as accepted by {@link Release#of}. By default, nodes run the
     * code that the test was built with.
     */
    String[] release() default {};

    /**
     * The timings of the nodes. The default is {@link Profile#LOCAL}, which replaces a failed node soonest. Choose the
     * profile of your production cluster to test its delays.
     */
    Profile profile() default Profile.LOCAL;

    /** Applies additional settings to each node before it starts. The default changes nothing. */
    Class<? extends NodeSetup> setup() default NodeSetup.Plain.class;

    /**
     * Additional JVM options for the nodes; none by default. They follow the kit's own options and therefore override
     * them.
     */
    String[] jvmFlags() default {};

    /**
     * The kinds of fault that the test injects; none by default. Crashes, restarts, pauses and CPU limits need no
     * declaration.
     */
    FaultKind[] faults() default {};

    /** The network modes in which the test may run. By default, any mode is allowed. */
    NetworkMode[] network() default {};
}
