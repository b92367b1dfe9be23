package dev.muster.sharding.behavior;

import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.Verdict;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that one instance of an entity is to answer later. Those that are left when it ends go back to whoever asked, who sends them again.
 * Not thread safe: the instance owns it.
 */
public final class PutOff {
    private final EntityBehavior behavior;
    private final Set<Late> all = new LinkedHashSet<>();

    /** For the instance with this behavior. */
    public PutOff(EntityBehavior behavior) {
        this.behavior = behavior;
    }

    /** Puts a request of the class {@code asked} off. One that was told is over with this. */
    public void add(LateReplies replies, Delivery delivery, Class<?> asked) {
        if (delivery.replyTo().isTold()) {
            return;
        }
        Late late = new Late(delivery, asked);
        all.add(late);
        replies.add(late);
    }

    /** The answers that the last code gave do not leave: those who wait for them go back, as nothing else in the entity knows them any more. */
    public void withdraw() {
        sendBack(all.stream().filter(late -> late.isAnswered).toList(), "cannot store yet what it would answer with");
    }

    /** The instance ends. */
    public void end() {
        sendBack(List.copyOf(all), "has not answered before it left memory");
    }

    private void sendBack(List<Late> some, String reason) {
        some.forEach(all::remove);
        for (Late late : some) {
            Delivery delivery = late.delivery;
            delivery.replyTo().notYet(delivery, delivery.label() + " " + reason);
        }
    }

    /** One of them. Its answer leaves with all else that the code at work asks for, or not at all; then the instance ends, and it goes back. */
    private final class Late implements LateReplies.Asker {
        private final Delivery delivery;
        private final Class<?> asked;
        /** It has its answer, which may still wait for a write. */
        private boolean isAnswered;

        Late(Delivery delivery, Class<?> asked) {
            this.delivery = delivery;
            this.asked = asked;
        }

        @Override
        public void reply(@Nullable Object value) {
            answer(sent -> sent.replyTo().reply(asked, value));
        }

        @Override
        public void reject(String reason) {
            answer(sent -> sent.replyTo().fail(Verdict.REJECTED, reason));
        }

        @Override
        public void giveWay() {
            answer(sent -> sent.replyTo()
                    .fail(
                            Verdict.OVERLOADED,
                            sent.label() + " has more than " + LateReplies.MOST + " requests to answer later"));
        }

        private void answer(Consumer<Delivery> answer) {
            isAnswered = true;
            Runnable message = () -> {
                if (all.remove(this)) {
                    answer.accept(delivery);
                }
            };
            if (!behavior.holds(message)) {
                message.run();
            }
        }
    }
}
