package dev.muster.sharding.routing;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.sharding.explore.Interleavings;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Lincheck's model checker on the gate. Run one after the other, a use never finds that what it uses is dead; so a schedule in which it
 * does is no order of these operations. At the end each call has run.
 */
class GateInterleavingsTest {
    @Test
    void no_reader_outlives_a_grace_period_and_no_callback_is_lost() {
        Interleavings.check(Guarded.class);
    }

    @Test
    @Tag("chaos")
    void the_guarantees_hold_for_many_more_scenarios() {
        Interleavings.checkMany(Guarded.class);
    }

    @Test
    @Tag("slow")
    void detects_a_faulty_gate_that_runs_the_callback_immediately() {
        assertThatExceptionOfType(LincheckAssertionError.class).isThrownBy(() -> Interleavings.check(RunsAtOnce.class));
    }

    /** A state that is replaced, and dead after a grace period. */
    public static class Guarded {
        final GracePeriodGate gate = new GracePeriodGate();
        private volatile int state;
        private volatile int dead = -1;

        /** Whether what is used is dead while it is used. */
        @Operation
        public boolean use() {
            int ticket = gate.enter();
            int seen = state;
            boolean isDead = dead >= seen;
            gate.exit(ticket);
            return isDead;
        }

        /** Replaces the state. */
        @Operation(nonParallelGroup = "writer")
        public void change() {
            int earlier = state;
            state = earlier + 1;
            afterAll(() -> dead = earlier);
        }

        void afterAll(Runnable call) {
            gate.afterGracePeriod(call);
        }

        /** Each call has run, the last one last. */
        @Validate
        public void allCallsHaveRun() {
            if (dead != state - 1) {
                throw new IllegalStateException("dead is " + dead + " at state " + state);
            }
        }
    }

    /** No period at all. */
    public static class RunsAtOnce extends Guarded {
        @Override
        void afterAll(Runnable call) {
            call.run();
        }
    }
}
