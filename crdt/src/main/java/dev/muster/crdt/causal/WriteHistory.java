package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The successive totals or accounts that one replica wrote to one counter, from the last acknowledged one on. The
 * context of another node shows which of them it has counted, even after it has taken that one over or deleted it.
 *
 * @param versions at least one version, oldest first
 */
@Pure
public record WriteHistory(List<Version> versions) {
    /** How a version relates to the one before it. The order is part of the hand-over format. */
    public enum Origin {
        /** It follows the previous version, or is the replica's first. */
        WRITTEN,
        /** It was acknowledged, so it is the first in the history. */
        ACKNOWLEDGED,
        /** It took over the writes of departed replicas. */
        TAKEOVER,
        /** Versions before it were dropped to save memory. */
        AFTER_GAP
    }

    public record Version(Write write, Origin origin) {}

    public WriteHistory {
        versions = List.copyOf(versions);
    }

    public Write last() {
        return versions.get(versions.size() - 1).write();
    }

    /** Returns the dots of all versions but the last. */
    public CausalContext earlierDots() {
        CausalContext.Builder dots = new CausalContext.Builder();
        versions.subList(0, versions.size() - 1)
                .forEach(version -> dots.add(version.write().dot()));
        return dots.build();
    }

    /**
     * Returns the latest version that a node with this context has counted, or null if it has counted none. A node that
     * has other writes of the replica may have counted an older version than any here, so it gets the acknowledged one.
     */
    public @Nullable Write lastCounted(CausalContext seen) {
        int index = indexOfLastCounted(seen);
        return index < 0 ? null : versions.get(index).write();
    }

    /** Returns whether a node with this context may have counted a version that was dropped. */
    public boolean isAmbiguous(CausalContext seen) {
        int next = indexOfLastCounted(seen) + 1;
        return next < versions.size()
                && versions.get(next).origin() == Origin.AFTER_GAP
                && seen.last(last().replica())
                        > (next == 0 ? 0 : versions.get(next - 1).write().sequence());
    }

    private int indexOfLastCounted(CausalContext seen) {
        for (int index = versions.size() - 1; index >= 0; index--) {
            Version version = versions.get(index);
            if (seen.contains(version.write().dot())
                    || (version.origin() == Origin.ACKNOWLEDGED && seen.last(last().replica()) > 0)) {
                return index;
            }
        }
        return -1;
    }
}
