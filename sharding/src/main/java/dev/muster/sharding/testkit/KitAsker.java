package dev.muster.sharding.testkit;

import dev.muster.membership.NodeId;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.codec.RoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.Verdict;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Whoever waits for the answer to a request in an {@link EntityKit}.
 *
 * @param request the class of the request
 * @param answer takes the reply, or the failure if the second argument is there
 * @param again puts the request to the entity once more
 */
record KitAsker(
        TypeProtocol protocol,
        Class<?> request,
        BiConsumer<@Nullable Object, @Nullable EntityException> answer,
        Consumer<Delivery> again)
        implements ReplyTo {
    @Override
    public void reply(Class<?> asked, @Nullable Object value) {
        answer.accept(RoundTrip.reply(protocol, asked, value), null);
    }

    @Override
    public void answer(Answer given) {
        if (given.verdict() == Verdict.SUCCESS) {
            answer.accept(protocol.reply(request, given.value()), null);
        } else {
            fail(given.verdict(), given.text());
        }
    }

    @Override
    public void fail(Verdict verdict, String text) {
        answer.accept(null, verdict.exception(text));
    }

    @Override
    public void notYet(Delivery delivery, String text) {
        again.accept(delivery);
    }

    @Override
    public long number() {
        return 0;
    }

    @Override
    public long remainingMillis() {
        return -1;
    }

    @Override
    public void isSentTo(NodeId node) {}

    @Override
    public boolean isGivenUp() {
        return false;
    }

    @Override
    public boolean isTold() {
        return false;
    }
}
