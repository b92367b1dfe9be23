package dev.muster.persistence.plugin;

import dev.muster.membership.log.OneLineLogger;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Warns when a Pekko actor tags a value, because the stores keep no tags and have no query by tag (ADR 55).
 *
 * <p>Each class of value gets one warning. Classes are bounded in number, whereas persistence ids are not, and those of
 * classic actors need not start with a type. Thread safe.
 */
final class DroppedTags {
    private static final Logger LOG = OneLineLogger.of(DroppedTags.class);

    private final Set<Class<?>> reportedClasses = ConcurrentHashMap.newKeySet();

    /** Logs the warning, unless a value of the same class has already caused one. */
    void report(String persistenceId, Object value) {
        if (reportedClasses.add(value.getClass())) {
            LOG.warn(
                    "Storing [{}] of [{}] without its tags: Muster's stores keep no tags, so queries and projections"
                            + " by tag will never see it. If they need it, give the actor the plugin ids of its"
                            + " previous store. This is logged once per class.",
                    value.getClass().getName(),
                    persistenceId);
        }
    }
}
