package dev.muster.persistence.plugin;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Records the acknowledged writes that the stores of one actor system were found to have lost. A loss is logged once
 * and remains a store fault until the node restarts, unless the operator has accepted it in {@value #SETTING}. Thread
 * safe.
 */
public final class LostWriteRegistry implements Extension {
    static final String SETTING = "muster.accepted-losses";

    private static final Logger LOG = OneLineLogger.of(LostWriteRegistry.class);
    private static final PerSystemExtensionId<LostWriteRegistry> ID =
            new PerSystemExtensionId<>(LostWriteRegistry::new);
    private static final String ACCEPT_ALL = "*";
    /**
     * The maximum number of losses that are remembered. Further losses still fail their operation, and are logged each
     * time that they are found.
     */
    private static final int MAX_TRACKED_LOSSES = 10_000;

    private final Set<String> accepted;

    @GuardedBy("this")
    private final Map<String, LostWritesException> lossesById = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Set<String> loggedAsAccepted = new HashSet<>();

    private LostWriteRegistry(ExtendedActorSystem system) {
        Config config = system.settings().config();
        this.accepted = config.hasPath(SETTING) ? Set.copyOf(config.getStringList(SETTING)) : Set.of();
        StoreHealth.of(system).watch(this::fault);
    }

    public static LostWriteRegistry of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns whether the operator has accepted this loss. */
    public boolean isAccepted(LostWritesException loss) {
        return accepted.contains(ACCEPT_ALL) || accepted.contains(loss.acceptedLossesEntry());
    }

    /**
     * Logs a loss of acknowledged writes, and marks the store as damaged unless the operator has accepted the loss in
     * the configuration.
     *
     * @return whether the loss is accepted
     */
    public synchronized boolean reportAndCheckIfAccepted(LostWritesException loss) {
        if (isAccepted(loss)) {
            if (loggedAsAccepted.size() >= MAX_TRACKED_LOSSES || loggedAsAccepted.add(loss.acceptedLossesEntry())) {
                LOG.warn("{}. Continuing, because {} accepts the loss.", loss.messageWithoutRemedy(), SETTING);
            }
            return true;
        }
        if (!lossesById.containsKey(loss.persistenceId())) {
            LOG.error("{}", loss.getMessage());
            if (lossesById.size() < MAX_TRACKED_LOSSES) {
                lossesById.put(loss.persistenceId(), loss);
            }
        }
        return false;
    }

    /**
     * Returns a future with the same outcome, which completes after any loss that failed the write has been reported.
     */
    public <T> CompletableFuture<T> reportLossOnFailure(CompletableFuture<T> write) {
        return write.whenComplete((result, failure) -> {
            if (failure != null) {
                reportIfLoss(failure);
            }
        });
    }

    /** Reports the failure of a write if a loss has caused it. */
    public void reportIfLoss(Throwable failure) {
        if (PluginFutures.unwrap(failure) instanceof LostWritesException loss) {
            reportAndCheckIfAccepted(loss);
        }
    }

    /**
     * Starts a recovery, or fails it if the id has a reported loss: the entity would continue from an outdated state.
     */
    public <T> CompletableFuture<T> recoverIfIntact(String persistenceId, Supplier<CompletableFuture<T>> recovery) {
        LostWritesException loss;
        synchronized (this) {
            loss = lossesById.get(persistenceId);
        }
        return loss == null ? recovery.get() : CompletableFuture.failedFuture(loss);
    }

    private synchronized Optional<StoreFault> fault() {
        String others = lossesById.size() > 1
                ? " The log names all affected entities, at least " + lossesById.size() + "."
                : "";
        return lossesById.values().stream()
                .findFirst()
                .map(first -> new StoreFault(StoreFault.Kind.DAMAGED, first.getMessage() + others));
    }
}
