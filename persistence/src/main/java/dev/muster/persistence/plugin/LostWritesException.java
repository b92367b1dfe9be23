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
    public static LostWritesException ofMissingSequenceNumbers(String persistenceId, long first, long last) {
        String key = formatAcceptedLossesEntry(persistenceId, last);
        return new LostWritesException(
                persistenceId,
                formatSummary(persistenceId, "event", first, last),
                key,
                "Restore the data, or accept the loss by adding \"" + key + "\" to " + LostWriteRegistry.SETTING
                        + " on all nodes. Then restart them.");
    }

    /**
     * Creates the exception for lost events that can be detected only by comparing the store with this node's memory,
     * so that a restart hides the loss.
     */
    public static LostWritesException ofEvents(String persistenceId, long first, long last) {
        return ofLossClearedByRestart(persistenceId, "event", first, last);
    }

    /**
     * Creates the exception for lost revisions of a durable state. They can be detected only by comparing the store
     * with this node's memory, so a restart hides the loss.
     */
    public static LostWritesException ofRevisions(String persistenceId, long first, long last) {
        return ofLossClearedByRestart(persistenceId, "revision", first, last);
    }

    private static LostWritesException ofLossClearedByRestart(
            String persistenceId, String noun, long first, long last) {
        return new LostWritesException(
                persistenceId,
                formatSummary(persistenceId, noun, first, last),
                formatAcceptedLossesEntry(persistenceId, last),
                "Restore the data and restart this node. Restarting it without a restore accepts the loss.");
    }

    private static String formatSummary(String persistenceId, String noun, long first, long last) {
        String numbers = first == last ? noun + " " + first : noun + "s " + first + " to " + last;
        return "The store has lost the acknowledged " + numbers + " of [" + persistenceId + "]";
    }

    private static String formatAcceptedLossesEntry(String persistenceId, long last) {
        return persistenceId + "@" + last;
    }

    String persistenceId() {
        return persistenceId;
    }

    /** The message without the remedy. */
    String messageWithoutRemedy() {
        return summary;
    }

    /**
     * Returns the string that an operator adds to the setting {@link LostWriteRegistry#SETTING} to accept this loss and
     * continue.
     */
    String acceptedLossesEntry() {
        return key;
    }
}
