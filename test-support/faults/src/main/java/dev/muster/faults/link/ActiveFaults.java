package dev.muster.faults.link;

import dev.muster.faults.Effect;
import dev.muster.faults.FaultKind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Tracks the faults that are currently active and computes the resulting {@link LinkState} of each direction between
 * nodes.
 *
 * <p>The state of a direction starts from the baseline. Faults on all links are applied first, then faults on specific
 * directions. Within each group, a later fault overrides an earlier one that changes the same property. Faults end
 * independently, so a direction that two faults cut reopens only when both have ended.
 *
 * <p>Not thread safe.
 */
public final class ActiveFaults {
    private final LinkFaults baseline;
    private final List<Handle> active = new ArrayList<>();
    private final SortedMap<Direction, LinkState> lastReported = new TreeMap<>();

    /** Identifies one active fault, so that it can be ended. Handles are compared by identity. */
    public static final class Handle {
        private final Effect effect;
        private final SortedSet<Direction> cut;

        private Handle(Effect effect, SortedSet<Direction> cut) {
            this.effect = effect;
            this.cut = Collections.unmodifiableSortedSet(cut);
        }

        /** Returns the effect of the fault. */
        public Effect effect() {
            return effect;
        }

        /**
         * Returns the directions that the fault cuts, as chosen when it began. The set is unmodifiable, and empty if
         * the fault cuts nothing.
         */
        public SortedSet<Direction> cut() {
            return cut;
        }

        @Override
        public String toString() {
            return effect.toString();
        }
    }

    /** Creates an instance with no active faults and the baseline {@link LinkFaults#NONE}. */
    public ActiveFaults() {
        this(LinkFaults.NONE);
    }

    /**
     * Creates an instance with no active faults.
     *
     * @param baseline the behavior of every link while no fault affects it
     */
    public ActiveFaults(LinkFaults baseline) {
        this.baseline = baseline;
    }

    /**
     * Activates a fault in addition to those that are already active.
     *
     * @param effect an effect that has a duration
     * @param random chooses the directions that a partial partition cuts
     * @return the handle to pass to {@link #end}
     * @throws IllegalArgumentException if the kind of fault is {@linkplain FaultKind#isInstant() instantaneous}
     */
    public Handle begin(Effect effect, RandomGenerator random) {
        if (effect.kind().isInstant()) {
            throw new IllegalArgumentException("effect must have a duration, was [" + effect + "]");
        }
        Handle handle = new Handle(
                effect, effect instanceof Effect.Cutting cutting ? cutting.directions(random) : new TreeSet<>());
        active.add(handle);
        return handle;
    }

    /**
     * Deactivates a fault.
     *
     * @throws IllegalStateException if the fault is not active
     */
    public void end(Handle handle) {
        if (!active.remove(handle)) {
            throw new IllegalStateException("The fault [" + handle + "] is not active");
        }
    }

    /** Returns the effects of the active faults, in the order in which they began. */
    public List<Effect> effects() {
        return active.stream().map(Handle::effect).toList();
    }

    /**
     * Returns whether a fault of the given kind is active on the node {@code name}. For example, a node must stay down
     * if one crash ends while another is still active.
     */
    public boolean isOn(FaultKind kind, String name) {
        return active.stream()
                .anyMatch(handle -> handle.effect.kind() == kind
                        && ((handle.effect instanceof Effect.OnNode onNode
                                        && onNode.name().equals(name))
                                || (handle.effect instanceof Effect.ProxyRestart restart
                                        && restart.name().equals(name))
                                || (handle.effect instanceof Effect.DiskFull full && full.covers(name))));
    }

    /** Returns the baseline combined with the active faults that affect all links. */
    public LinkFaults faultsOfAll() {
        LinkFaults all = baseline;
        for (Handle handle : active) {
            if (handle.effect instanceof Effect.OnLinks onLinks
                    && onLinks.links().isAll()) {
                all = onLinks.on(all);
            }
        }
        return all;
    }

    /**
     * Returns the directions that an active link fault, such as loss or delay, names explicitly. Cuts are not included.
     */
    public SortedSet<Direction> special() {
        SortedSet<Direction> special = new TreeSet<>();
        for (Handle handle : active) {
            if (handle.effect instanceof Effect.OnLinks onLinks) {
                special.addAll(Directions.resolve(onLinks.links(), List.of()));
            }
        }
        return special;
    }

    /** Returns the current state of one direction. */
    public LinkState state(Direction direction) {
        return state(direction, faultsOfAll());
    }

    private LinkState state(Direction direction, LinkFaults all) {
        LinkFaults faults = all;
        LinkState.Passage passage = LinkState.Passage.OPEN;
        for (Handle handle : active) {
            passage = passageUnder(handle, direction, passage);
            if (handle.effect instanceof Effect.OnLinks onLinks
                    && onLinks.links().explicitlyIncludes(direction)) {
                faults = onLinks.on(faults);
            }
        }
        return new LinkState(passage, faults);
    }

    /** A rejecting firewall takes precedence over a proxy that is down, and both over a silent cut. */
    private static LinkState.Passage passageUnder(Handle handle, Direction direction, LinkState.Passage before) {
        boolean isCut = handle.cut.contains(direction);
        if (before == LinkState.Passage.REJECT || (isCut && handle.effect instanceof Effect.Reject)) {
            return LinkState.Passage.REJECT;
        }
        if (handle.effect instanceof Effect.ProxyRestart restart && restart.covers(direction)) {
            return LinkState.Passage.PROXY_DOWN;
        }
        return isCut && before == LinkState.Passage.OPEN ? LinkState.Passage.CUT : before;
    }

    /** Returns the current state of every direction between the named nodes. */
    public SortedMap<Direction, LinkState> states(Collection<String> names) {
        LinkFaults all = faultsOfAll();
        SortedMap<Direction, LinkState> states = new TreeMap<>();
        Directions.between(names, names).forEach(direction -> states.put(direction, state(direction, all)));
        return states;
    }

    /**
     * Returns the directions between the named nodes whose state has changed since this method last reported them. A
     * direction that has never been reported is compared with {@link LinkState#CLEAR}. A caller that applies every
     * result keeps its network in sync with the active faults.
     */
    public SortedMap<Direction, LinkState> changes(Collection<String> names) {
        SortedMap<Direction, LinkState> changes = new TreeMap<>();
        for (Map.Entry<Direction, LinkState> entry : states(names).entrySet()) {
            LinkState previous = lastReported.getOrDefault(entry.getKey(), LinkState.CLEAR);
            if (!entry.getValue().equals(previous)) {
                changes.put(entry.getKey(), entry.getValue());
            }
        }
        lastReported.putAll(changes);
        return changes;
    }
}
