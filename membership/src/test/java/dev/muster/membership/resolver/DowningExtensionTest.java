package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionLogFormat;
import dev.muster.membership.lease.MusterDowning;
import dev.muster.membership.swim.PlainNodes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that listeners and callbacks cannot block the publishing thread, which also renews the lease. */
@Tag("real-time")
@Tag("extended")
class DowningExtensionTest {
    private final PlainNodes nodes = new PlainNodes();
    private final DowningExtension downing = DowningExtension.get(nodes.start(""));
    private final CountDownLatch released = new CountDownLatch(1);

    @AfterEach
    void stopNodes() {
        released.countDown();
        nodes.close();
    }

    @Test
    void a_blocked_listener_does_not_delay_the_decisions_of_another() {
        List<Decision> heard = new CopyOnWriteArrayList<>();
        downing.addDecisionListener(decision -> {
            awaitRelease();
            throw new AssertionError("planted");
        });
        downing.addDecisionListener(heard::add);

        downing.publishDecision(decision("b"));
        downing.publishDecision(decision("c"));

        assertThat(downing.decisions()).hasSize(2);

        Awaitility.await()
                .atMost(1, TimeUnit.MINUTES)
                .untilAsserted(() -> assertThat(heard).containsExactly(decision("b"), decision("c")));
    }

    @Test
    void a_listener_does_not_receive_decisions_made_before_it_was_added() {
        List<Decision> heard = new CopyOnWriteArrayList<>();
        downing.addDecisionListener(decision -> awaitRelease());
        downing.publishDecision(decision("b"));
        downing.publishDecision(decision("c"));

        downing.addDecisionListener(heard::add);
        downing.publishDecision(decision("d"));
        released.countDown();

        Awaitility.await()
                .atMost(1, TimeUnit.MINUTES)
                .untilAsserted(() -> assertThat(heard).contains(decision("d")));
        assertThat(heard).containsExactly(decision("d"));
    }

    @Test
    void callers_waiting_for_the_first_lease_do_not_block_each_other() {
        DowningExtension leased = leased();
        CompletableFuture<Void> before =
                leased.whenFirstLeaseGranted().thenRun(this::awaitRelease).toCompletableFuture();
        CompletableFuture<Void> quick =
                leased.whenFirstLeaseGranted().thenRun(() -> {}).toCompletableFuture();
        CompletableFuture<Void> after =
                leased.whenFirstLeaseGranted().thenRun(this::awaitRelease).toCompletableFuture();

        leased.setLeaseExpiry(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));

        assertThat(quick).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(Stream.of(before, after)).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void lease_and_fencing_callbacks_run_on_another_thread() {
        DowningExtension leased = leased();
        CompletableFuture<Thread> granted = onwards(leased.whenFirstLeaseGranted());
        leased.extendRemovedLeaseExpiry(System.nanoTime() + TimeUnit.SECONDS.toNanos(2));
        CompletableFuture<Thread> ended = onwards(leased.whenRemovedMembersFenced());

        leased.setLeaseExpiry(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));

        assertThat(Stream.of(granted, ended))
                .allSatisfy(thread -> assertThat(thread)
                        .succeedsWithin(1, TimeUnit.MINUTES)
                        .extracting(Thread::getName)
                        .asString()
                        .startsWith("muster-lease-callback"));
    }

    /** Starts a node that requires a lease and returns its extension. */
    private DowningExtension leased() {
        return DowningExtension.get(
                nodes.start("pekko.cluster.downing-provider-class = \"" + MusterDowning.class.getName() + "\""));
    }

    /** Returns the thread that runs the callbacks of {@code stage}. */
    private static CompletableFuture<Thread> onwards(CompletionStage<Void> stage) {
        return stage.thenApply(done -> Thread.currentThread()).toCompletableFuture();
    }

    /** Waits with a timeout, so that a test fails instead of hanging if this runs on the test thread. */
    private void awaitRelease() {
        try {
            released.await(1, TimeUnit.MINUTES);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private static Decision decision(String victim) {
        return DecisionLogFormat.parse("downing-decision/1 self=a:1#41 ground=CRASH victims=" + victim + ":1#43"
                        + " strategy=keep-majority/ verdict=DOWN_UNREACHABLE judged= spared= members= accusations= seen= swim="
                        + " isolation=CONNECTED")
                .orElseThrow();
    }
}
