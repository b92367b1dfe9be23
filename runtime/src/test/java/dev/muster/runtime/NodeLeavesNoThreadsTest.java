package dev.muster.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Level;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.EntitySettings;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.stream.javadsl.JavaFlowSupport;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class NodeLeavesNoThreadsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Shorter than the time after which an idle thread ends although its pool was never closed. */
    private static final Duration PROMPTLY = Duration.ofSeconds(7);

    /** The JDK starts these on first use and shares them with the whole process. */
    private static final String JDK_THREADS = "CompletableFutureDelayScheduler|ForkJoinPool\\.commonPool-.*";

    @TempDir
    private Path data;

    /** A thread belongs to the group of the thread that created it, so this also finds those that bypass the owner. */
    private final ThreadGroup group = new ThreadGroup("node");

    @Test
    void a_node_that_was_used_and_closed_leaves_no_thread_behind() throws Exception {
        List<String> whileRunning = callInGroup(this::useAndCloseNode);

        assertThat(whileRunning)
                .contains(
                        "muster-lease",
                        "muster-lease-reader",
                        "muster-lease-assistant",
                        "muster-muster-timer",
                        "muster-muster-entity-watchdog",
                        "muster-muster-subscriber-watchdog",
                        "muster-sqlite-writer",
                        "muster-crdt-answers")
                .anyMatch(name -> name.startsWith("muster-web-io"))
                .anyMatch(name -> name.startsWith("muster-consumer-audit-"));
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(threadNames()).isEmpty());
    }

    @Test
    void a_timeout_that_is_pending_when_the_node_closes_still_fires() {
        CompletableFuture<Void> pending = new CompletableFuture<>();
        NodeThreads threads;
        try (Node node = Node.named("late").port(0).start()) {
            threads = NodeThreads.of(node.system());
            node.system().classicSystem().registerOnTermination((Runnable) () -> {
                Object unused = threads.orTimeout(pending, Duration.ofMillis(300));
            });
        }

        assertThat(pending.handle((result, failure) -> failure))
                .succeedsWithin(PATIENCE)
                .isInstanceOf(TimeoutException.class);
        await().atMost(PROMPTLY)
                .untilAsserted(() -> assertThat(threads.runningThreadNames()).isEmpty());
    }

    /** Returns the names of the threads just before the node closes. */
    private List<String> useAndCloseNode() throws Exception {
        CompletableFuture<Boolean> consumed = new CompletableFuture<>();
        CompletableFuture<Boolean> elected = new CompletableFuture<>();
        try (Node node = Node.named("tidy")
                .port(0)
                .data(data)
                .web(0)
                .api(0, api -> api.allowAnyCaller().expose(Tally.class, Tally.Get.class))
                .coordination()
                .entity(Tally.class, Tally::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                .consumer("audit", Tally.class, event -> completedFuture(consumed.complete(true)))
                .start()) {
            node.entity(Tally.class, "one").await(new Tally.Add(1));
            node.lead("chair", term -> {
                elected.complete(true);
                return () -> {};
            });
            assertThat(consumed).succeedsWithin(PATIENCE);
            assertThat(elected).succeedsWithin(PATIENCE);
            assertThat(JavaFlowSupport.Source.fromPublisher(
                                    node.entity(Tally.class, "one").watch(new Tally.Get()))
                            .runWith(Sink.head(), node.system()))
                    .succeedsWithin(PATIENCE);
            assertThat(node.flush(Level.MAJORITY, PATIENCE)).succeedsWithin(PATIENCE);
            try (InputStream metrics =
                    node.webAddress().resolve("/metrics").toURL().openStream()) {
                assertThat(metrics).isNotEmpty();
            }
            return threadNames();
        }
    }

    private <T> T callInGroup(Callable<T> work) throws Exception {
        FutureTask<T> task = new FutureTask<>(work);
        new Thread(group, task).start();
        return task.get();
    }

    private List<String> threadNames() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> group.parentOf(thread.getThreadGroup()))
                .map(Thread::getName)
                .filter(name -> !name.matches(JDK_THREADS))
                .toList();
    }
}
