package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.util.Optional;

/** What the machine wants done or made known. */
public sealed interface SwimOutput {
    /** Calls the method of {@code handler} for this kind of output. */
    void dispatchTo(Handler handler);

    /** Send {@code packet} to the address of {@code to}, whichever run it names. */
    record Send(NodeId to, Packet packet) implements SwimOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onSend(this);
        }
    }

    /** The belief about another node changed, from nothing when it is new. */
    record MemberChanged(Optional<MemberState> before, MemberState after) implements SwimOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onMemberChanged(this);
        }
    }

    /** Direct probes of {@code peer} began to fail while helpers reach it, or are answered again. */
    record LinkChanged(NodeId peer, Link link) implements SwimOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onLinkChanged(this);
        }
    }

    /** This node stopped hearing anyone, or hears again. */
    record IsolationChanged(Isolation isolation) implements SwimOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onIsolationChanged(this);
        }
    }

    /** The others hold this run for gone, as {@code memberState} says: it must stop. */
    record Expelled(MemberState memberState) implements SwimOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onExpelled(this);
        }
    }

    /** One method per kind of output, so a shell that forgets one does not compile. */
    interface Handler {
        /** To be sent. */
        void onSend(Send output);

        /** To be made known. */
        void onMemberChanged(MemberChanged output);

        /** To be made known. */
        void onLinkChanged(LinkChanged output);

        /** To be made known. */
        void onIsolationChanged(IsolationChanged output);

        /** To stop on. */
        void onExpelled(Expelled output);
    }

    /** Whether this node reaches another one without help. */
    public enum Link {
        /** Its probes are answered. */
        UP,
        /** Its own probes are not answered, those of its helpers are. */
        DOWN
    }
}
