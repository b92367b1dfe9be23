package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/** What {@link Downing} asks of its shell, to be carried out in order. */
public sealed interface Output {
    /** Calls the method of {@code handler} that is for this kind. */
    void handledBy(Handler handler);

    /** Send {@code message} to {@code to}; it may be lost. */
    record Send(NodeId to, Message message) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.send(this);
        }
    }

    /** Try to connect to where {@code node} listens, and say what became of it. */
    record Try(NodeId node) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.tryPort(this);
        }
    }

    /** This node may act until then, on its monotonic clock, and not beyond; replaces what was said before. */
    record Lease(long untilNanos) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.lease(this);
        }
    }

    /** This node has a lease, and had none before. */
    record Entitled() implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.entitled(this);
        }
    }

    /** The lease of this node has ended, as these members did not grant it another: for people, who want to know why it does nothing. */
    record Lapsed(SortedSet<NodeId> missing) implements Output {
        /** Copies the members. */
        public Lapsed {
            missing = Collections.unmodifiableSortedSet(new TreeSet<>(missing));
        }

        @Override
        public void handledBy(Handler handler) {
            handler.lapsed(this);
        }
    }

    /**
     * A removed member may act until then: let nothing that it hosted start elsewhere before. Later outputs of this
     * kind add to earlier ones.
     */
    record Unfenced(NodeId node, long untilNanos) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.unfenced(this);
        }
    }

    /** {@code node} can act no more and is being downed: whoever watches it need not wait until it is silent for long. */
    record Cleared(NodeId node) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.cleared(this);
        }
    }

    /** Down the victims of {@code decision}. */
    record Down(Decision decision) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.down(this);
        }
    }

    /** Acquire the lease that is kept outside of the cluster, after that delay, and say whether that succeeded. */
    record Acquire(Duration delay) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.acquire(this);
        }
    }

    /** Ask the store what it keeps of this cluster. */
    record Consult() implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.consult(this);
        }
    }

    /** Have the store replace what it keeps. */
    record Write(ClusterRecord next) implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.write(this);
        }
    }

    /** Release that lease. */
    record Release() implements Output {
        @Override
        public void handledBy(Handler handler) {
            handler.release(this);
        }
    }

    /** One method per kind of output, so a shell that forgets one does not compile. */
    interface Handler {
        void send(Send output);

        void tryPort(Try output);

        void lease(Lease output);

        void entitled(Entitled output);

        void lapsed(Lapsed output);

        void unfenced(Unfenced output);

        void cleared(Cleared output);

        void down(Down output);

        void acquire(Acquire output);

        void consult(Consult output);

        void write(Write output);

        void release(Release output);
    }
}
