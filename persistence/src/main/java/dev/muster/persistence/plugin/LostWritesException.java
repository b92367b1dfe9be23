package dev.muster.persistence.plugin;

import java.util.UUID;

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

    /** Creates the exception for a lost update of the journal fence, whose writer's events have been found. */
    public static LostWritesException ofActivation(String persistenceId, long lastFound) {
        return new LostWritesException(
                persistenceId,
                "The store has lost the acknowledged activation of [" + persistenceId + "], whose events up to "
                        + lastFound + " were kept",
                formatAcceptedLossesEntry(persistenceId, lastFound),
                "Later ones may be lost, and consumers may have missed some. Repair the keyspace, rebuild the consumers"
                        + " and views of this type, and restart this node.");
    }

    /** Creates the exception for a node's takeover counter that has gone backward. */
    public static LostWritesException ofTakeovers(UUID writer) {
        String name = "takeover:" + writer;
        return new LostWritesException(
                name,
                "The store has lost the acknowledged takeovers of this node's entities",
                name,
                "Other writes may be lost too. Run a full repair of the keyspace, and restart this node.");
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
