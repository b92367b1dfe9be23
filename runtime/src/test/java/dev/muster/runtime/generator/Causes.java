package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Decides whether something in the scenario explains that a handler runs again. */
final class Causes {
    /** How long a fault can still affect new work: a delayed message arrives, or a node comes back. */
    private static final Duration AFTERMATH = Duration.ofSeconds(30);

    /** These faults take no entity out of memory, so a copy still finds the request in progress or its reply. */
    private static final Set<InjectedFault> MESSAGE_FAULTS = EnumSet.of(
            InjectedFault.DELAY,
            InjectedFault.LOST_REQUEST,
            InjectedFault.LOST_REPLY,
            InjectedFault.REDELIVERY,
            InjectedFault.LOST_CALL_RESULT);

    private final Model model;
    private int injectedFaults;
    private Instant lastFault = Instant.MIN;
    private Instant lastRestart = Instant.MIN;

    Causes(Model model) {
        this.model = model;
    }

    /** Records a restart or a release. */
    void onFault() {
        lastFault = model.now();
        lastRestart = lastFault;
    }

    void pollInjectedFaults() {
        List<FaultInjector.Strike> strikes = model.cluster().faults().injected();
        for (; injectedFaults < strikes.size(); injectedFaults++) {
            lastFault = model.now();
            if (!MESSAGE_FAULTS.contains(strikes.get(injectedFaults).kind())) {
                lastRestart = lastFault;
            }
        }
    }

    private boolean hasRestartSince(Instant time) {
        pollInjectedFaults();
        return lastRestart.plus(AFTERMATH).isAfter(time);
    }

    boolean hasFaultSince(Instant time) {
        pollInjectedFaults();
        return lastFault.plus(AFTERMATH).isAfter(time);
    }

    /** Returns whether the next attempt of an input has a cause. A further call of {@code once} explains only one. */
    boolean explainRepeat(Attempt previous, Attempt next) {
        Input input = next.input;
        boolean isParked = previous.isDeferred && !previous.isDoomed();
        if (isParked && input.channel.storesReply() && previous.instance == next.instance) {
            return false;
        }
        if (mayHaveLostItsGroup(previous, next)) {
            model.countIf(previous.isGrouped(), RarePath.GROUP_MEMBER_RAN_AGAIN);
            return true;
        }
        if (isParked && mayHaveLeftMemory(previous)) {
            return true;
        }
        return switch (input.channel) {
            case ASK -> isParked && (mayBeEvicted() || (previous.isAnswered && model.has(Feature.FULL_OUTBOX)));
            // A tell or a pipe's result waits for the store if its write has failed and was not stored (ADR 94).
            case TELL, PIPE ->
                !previous.isCommitted
                        && !previous.isDoomed()
                        && previous.outcome == Outcome.WRITE
                        && previous.instance != next.instance
                        && hasRestartSince(previous.time);
            case TIMER -> false;
            case ONCE ->
                hasRestartSince(previous.time)
                        || ((previous.isDoomed() || (isParked && mayBeEvicted()))
                                && (hasFaultSince(previous.time) || ++input.repeatsByCaller < input.calls));
            case MESSAGE, STEP, CONSUMER, RESPONSE, REMINDER ->
                previous.isDoomed()
                        || (input.isCompensation && previous.outcome == Outcome.REJECT)
                        || (input.isRepeating && previous.isCommitted)
                        || hasRestartSince(previous.time);
        };
    }

    /** If an instance fails, the next one handles the requests of its group that have had no effect. */
    private boolean mayHaveLostItsGroup(Attempt previous, Attempt next) {
        return model.has(Feature.GROUP_COMMIT)
                && !previous.isCommitted
                && previous.instance != next.instance
                && (hasRestartSince(previous.time)
                        || (previous.isGrouped()
                                && !model.entity(previous.input.target)
                                        .lastFailure
                                        .isBefore(previous.time)));
    }

    /** A parked request is sent again if its entity moves, restarts or is erased. */
    boolean mayHaveLeftMemory(Attempt parked) {
        EntityModel entity = model.entity(parked.input.target);
        return hasRestartSince(parked.time)
                || !entity.lastFailure.isBefore(parked.time)
                || entity.generation > parked.generation;
    }

    private boolean mayBeEvicted() {
        return model.has(Feature.SMALL_CAPACITY);
    }
}
