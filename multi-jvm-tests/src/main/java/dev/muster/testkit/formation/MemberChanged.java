package dev.muster.testkit.formation;

import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.testkit.View;
import java.io.Serializable;
import java.util.Locale;

/**
 * A membership change that a node observed, together with its complete view. From startup on, each node pushes one of
 * these for every {@link MembershipEvent} that it receives.
 *
 * @param kind the type of change
 * @param address the affected member's address, as {@code host:port}
 * @param run the member's node id: its address plus the uid that distinguishes restarts at that address
 * @param view the observer's view of all members after this change, possibly including later changes
 */
public record MemberChanged(Kind kind, String address, String run, View view) implements Serializable {
    /** The type of change, with one constant for each subtype of {@link MembershipEvent}. */
    public enum Kind {
        /** See {@link MembershipEvent.Joined}. */
        JOINED,
        /** See {@link MembershipEvent.Up}. */
        UP,
        /** See {@link MembershipEvent.Unreachable}. */
        UNREACHABLE,
        /** See {@link MembershipEvent.Reachable}. */
        REACHABLE,
        /** See {@link MembershipEvent.Leaving}. */
        LEAVING,
        /** See {@link MembershipEvent.Downed}. */
        DOWNED,
        /** See {@link MembershipEvent.Removed}. */
        REMOVED,
        /** See {@link MembershipEvent.Suspected}. */
        SUSPECTED,
        /** See {@link MembershipEvent.Trusted}. */
        TRUSTED,
        /** See {@link MembershipEvent.LinkDown}. */
        LINK_DOWN,
        /** See {@link MembershipEvent.LinkUp}. */
        LINK_UP;

        /** Returns the kind that corresponds to the event. */
        public static Kind of(MembershipEvent event) {
            String words = event.getClass().getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "_");
            return valueOf(words.toUpperCase(Locale.ROOT));
        }
    }

    /** Returns the report of an event, with the view that the node has after it. */
    public static MemberChanged of(MembershipEvent event, Membership membership) {
        return new MemberChanged(
                Kind.of(event), event.node().address(), event.node().toString(), View.of(membership));
    }

    /** Returns the kind and the address, such as {@code UNREACHABLE 127.0.0.1:25001}. */
    @Override
    public String toString() {
        return kind + " " + address;
    }
}
