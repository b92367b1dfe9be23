package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Enumerates the membership views that members of one cluster can have at the same time.
 *
 * <p>Pekko's leader takes a step (moves a member to up or exiting, or removes it) only after every up or leaving member
 * has seen the previous state. Each member is therefore either before or after the latest step. In addition, it may
 * have received any subset of the gossip about joining, leaving and downed members.
 *
 * <p>A view is encoded as a number with one digit for the state of each member. A set of members is a bit mask.
 */
final class ConcurrentViews {
    /** The state of a member in one view. */
    private enum State {
        ABSENT,
        JOINING,
        WEAKLY_UP,
        UP,
        LEAVING,
        EXITING,
        DOWN,
        /** The {@code UNBORN} states belong to a member that left or was downed before it became up. */
        LEAVING_UNBORN,
        EXITING_UNBORN,
        DOWN_UNBORN;

        /** Returns the states that gossip can lead to without a leader step. */
        Set<State> heard() {
            return switch (this) {
                case ABSENT, JOINING -> EnumSet.of(this, JOINING, WEAKLY_UP, LEAVING_UNBORN, DOWN_UNBORN);
                case WEAKLY_UP -> EnumSet.of(WEAKLY_UP, LEAVING_UNBORN, DOWN_UNBORN);
                case UP -> EnumSet.of(UP, LEAVING, DOWN);
                case LEAVING, EXITING -> EnumSet.of(this, DOWN);
                case LEAVING_UNBORN, EXITING_UNBORN -> EnumSet.of(this, DOWN_UNBORN);
                case DOWN, DOWN_UNBORN -> EnumSet.of(this);
            };
        }

        /** Returns the states that a leader step and subsequent gossip can lead to. */
        Set<State> stepped() {
            return switch (this) {
                case ABSENT -> heard();
                case JOINING, WEAKLY_UP, UP -> UP.heard();
                case LEAVING -> EXITING.heard();
                case LEAVING_UNBORN -> EXITING_UNBORN.heard();
                case EXITING, EXITING_UNBORN, DOWN, DOWN_UNBORN -> {
                    Set<State> left = EnumSet.copyOf(heard());
                    left.add(ABSENT);
                    yield left;
                }
            };
        }

        boolean isSettled() {
            return this == UP || this == LEAVING || this == LEAVING_UNBORN;
        }

        boolean hasAge() {
            return this == UP || this == LEAVING || this == EXITING || this == DOWN;
        }

        private Phase phase() {
            return switch (this) {
                case ABSENT -> throw new AssertionError("an absent member has no phase");
                case LEAVING_UNBORN -> Phase.LEAVING;
                case EXITING_UNBORN -> Phase.EXITING;
                case DOWN_UNBORN -> Phase.DOWN;
                default -> Phase.valueOf(name());
            };
        }
    }

    private static final List<State> STATES = List.of(State.values());

    private final int members;

    /** Enumerates the views of clusters with at most {@code members} members. */
    ConcurrentViews(int members) {
        this.members = members;
    }

    /** Returns the number of views. */
    int count() {
        return (int) Math.pow(STATES.size(), members);
    }

    private State state(int view, int member) {
        return STATES.get(view / (int) Math.pow(STATES.size(), member) % STATES.size());
    }

    /**
     * Returns whether {@code view} is a converged view in canonical form: members are ordered by age, and those that
     * were never up come last.
     */
    boolean isSeenByAll(int view) {
        int oldest = 0;
        while (oldest < members && state(view, oldest).hasAge()) {
            oldest++;
        }
        return IntStream.range(oldest, members)
                .noneMatch(member -> state(view, member).hasAge());
    }

    /** Returns the views that are possible after convergence on {@code view} and before the next leader step. */
    int[] before(int view) {
        return views(view, State::heard);
    }

    /** Returns the views that are possible after the leader step that follows {@code view}. */
    int[] after(int view) {
        return views(view, State::stepped);
    }

    private int[] views(int view, Function<State, Set<State>> change) {
        int[] views = {0};
        for (int member = 0, place = 1; member < members; member++, place *= STATES.size()) {
            int digit = place;
            Set<State> states = change.apply(state(view, member));
            views = Arrays.stream(views)
                    .flatMap(rest -> states.stream().mapToInt(state -> rest + digit * STATES.indexOf(state)))
                    .toArray();
        }
        return views;
    }

    /**
     * Returns the bit of the only possible leader, which never lags behind its own step, or 0 if the leader is not
     * unique.
     */
    int onlyLeader(int view) {
        int leaders = bits(view, State::isSettled);
        return Integer.bitCount(leaders) == 1 ? leaders : 0;
    }

    /** Returns the members that may hold a lease in {@code view}: those that became up and are not down. */
    int holders(int view) {
        return bits(view, state -> state.hasAge() && state != State.DOWN);
    }

    /** Returns the members that may grant a lease in {@code view}. */
    int granters(int view) {
        return bits(view, state -> state != State.ABSENT && state != State.DOWN && state != State.DOWN_UNBORN);
    }

    private int bits(int view, Predicate<State> isMeant) {
        return IntStream.range(0, members)
                .filter(member -> isMeant.test(state(view, member)))
                .map(member -> 1 << member)
                .sum();
    }

    /** Converts {@code view} to the input of a strategy. The members in {@code holders} have the role "r". */
    Census census(int view, int holders) {
        List<Voter> voters = new ArrayList<>();
        for (int member = 0; member < members; member++) {
            State state = state(view, member);
            if (state != State.ABSENT) {
                SortedSet<String> roles = new TreeSet<>((holders >> member & 1) == 1 ? List.of("r") : List.of());
                voters.add(new Voter(node(member), state.phase(), state.hasAge() ? member + 1 : Voter.NOT_YET, roles));
            }
        }
        return new Census(voters);
    }

    /** Converts a bit mask to a set of nodes. */
    SortedSet<NodeId> side(int bits) {
        return IntStream.range(0, members)
                .filter(member -> (bits >> member & 1) == 1)
                .mapToObj(ConcurrentViews::node)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static NodeId node(int member) {
        return PartitionSketch.node(String.valueOf((char) ('A' + member)));
    }

    /** Formats {@code view} for failure messages. */
    String describe(int view) {
        return IntStream.range(0, members)
                .mapToObj(member -> (char) ('A' + member) + " " + state(view, member))
                .collect(Collectors.joining(", "));
    }
}
