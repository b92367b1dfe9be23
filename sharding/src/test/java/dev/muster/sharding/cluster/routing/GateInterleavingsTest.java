package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.build.threads.Interleavings;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs Lincheck's model checker on the gate. In a sequential execution, a reader never sees a retired state, so an
 * interleaving in which it does is not linearizable. At the end, every callback must have run.
 */
class GateInterleavingsTest {
    @Test
    @Tag("slow")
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

    /** A state that is replaced, and retired after a grace period. */
    public static class Guarded {
        final GracePeriodGate gate = new GracePeriodGate();
        private volatile int state;
        private volatile int dead = -1;

        /** Reads the state inside the gate, and returns whether it was retired while in use. */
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

        /** Checks that the callback of the latest change has run, and that it ran last. */
        @Validate
        public void allCallsHaveRun() {
            if (dead != state - 1) {
                throw new IllegalStateException("dead is " + dead + " at state " + state);
            }
        }
    }

    /** A faulty variant that runs the callback without a grace period. */
    public static class RunsAtOnce extends Guarded {
        @Override
        void afterAll(Runnable call) {
            call.run();
        }
    }
}
