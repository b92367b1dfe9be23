package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.control.RefusedCallException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class RemoteObjectTest {
    /** An example of a remote interface, as a test would define it. */
    private interface Counting {
        long add(long amount, Map<String, Integer> labels);

        long pid();

        @Nullable
        Object any(@Nullable Object value);

        default long addTwice(long amount) {
            return add(amount, Map.of()) + add(amount, Map.of());
        }
    }

    private static final class TallyCounting implements Counting {
        private final Tally tally;

        TallyCounting(Tally tally) {
            this.tally = tally;
        }

        @Override
        public long add(long amount, Map<String, Integer> labels) {
            if (amount < 0) {
                throw new IllegalArgumentException("amount must not be negative, was " + amount);
            }
            return tally.add(amount);
        }

        @Override
        public long pid() {
            return ProcessHandle.current().pid();
        }

        @Override
        public @Nullable Object any(@Nullable Object value) {
            if ("error".equals(value)) {
                throw new AssertionError("as asked");
            }
            return "thread".equals(value) ? Thread.currentThread() : value;
        }
    }

    @TempDir
    Path logs;

    @AutoClose
    private final Conductor conductor = Conductors.open();

    private JvmProcess<Tally> process;
    private Counting counting;

    @BeforeEach
    void open() throws Exception {
        process = conductor.launch(JvmLaunchSpec.of("n1", logs.resolve("n1.log")), Tally::new);
        counting = process.remote(Counting.class, TallyCounting::new, Until.PATIENCE);
    }

    @Test
    void methods_run_on_the_same_remote_object() throws Exception {
        assertThat(counting.add(3, Map.of("a", 1))).isEqualTo(3);
        assertThat(counting.add(4, Map.of())).isEqualTo(7);
        assertThat(counting.addTwice(1)).isEqualTo(8 + 9);
        assertThat(counting.pid()).isEqualTo(process.pid());
        assertThat(counting.any(null)).isNull();
        assertThat(process.<Long>call(tally -> tally.add(0), Until.PATIENCE)).isEqualTo(9);
    }

    @Test
    void an_exception_from_a_method_arrives_as_a_remote_call_exception() {
        assertThatThrownBy(() -> counting.add(-1, Map.of()))
                .isInstanceOf(RemoteCallException.class)
                .hasMessage("on n1: java.lang.IllegalArgumentException: amount must not be negative, was -1");
    }

    @Test
    void an_unserializable_argument_or_result_is_rejected_by_name() {
        assertThatThrownBy(() -> counting.any(new Object()))
                .isInstanceOf(RefusedCallException.class)
                .hasMessageStartingWith("argument 1 (value) of Counting.any cannot be sent: it is a java.lang.Object");
        assertThatThrownBy(() -> counting.any("thread"))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("the result of Counting.any cannot be sent: it is a java.lang.Thread");
    }

    @Test
    void two_proxies_are_unequal_and_name_their_process() throws Exception {
        Counting second = process.remote(Counting.class, TallyCounting::new, Until.PATIENCE);

        assertThat(List.of(second, counting).indexOf(counting)).isEqualTo(1);
        assertThat(Set.of(counting, second)).contains(counting, second).hasSize(2);
        assertThat(counting).hasToString("Counting on n1");
    }

    @Test
    void rejects_a_non_interface_type_and_a_factory_that_returns_null() {
        assertThatThrownBy(() -> process.remote(TallyCounting.class, TallyCounting::new, Until.PATIENCE))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("type must be an interface, was " + TallyCounting.class.getName());
        assertThatThrownBy(() -> process.remote(Counting.class, tally -> null, Until.PATIENCE))
                .isInstanceOf(RemoteCallException.class)
                .hasMessageContaining("the factory must make a " + Counting.class.getName() + ", made null");
    }

    @Test
    void a_proxy_of_a_killed_process_throws_process_gone() {
        process.kill();

        assertThatThrownBy(() -> counting.pid()).isInstanceOf(ProcessGoneException.class);
    }

    @Test
    void an_error_that_a_method_throws_keeps_its_type() {
        assertThatThrownBy(() -> counting.any("error"))
                .isInstanceOfSatisfying(
                        RemoteCallException.class,
                        failure -> assertThat(failure.remoteType()).isEqualTo("java.lang.AssertionError"));
    }
}
