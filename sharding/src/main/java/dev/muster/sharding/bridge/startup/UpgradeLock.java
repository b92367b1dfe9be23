package dev.muster.sharding.bridge.startup;

import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * Keeps nodes of the releases 1e402c5a to bd94942b2 from starting on a store. Each of them reads the settings record
 * before it writes or joins, and fails if the record has its current form. The lock is thus an ordinary value: it needs
 * no change of the schema, and copies and backups of the store contain it. The methods block.
 */
public final class UpgradeLock {
    private final SettingsStore settings;

    /**
     * A store that one of those releases has used, and that is not locked yet.
     *
     * @param clusterNames the clusters that have run on it
     * @param isRecordUnused whether the caller's cluster last ran without a cluster record
     */
    public record OldStore(SortedSet<String> clusterNames, boolean isRecordUnused) {}

    public UpgradeLock(ActorSystem system, Supplier<StoreView> views) {
        this.settings = new SettingsStore(system, new StoreScanner(views, StoreChecks.RETRY_TIMEOUT));
    }

    /** Returns empty if the store is locked or has no settings record. */
    public Optional<OldStore> findOldStore(String clusterName) {
        return settings.readOldForm().map(record -> {
            SortedSet<String> names = record.clusterNames();
            names.add(clusterName);
            return new OldStore(names, record.isClusterRecordUnused(clusterName));
        });
    }

    /** Locks the store for good, unless it is locked already. */
    public void lock() {
        settings.requireCurrentForm();
    }
}
