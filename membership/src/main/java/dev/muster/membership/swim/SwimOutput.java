package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.util.Optional;

/** An action or event that the {@link Swim} state machine returns for its caller to perform or publish. */
public sealed interface SwimOutput {
    /** Calls the method of {@code handler} that matches the type of this output. */
    default void dispatchTo(Handler handler) {
        if (this instanceof Send output) {
            handler.onSend(output);
        } else if (this instanceof MemberChanged output) {
            handler.onMemberChanged(output);
        } else if (this instanceof LinkChanged output) {
            handler.onLinkChanged(output);
        } else if (this instanceof IsolationChanged output) {
            handler.onIsolationChanged(output);
        } else if (this instanceof Expelled output) {
            handler.onExpelled(output);
        } else {
            throw new AssertionError("unhandled " + this);
        }
    }

    /** A request to send {@code packet} to the host and port of {@code to}. The uid is ignored. */
    record Send(NodeId to, Packet packet) implements SwimOutput {}

    /** The state of another member changed. {@code before} is empty if the member is new. */
    record MemberChanged(Optional<MemberState> before, MemberState after) implements SwimOutput {}

    /** The direct link to {@code peer} went down (only indirect probes succeed) or came back up. */
    record LinkChanged(NodeId peer, Link link) implements SwimOutput {}

    /** This node stopped receiving packets from all peers, or started receiving them again. */
    record IsolationChanged(Isolation isolation) implements SwimOutput {}

    /**
     * This node must stop, because another node reported it as left or removed, or because it cannot raise its
     * incarnation any further. {@code memberState} is the update that caused this.
     */
    record Expelled(MemberState memberState) implements SwimOutput {}

    /** A visitor with one method per output type, so that the compiler checks that all of them are handled. */
    interface Handler {
        void onSend(Send output);

        void onMemberChanged(MemberChanged output);

        void onLinkChanged(LinkChanged output);

        void onIsolationChanged(IsolationChanged output);

        /** Stops the local node. */
        void onExpelled(Expelled output);
    }

    /** The state of the direct network link from this node to a peer. */
    public enum Link {
        /** The peer acknowledges direct probes. */
        UP,
        /** Direct probes fail, but indirect probes through helpers succeed. */
        DOWN
    }
}
