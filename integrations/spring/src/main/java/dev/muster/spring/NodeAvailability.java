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
 * What the health groups {@code liveness} and {@code readiness} show: the application is available if it says so itself and its node is. The node is asked
 * each time, so that neither overwrites what the other has said. Thread safe.
 */
final class NodeAvailability implements ApplicationAvailability {
    private static final Logger LOG = OneLineLogger.of(NodeAvailability.class);

    private final ApplicationAvailability application;
    private final Supplier<Node> node;
    private final AtomicReference<List<Readiness.Fault>> lastLoggedFaults = new AtomicReference<>(List.of());

    NodeAvailability(ApplicationAvailability application, Supplier<Node> node) {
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

    /** A probe shows no reasons, so the log has them. */
    private boolean checkNodeReadiness() {
        List<Readiness.Fault> faults = node.get().readiness().faults();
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
