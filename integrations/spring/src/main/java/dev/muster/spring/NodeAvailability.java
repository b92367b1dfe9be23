package dev.muster.spring;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.Node;
import dev.muster.runtime.health.Readiness;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Combines the application's availability with the node's for the {@code liveness} and {@code readiness} health groups:
 * both must be available. The node is queried on every call instead of publishing its state as events, so that neither
 * side overwrites the other's state. Thread safe.
 */
final class NodeAvailability implements ApplicationAvailability {
    private static final Logger LOG = OneLineLogger.of(NodeAvailability.class);

    private final ApplicationAvailability application;
    private final Supplier<Node> node;
    private final List<String> excludedChecks;
    private final AtomicReference<List<Readiness.Fault>> lastLoggedFaults = new AtomicReference<>(List.of());

    NodeAvailability(ApplicationAvailability application, Supplier<Node> node, List<String> excludedChecks) {
        this.excludedChecks = excludedChecks;
        this.application = application;
        this.node = node;
    }

    @Override
    public <S extends AvailabilityState> S getState(Class<S> type, S defaultState) {
        S state = getState(type);
        return state == null ? defaultState : state;
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> type) {
        S state = application.getState(type);
        if (LivenessState.CORRECT.equals(state)
                && node.get().system().whenTerminated().isCompleted()) {
            return type.cast(LivenessState.BROKEN);
        }
        if (ReadinessState.ACCEPTING_TRAFFIC.equals(state) && !checkNodeReadiness()) {
            return type.cast(ReadinessState.REFUSING_TRAFFIC);
        }
        return state;
    }

    /**
     * Returns whether the node is ready. A probe response does not include the failing checks, so they are logged
     * whenever they change.
     */
    private boolean checkNodeReadiness() {
        List<Readiness.Fault> faults = node.get().readiness().faults().stream()
                .filter(fault -> !excludedChecks.contains(fault.check()))
                .toList();
        if (!lastLoggedFaults.getAndSet(faults).equals(faults)) {
            if (faults.isEmpty()) {
                LOG.info("The node is ready");
            }
            faults.forEach(fault ->
                    LOG.info("The node is not ready because check [{}] is failing: {}", fault.check(), fault.detail()));
        }
        return faults.isEmpty();
    }

    @Override
    public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(Class<S> type) {
        return application.getLastChangeEvent(type);
    }
}
