package dev.muster.simulation.membership;

import dev.muster.membership.swim.SwimRule;
import dev.muster.membership.swim.SwimSettings;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** The protocols that the experiments compare. Each is the same state machine with different rules and settings. */
enum SwimVariant {
    /**
     * Plain SWIM as HashiCorp's memberlist implements it, with the fixed suspicion timeout that the Lifeguard paper
     * uses as its baseline (alpha 5, beta 1).
     */
    SWIM,
    /** Lifeguard as published (alpha 5, beta 6). */
    LIFEGUARD,
    /** The protocol that a Muster node runs. */
    MUSTER;

    /**
     * At 128 nodes, memberlist's retransmit limit of 4 ceil(log10(n + 1)) is 12. Muster uses the natural logarithm, so
     * the same limit needs a factor of 2.4.
     */
    private static final double MEMBERLIST_RETRANSMITS = 2.4;

    SwimSettings settings() {
        return switch (this) {
            case SWIM -> paperSettings(1);
            case LIFEGUARD -> paperSettings(6);
            case MUSTER -> SwimSettings.lan();
        };
    }

    Set<SwimRule> rules() {
        return switch (this) {
            case SWIM -> EnumSet.range(SwimRule.REFUTATION, SwimRule.DISTINGUISH_UIDS);
            case LIFEGUARD -> EnumSet.range(SwimRule.REFUTATION, SwimRule.BUDDY);
            case MUSTER -> EnumSet.allOf(SwimRule.class);
        };
    }

    private static SwimSettings paperSettings(double suspicionFactor) {
        return SwimSettings.lan()
                .with(new SwimSettings.Suspicion(Duration.ofSeconds(5), suspicionFactor, 3))
                .with(new SwimSettings.Gossip(Duration.ofMillis(200), 3, MEMBERLIST_RETRANSMITS, 1400));
    }
}
