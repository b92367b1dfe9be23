package dev.muster.membership.risk;

/**
 * A setup that can cause a wrong result, a loss or a leak, and therefore keeps a node from starting.
 *
 * @param name the entry of {@link AcceptedRisks#KEY} that lets the node start anyway; empty if the setup has no
 *     legitimate use
 * @param description the cause and the remedy, as a sentence without its final period and without any secret
 */
public record Risk(String name, String description) {
    /** Returns a risk that cannot be accepted. */
    public static Risk unacceptable(String description) {
        return new Risk("", description);
    }
}
