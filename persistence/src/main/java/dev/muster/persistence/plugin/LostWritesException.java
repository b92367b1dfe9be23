package dev.muster.persistence.plugin;

/** Fails a write or a recovery because the store no longer contains writes that it had acknowledged. */
public final class LostWritesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String persistenceId;
    private final String summary;
    private final String key;

    private LostWritesException(String persistenceId, String summary, String key, String remedy) {
        super(summary + ". " + remedy);
        this.persistenceId = persistenceId;
        this.summary = summary;
        this.key = key;
    }

    /**
     * Creates the exception for a hole in the stored sequence numbers. Every node detects such a loss until the
     * operator accepts it in the configuration.
     */
    public static LostWritesException ofHole(String persistenceId, long first, long last) {
        String key = acceptanceKeyOf(persistenceId, last);
        return new LostWritesException(
                persistenceId,
                formatSummary(persistenceId, "event", first, last),
                key,
                "Restore the data, or accept the loss by adding \"" + key + "\" to " + LostWriteRegistry.SETTING
                        + " on all nodes. Then restart them.");
    }

    /** Creates the exception for lost events that only this node's in-memory state reveals. */
    public static LostWritesException ofEvents(String persistenceId, long first, long last) {
        return ofLossClearedByRestart(persistenceId, "event", first, last);
    }

    /** Creates the exception for lost revisions of a durable state, which only this node's in-memory state reveals. */
    public static LostWritesException ofRevisions(String persistenceId, long first, long last) {
        return ofLossClearedByRestart(persistenceId, "revision", first, last);
    }

    private static LostWritesException ofLossClearedByRestart(
            String persistenceId, String noun, long first, long last) {
        return new LostWritesException(
                persistenceId,
                formatSummary(persistenceId, noun, first, last),
                acceptanceKeyOf(persistenceId, last),
                "Restore the data and restart this node. Restarting it without a restore accepts the loss.");
    }

    private static String formatSummary(String persistenceId, String noun, long first, long last) {
        String numbers = first == last ? noun + " " + first : noun + "s " + first + " to " + last;
        return "The store has lost the acknowledged " + numbers + " of [" + persistenceId + "]";
    }

    private static String acceptanceKeyOf(String persistenceId, long last) {
        return persistenceId + "@" + last;
    }

    String persistenceId() {
        return persistenceId;
    }

    /** The message without the remedy. */
    String summary() {
        return summary;
    }

    /** The entry of {@link LostWriteRegistry#SETTING} that accepts this loss. */
    String key() {
        return key;
    }
}
