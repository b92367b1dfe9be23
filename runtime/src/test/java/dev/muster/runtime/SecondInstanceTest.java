package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeLease;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.shutdown.ResourceStack;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts two instances on one database as if in two containers: each has its own lock directory, and the port that the
 * first advertises is closed for the second.
 */
@Tag("real-time")
class SecondInstanceTest {
    private static final String LOCK_DIRECTORY = "muster.downing.lock-directory";
    private static final String JOIN_TIMEOUT = "muster.join-timeout";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final ResourceStack resources = new ResourceStack();
    private String url;
    private String routedUrl;
    private int boundPort;
    private Relay storeRoute;
    private Node first;
    private Lock lock;

    @BeforeEach
    void startFirst(@TempDir Path directory) throws IOException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer server = PostgresqlServer.shared();
        url = server.createDatabase();
        boundPort = NodeStartTest.freePort();
        storeRoute = resources.add(Relay.between(0, server.port()));
        routedUrl = url.replace(":" + server.port(), ":" + storeRoute.port());
        first = resources.add(instance(routedUrl)
                .host("127.0.0.1")
                .port(NodeStartTest.freePort())
                .bind("127.0.0.1", boundPort)
                .start());
        lock = first.locks().acquire("bills", PATIENCE);
        System.setProperty(LOCK_DIRECTORY, directory.toString());
        System.setProperty(JOIN_TIMEOUT, "5s");
        ConfigFactory.invalidateCaches();
    }

    @AfterEach
    void stop() {
        System.clearProperty(LOCK_DIRECTORY);
        System.clearProperty(JOIN_TIMEOUT);
        ConfigFactory.invalidateCaches();
        resources.close();
    }

    @Test
    @Tag("slow")
    void the_second_instance_waits_and_names_the_running_one() {
        assertThatThrownBy(() -> resources.add(instance(url).start()))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll(
                        "it is running at [" + first.self().node().address(), "muster.seeds");

        assertThat(lock.isHeld()).isTrue();
    }

    @Test
    @Tag("slow")
    void an_instance_without_the_store_answers_reads_but_loses_its_lock_before_it_is_replaced() throws IOException {
        first.entity(Tally.class, "a").await(new Tally.Add(1));
        storeRoute.close();

        Node second = resources.add(instance(url).start());

        assertThat(lock.isHeld()).isFalse();
        assertThat(first.entity(Tally.class, "a").await(new Tally.Get())).isEqualTo(1);
        assertThat(second.locks().acquire("bills", PATIENCE).token()).isGreaterThan(lock.token());
        storeRoute.listen(storeRoute.port());
        await().atMost(PATIENCE)
                .failFast(lock::isHeld)
                .until(() -> first.system().whenTerminated().isCompleted());
    }

    @Test
    @Tag("slow")
    void a_node_without_a_lease_or_the_store_gives_way_to_one_that_reaches_the_store() throws IOException {
        resources.add(Relay.between(first.self().node().port(), boundPort));
        System.setProperty(JOIN_TIMEOUT, "120s");
        ConfigFactory.invalidateCaches();
        int peerPort = NodeStartTest.freePort();
        String[] seeds = {first.self().node().address(), "127.0.0.1:" + peerPort};
        Node peer =
                resources.add(instance(routedUrl).port(peerPort).seeds(seeds).start());
        storeRoute.close();
        peer.close();

        Node successor = resources.add(instance(url).port(peerPort).seeds(seeds).start());

        assertThat(successor.entity(Tally.class, "a").await(new Tally.Add(1))).isEqualTo(1);
        assertThat(NodeLease.of(first.system()).isValid()).isFalse();
    }

    private static Node.Builder instance(String url) {
        return Node.named("shop").postgresql(url).coordination().entity(Tally.class, Tally::new);
    }
}
