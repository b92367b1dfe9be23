package dev.muster.faults.plan;

import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/**
 * Turns a {@link FaultPlan} into a sequence of begin and end steps for a runner to execute. Times are in nanoseconds
 * since the start of the plan. Not thread safe.
 */
public final class PlanSchedule {
    private final Deque<Step> remaining;

    /** Whether a step begins or ends its fault. */
    public enum Moment {
        /** The fault begins. */
        BEGIN,
        /** The fault ends. Instantaneous faults and faults that last forever have no such step. */
        END
    }

    /**
     * The beginning or the end of one fault.
     *
     * @param index the zero-based position of the fault in the plan, which distinguishes equal faults
     * @param fault the fault
     * @param moment whether the fault begins or ends
     */
    public record Step(int index, Fault fault, Moment moment) {
        /** Returns the time at which the step is due. */
        public long atNanos() {
            return moment == Moment.BEGIN ? fault.atNanos() : fault.endNanos();
        }
    }

    /** Creates a schedule in which all steps of {@code plan} are pending. */
    public PlanSchedule(FaultPlan plan) {
        List<Step> steps = new ArrayList<>();
        for (int index = 0; index < plan.faults().size(); index++) {
            Fault fault = plan.faults().get(index);
            steps.add(new Step(index, fault, Moment.BEGIN));
            if (!fault.isForever() && !fault.effect().kind().isInstant()) {
                steps.add(new Step(index, fault, Moment.END));
            }
        }
        steps.sort(Comparator.comparingLong(Step::atNanos));
        this.remaining = new ArrayDeque<>(steps);
    }

    /** Returns the time at which the next step is due, or empty if no step remains. */
    public OptionalLong nextNanos() {
        Step next = remaining.peek();
        return next == null ? OptionalLong.empty() : OptionalLong.of(next.atNanos());
    }

    /**
     * Removes and returns the steps that are due at or before {@code nowNanos}, ordered by time. Simultaneous steps
     * keep the order of the plan, and a fault always begins before it ends.
     */
    public List<Step> due(long nowNanos) {
        List<Step> due = new ArrayList<>();
        Step next = remaining.peek();
        while (next != null && next.atNanos() <= nowNanos) {
            due.add(remaining.remove());
            next = remaining.peek();
        }
        return due;
    }
}
