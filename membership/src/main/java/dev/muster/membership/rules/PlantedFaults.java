package dev.muster.membership.rules;

import java.util.Set;

/**
 * The rules that a simulation has disabled on purpose. A real node always has {@link #NONE}, so the code behind a call
 * of {@link #disables} never runs in production.
 */
public record PlantedFaults(Set<? extends Rule> disabledRules) {
    public static final PlantedFaults NONE = new PlantedFaults(Set.of());

    /** A rule on which the safety or the liveness of a protocol depends. */
    public sealed interface Rule permits DowningRule, FormationRule {}

    public PlantedFaults {
        disabledRules = Set.copyOf(disabledRules);
    }

    public boolean disables(Rule rule) {
        return disabledRules.contains(rule);
    }
}
