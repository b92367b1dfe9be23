package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks quorum intersection, on which leases and claims depend, for all clusters of up to four members and all pairs
 * of views that can exist at the same time.
 */
@Tag("slow")
class QuorumTest {
    private static final int MEMBERS = 4;
    private static final int ALL = (1 << MEMBERS) - 1;

    private final ConcurrentViews views = new ConcurrentViews(MEMBERS);
    private final int[] quorums = new int[views.count()];

    /** Returns pairs of a strategy and the bit mask of the members that have its role. */
    static Stream<Arguments> strategies() {
        return Stream.of(
                Arguments.of(new KeepMajority(""), ALL),
                Arguments.of(new KeepMajority("r"), 0b0101),
                Arguments.of(new KeepMajority("r"), 0b0000),
                Arguments.of(new StaticQuorum(1, ""), ALL),
                Arguments.of(new StaticQuorum(2, ""), ALL),
                Arguments.of(new StaticQuorum(2, "r"), 0b0111),
                Arguments.of(new KeepOldest(KeepOldest.IfAlone.DOWN, ""), ALL),
                Arguments.of(new KeepOldest(KeepOldest.IfAlone.KEEP, ""), ALL),
                Arguments.of(new KeepOldest(KeepOldest.IfAlone.DOWN, "r"), 0b1101),
                Arguments.of(new KeepReferee(new ContactPoint("b", 1), 1), ALL),
                Arguments.of(new DownAll(), ALL));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("strategies")
    void any_two_quorums_share_a_member_while_members_join_and_leave(Strategy strategy, int roles) {
        Arrays.fill(quorums, -1);
        for (int seen = 0; seen < views.count(); seen++) {
            if (views.isSeenByAll(seen)) {
                int[] before = views.before(seen);
                int leader = views.onlyLeader(seen);
                int old = quorums(strategy, roles, before, 0);
                int behind = quorums(strategy, roles, before, leader);
                int ahead = quorums(strategy, roles, views.after(seen), 0);

                assertThat(areDisjoint(old, old) || areDisjoint(behind, ahead))
                        .as("two quorums after all have seen: %s", views.describe(seen))
                        .isFalse();
            }
        }
    }

    /**
     * Returns a bit set of the sides that are a quorum, in any of the views {@code seen}, for a member other than
     * {@code leader}.
     */
    private int quorums(Strategy strategy, int roles, int[] seen, int leader) {
        int all = 0;
        for (int view : seen) {
            if (quorums[view] < 0) {
                quorums[view] = quorums(strategy, roles, view);
            }
            all |= quorums[view] & sidesWithAnyOf(views.holders(view) & ~leader);
        }
        return all;
    }

    private int quorums(Strategy strategy, int roles, int view) {
        Census census = views.census(view, roles);
        int found = 0;
        for (int side = 1; side <= ALL; side++) {
            boolean canGrant = (side & ~views.granters(view)) == 0;
            if (canGrant && strategy.holds(census, views.side(side))) {
                found |= 1 << side;
            }
        }
        return found;
    }

    private static int sidesWithAnyOf(int members) {
        int sides = 0;
        for (int side = 1; side <= ALL; side++) {
            sides |= (side & members) == 0 ? 0 : 1 << side;
        }
        return sides;
    }

    private static boolean areDisjoint(int some, int others) {
        for (int side = 1; side < ALL; side++) {
            for (int other = 1; other < ALL; other++) {
                if ((side & other) == 0 && (some >> side & 1) == 1 && (others >> other & 1) == 1) {
                    return true;
                }
            }
        }
        return false;
    }
}
