package dev.muster.workflows.runner;

import dev.muster.sharding.Effect;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles one incoming signal: passes it to the current step, stores it for a later step, or rejects it. */
final class SignalHandler<P> {
    private final WorkflowContext<P> context;
    private final Transition<P> transition;
    private final Saga saga;
    private final SagaProgress progress;
    private final Request<?, ?> signal;

    /** The stored signal that each step will use, by its name. */
    private final Map<String, String> storedByStep = new HashMap<>();

    SignalHandler(WorkflowContext<P> context, Request<?, ?> signal) {
        this.context = context;
        this.transition = new Transition<>(context, context.storedState());
        this.saga = transition.main().saga();
        this.progress = saga.progress();
        this.signal = signal;
    }

    Effect<Void> handle() {
        List<StepDefinition<P, ?>> steps = context.definition().stepsWaitingFor(signal.getClass());
        for (StepDefinition<P, ?> step : steps) {
            String stored = findRedelivered(step);
            if (stored != null) {
                return store(step, stored, null);
            }
        }
        assignStoredSignals();
        StepDefinition<P, ?> step = steps.stream()
                .sorted(Comparator.comparing(candidate -> !isCurrent(candidate)))
                .filter(this::accepts)
                .findFirst()
                .orElse(null);
        if (step == null) {
            String reason = context.name() + " is not waiting for a signal at the step ["
                    + steps.get(0).name() + "]";
            return new Effect.Reject<>(
                    progress.phase() == SagaPhase.NEW
                            ? reason + ": it has not been started"
                            : WorkflowMarker.withStatus(reason, context.status()));
        }
        // A step that is stuck may not have checked its condition yet, so its next attempt decides about the signal.
        boolean mustStore =
                progress.phase() == SagaPhase.NEW || (isCurrent(step) && step.isConditional() && progress.isStuck());
        String replaced = storedByStep.get(step.name());
        if (!mustStore && !step.hasKeepFunction() && replaced == null) {
            saga.onSignal(step.name(), context.nowMillis());
            return transition.toWrite().thenDone();
        }
        if (!mustStore && isCurrent(step) && transition.applySignal(signal, context.inputContext())) {
            return transition.toWrite().thenDone();
        }

        return store(
                step,
                replaced != null && context.signals().isOfType(replaced, signal.getClass())
                        ? replaced
                        : context.signals().nameFor(step, signal, steps),
                replaced);
    }

    /** Gives each stored signal to one step: the current one first, and then the others in their order. */
    private void assignStoredSignals() {
        Set<String> assigned = new HashSet<>();
        context.definition().signalSteps().stream()
                .sorted(Comparator.comparing(step -> !isCurrent(step)))
                .filter(step -> saga.acceptsSignal(step.name()))
                .forEach(step -> {
                    String stored =
                            context.signals().findStored(step, saga.flow().earlySignals(), assigned);
                    if (stored != null) {
                        assigned.add(stored);
                        storedByStep.put(step.name(), stored);
                    }
                });
    }

    private boolean isCurrent(StepDefinition<P, ?> step) {
        return progress.phase() == SagaPhase.RUNNING
                && step.name().equals(progress.step())
                && !progress.isBetweenSteps();
    }

    /** Returns the name of the stored signal that its reminder is delivering, or null if this signal is a new one. */
    private @Nullable String findRedelivered(StepDefinition<P, ?> step) {
        boolean isStillNeeded =
                (saga.canContinue() || progress.phase() == SagaPhase.RUNNING) && !saga.isCompletedForGood(step.name());
        return Stream.concat(Stream.of(WorkflowSignals.nameForStep(step.name())), saga.flow().earlySignals().stream())
                .filter(name -> isStillNeeded && context.signals().isRedelivery(name))
                .findFirst()
                .orElse(null);
    }

    /** A step takes one signal. Only a signal that has made the current step stuck can be replaced. */
    private boolean accepts(StepDefinition<P, ?> step) {
        if (progress.phase() == SagaPhase.NEW && context.definition().earlySignalRetention() == null) {
            return false;
        }
        boolean isTaken = storedByStep.containsKey(step.name());
        return saga.acceptsSignal(step.name()) && (!isTaken || (isCurrent(step) && progress.isStuck()));
    }

    /** Stores the signal under a name, in place of the signal {@code replaced} if that is not null. */
    private Effect<Void> store(StepDefinition<P, ?> step, String name, @Nullable String replaced) {
        try {
            context.encodeOwnRequest(signal);
        } catch (UnserializableMessage unstorable) { // A sender on this node has not encoded the signal.
            return new Effect.Reject<>(context.name() + WorkflowMarker.UNSTORABLE_SIGNAL.afterName() + step.name()
                    + "]: " + unstorable.getMessage());
        }
        List<String> arrivalOrder = new ArrayList<>(saga.flow().earlySignals());
        boolean replacesOther = replaced != null && !replaced.equals(name);
        if (replacesOther) {
            arrivalOrder.remove(replaced);
        }
        if (WorkflowSignals.isShared(step) && !arrivalOrder.contains(name)) {
            arrivalOrder.add(name);
        }
        saga.setFlow(saga.flow().withEarlySignals(arrivalOrder));
        Persisted<WorkflowState<P>> write = transition.toWrite();
        if (replacesOther) {
            write.cancelReminder(Objects.requireNonNull(replaced));
        }
        Duration retention = context.definition().earlySignalRetention();
        if (progress.phase() == SagaPhase.NEW
                && retention != null
                && !context.signals().contains(name)) {
            write.remind(WorkflowReminders.ERASURE_REMINDER, retention, Workflow.forget());
        }
        context.signals().store(write, name, signal, context.inputContext());
        return write.thenDone();
    }
}
