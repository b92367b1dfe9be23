package dev.muster.persistence.plugin;

import com.typesafe.config.Config;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import java.util.Optional;

/**
 * Fails the writes that a Pekko actor has tagged, because the stores keep no tags and have no query by tag (ADR 55).
 * If the user has accepted that, the values are stored without their tags. Thread safe.
 */
final class TagPolicy {
    private static final Risk DROPPED_TAGS = new Risk(
            "dropped-tags",
            "Muster's stores keep no tags, so queries and projections by tag would never see it. Remove the tags, or"
                    + " give the actor the plugin ids of its previous store");

    private final boolean dropsTags;

    TagPolicy(Config config) {
        this.dropsTags = AcceptedRisks.of(config).contains(DROPPED_TAGS);
    }

    /** Returns the failure of a write that contains a tagged value, or empty if it may be stored without the tags. */
    Optional<Exception> refusalOf(String persistenceId, Object value) {
        return dropsTags
                ? Optional.empty()
                : Optional.of(new IllegalArgumentException("Cannot store a tagged ["
                        + value.getClass().getName() + "] of [" + persistenceId + "]: " + DROPPED_TAGS.description()
                        + ". To store it without its tags, add \"" + DROPPED_TAGS.name() + "\" to "
                        + AcceptedRisks.KEY));
    }
}
