package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rolls out a release that stores a value in a new component with every payment. */
@ClusterTest(
        nodes = 3,
        entities = FeePurse.class,
        release = "src/test/releases/fees-1",
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class AddedComponentIT {
    private static final int PURSES = 100;
    private static final long CENTS = 1_000_000;

    private final AtomicLong rounds = new AtomicLong();
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final Lock callerLock = new ReentrantLock(true);
    private ClusterNode caller;
    private CompletableFuture<Void> load;

    /** The restart of a new node gives its shards to the old one, which has to pass them on. */
    @Test
    @Tag("slow")
    void no_request_fails_and_no_fee_is_overlooked(Cluster cluster) {
        cluster.awaitAllUp();
        caller = cluster.node("n3");
        load = CompletableFuture.runAsync(this::payUntilOver);
        try {
            for (String name : List.of("n1", "n2", "n1", "n3")) {
                callThrough(cluster.node(name.equals("n3") ? "n1" : "n3"));
                cluster.node(name).stop();
                awaitRounds(cluster);
                cluster.node(name).restart(Release.present());
                cluster.awaitAllUp();
                awaitRounds(cluster);
            }
        } finally {
            isOver.set(true);
        }
        load.join();
    }

    private void callThrough(ClusterNode node) {
        callerLock.lock();
        try {
            caller = node;
        } finally {
            callerLock.unlock();
        }
    }

    private void awaitRounds(Cluster cluster) {
        long enough = rounds.get() + 10;
        cluster.await("ten more rounds are paid", Cluster.PATIENCE, () -> rounds.get() >= enough || load.isDone());
        load.getNow(null);
    }

    /** A total that has once included a fee must grow by another one with each payment. */
    private void payUntilOver() {
        long[] fees = new long[PURSES];
        while (!isOver.get()) {
            List<Long> totals;
            callerLock.lock();
            try {
                totals = caller.call(AddedComponentIT::payAll);
            } finally {
                callerLock.unlock();
            }
            long round = rounds.incrementAndGet();
            for (int purse = 0; purse < PURSES; purse++) {
                long charged = totals.get(purse) - round * CENTS;
                assertThat(charged)
                        .as("the fees of purse %s", purse)
                        .isBetween(fees[purse] == 0 ? 0 : fees[purse] + 1, fees[purse] + 1);
                fees[purse] = charged;
            }
        }
        assertThat(fees).doesNotContain(0);
    }

    private static List<Long> payAll(Node node) {
        List<CompletableFuture<Long>> totals = IntStream.range(0, PURSES)
                .mapToObj(purse -> node.entity(FeePurse.class, "purse-" + purse)
                        .ask(new FeePurse.Pay(CENTS), Duration.ofSeconds(30))
                        .toCompletableFuture())
                .toList();
        return new ArrayList<>(totals.stream().map(CompletableFuture::join).toList());
    }
}
