package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.Verdict;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** An ask of another node; the answer goes into a stream to it. Thread safe. */
public final class RemoteAsk implements ReplyTo {
    private final OutboundStream back;
    private final long number;
    private final long timeoutMillis;
    private final long arrivedNanos = System.nanoTime();
    private final TypeProtocol protocol;
    private final Protocols protocols;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    /**
     * An ask of the node at the end of the stream {@code back}, which has that number there.
     *
     * @param timeoutMillis how much longer the caller was going to wait when the request left; negative if unknown
     */
    public RemoteAsk(OutboundStream back, long number, long timeoutMillis, TypeProtocol protocol, Protocols protocols) {
        this.timeoutMillis = timeoutMillis;
        this.back = back;
        this.number = number;
        this.protocol = protocol;
        this.protocols = protocols;
    }

    @Override
    public long number() {
        throw new AssertionError("the ask of " + back.receiver().node() + " in a stream to another node");
    }

    @Override
    public void isSentTo(NodeId node) {
        throw new AssertionError("the ask of " + back.receiver().node() + " is sent on to " + node);
    }

    @Override
    public long remainingMillis() {
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - arrivedNanos);
        return timeoutMillis < 0 ? timeoutMillis : Math.max(0, timeoutMillis - waitedMillis);
    }

    @Override
    public boolean isGivenUp() {
        return isAnswered.get();
    }

    @Override
    public void notYet(Delivery asked, String text) {
        if (back.receiver().knowsNotYet()) {
            fail(Verdict.NOT_YET, text);
        } else {
            fail(Verdict.NOT_OWNER, text + "; nothing was done");
        }
    }

    @Override
    public boolean isTold() {
        return false;
    }

    @Override
    public void reply(Class<?> request, @Nullable Object value) {
        if (isAnswered.compareAndSet(false, true)) {
            back.answer(number, Answer.reply(protocols, protocol, request, value, back.receiver()::limit));
        }
    }

    @Override
    public void answer(Answer answer) {
        if (isAnswered.compareAndSet(false, true)) {
            back.answer(number, answer);
        }
    }

    @Override
    public void fail(Verdict verdict, String text) {
        if (isAnswered.compareAndSet(false, true)) {
            back.answer(number, Answer.of(verdict, text));
        }
    }
}
