package dev.muster.membership.risk;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * The {@link Risk}s that a running node has found and that its user has not accepted. They do not stop the node,
 * because every node would find them at the same time. Thread safe.
 */
public final class CurrentRisks implements Extension {
    private static final Logger LOG = OneLineLogger.of(CurrentRisks.class);
    private static final PerSystemExtensionId<CurrentRisks> ID = new PerSystemExtensionId<>(
            system -> new CurrentRisks(AcceptedRisks.of(system.settings().config())));

    private final AcceptedRisks accepted;

    @GuardedBy("this")
    private final Map<Object, List<Risk>> risksBySource = new HashMap<>();

    private CurrentRisks(AcceptedRisks accepted) {
        this.accepted = accepted;
    }

    public static CurrentRisks of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Replaces the earlier findings of a source, and logs the differences. Returns those that are not accepted. */
    public synchronized List<Risk> report(Object source, List<Risk> found) {
        List<Risk> current =
                found.stream().filter(risk -> !accepted.contains(risk)).toList();
        List<Risk> previous = risksBySource.getOrDefault(source, List.of());
        risksBySource.put(source, current);
        current.stream()
                .filter(risk -> !previous.contains(risk))
                .forEach(risk -> LOG.warn("The setup is unsafe: {}", AcceptedRisks.describeWithAcceptance(risk)));
        previous.stream()
                .filter(risk -> !current.contains(risk))
                .forEach(risk -> LOG.info("This no longer applies: {}", risk.description()));
        return current;
    }

    public synchronized int count() {
        return risksBySource.values().stream().mapToInt(List::size).sum();
    }
}
