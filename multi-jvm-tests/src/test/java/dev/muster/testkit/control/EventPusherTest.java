package dev.muster.testkit.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.process.Conductors;
import dev.muster.testkit.process.JvmLaunchSpec;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.RemoteCallException;
import dev.muster.testkit.process.Tally;
import dev.muster.testkit.process.Until;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class EventPusherTest {
    @TempDir
    Path logs;

    private final List<PushedEvent> events = new CopyOnWriteArrayList<>();

    @AutoClose
    private final Conductor conductor = Conductors.open();

    private record Progress(int step) implements Serializable {}

    @Test
    void events_arrive_in_the_order_pushed_from_the_start_of_the_target_to_its_close() throws Exception {
        long beginNanos = System.nanoTime();
        JvmProcess<AutoCloseable> process = conductor.launch(listening(), () -> {
            EventPusher.push(new Progress(0));
            return () -> EventPusher.push(new Progress(101));
        });
        process.call(
                target -> {
                    IntStream.rangeClosed(1, 100).forEach(i -> EventPusher.push(new Progress(i)));
                    return 0;
                },
                Until.PATIENCE);
        process.stop();
        Until.holds("all arrived", () -> progress().size() == 102);

        assertThat(progress()).isEqualTo(IntStream.rangeClosed(0, 101).boxed().toList());
        assertThat(events).allSatisfy(event -> assertThat(event.nodeNanos()).isBetween(beginNanos, System.nanoTime()));
        assertThat(events).extracting(PushedEvent::process).containsOnly("n1");
    }

    @Test
    void a_listener_may_call_the_process_and_throw_and_misses_nothing() throws Exception {
        List<Long> totals = new CopyOnWriteArrayList<>();
        CompletableFuture<JvmProcess<Tally>> launched = new CompletableFuture<>();
        JvmLaunchSpec launch = JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withEventListener(event -> {
            totals.add(total(launched.join()));
            throw new AssertionError("a listener's own business");
        });
        JvmProcess<Tally> process = conductor.launch(launch, Tally::new);
        launched.complete(process);

        process.call(Tally::addAndPush, Until.PATIENCE);
        process.call(Tally::addAndPush, Until.PATIENCE);

        Until.holds("both told", () -> totals.size() >= 2);
        assertThat(totals).containsAnyOf(1L, 2L);
        assertThat(process.isAlive()).isTrue();
    }

    @Test
    void pushing_an_unserializable_event_throws_in_the_node() throws Exception {
        JvmProcess<Tally> process = conductor.launch(listening(), Tally::new);

        assertThatThrownBy(() -> process.call(
                        tally -> {
                            EventPusher.push(new java.util.ArrayList<>(List.of(tally)));
                            return 0;
                        },
                        Until.PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("an event cannot be sent: an element of it is a " + Tally.class.getName());
        assertThatThrownBy(() -> process.call(
                        tally -> {
                            EventPusher.push(new byte[EventPusher.MAX_EVENT_BYTES]);
                            return 0;
                        },
                        Until.PATIENCE))
                .hasMessageContaining("an event must take at most 65536 bytes, took 65563");
    }

    @Test
    void in_a_jvm_without_a_conductor_a_push_does_nothing() {
        assertThatCode(() -> EventPusher.push("nobody listens")).doesNotThrowAnyException();
    }

    private JvmLaunchSpec listening() {
        return JvmLaunchSpec.of("n1", logs.resolve("n1.log")).withEventListener(events::add);
    }

    private List<Integer> progress() {
        return events.stream()
                .filter(event -> event.value() instanceof Progress)
                .map(event -> ((Progress) event.value()).step())
                .toList();
    }

    private static long total(JvmProcess<Tally> process) {
        try {
            return process.call(tally -> tally.add(0), Until.PATIENCE);
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }
}
