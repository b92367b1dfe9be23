package dev.muster.sharding.entity;

import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.delivery.ReplyTo;
import dev.muster.sharding.delivery.SettledKey;
import dev.muster.sharding.delivery.Verdict;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Lets requests through to an entity's code, and answers those that it does not take. One for each entity type; thread safe. */
record Admission(Hosting hosting, ShardingTallies tallies, Backoffs backoffs) {
    /** How long what an entity tells itself waits when its node has no lease. */
    static final Duration PAUSE = Duration.ofMillis(100);
    /** How long it waits when what it leads to cannot be stored yet. A rollout takes minutes. */
    static final Duration LONG_PAUSE = Duration.ofSeconds(5);

    /** What is said of a node without a lease, before what became of the request. */
    private static final String NOT_SERVED = "is not served here: too few members hear this node; ";

    /** The request as the code of an entity in memory gets it; null when it needs no handler or cannot have one now, and has been answered. */
    @Nullable
    Object admit(Delivery delivery, EntityInstance instance) {
        if (!instance.mayAct()) {
            fenced(delivery.replyTo(), delivery.label(), "nothing was done");
            return null;
        }
        if (delivery.key() instanceof SettledKey key) {
            LedgerKeeper keeper = instance.keeper();
            if (keeper == null || keeper.isSettled(key)) {
                delivery.replyTo().fail(Verdict.FORGOTTEN, Verdict.HANDLED);
            } else {
                delivery.replyTo().fail(Verdict.REJECTED, "not yet");
            }
            return null;
        }
        String refusal = instance.behavior().refusal();
        if (refusal != null) {
            tallies.overloads.increment();
            delivery.replyTo().fail(Verdict.OVERLOADED, refusal);
            return null;
        }
        Object request =
                delivery.request() instanceof Encoded encoded ? decoded(delivery, encoded) : delivery.request();
        if (request == null || delivery.key() == null) {
            return request;
        }
        if (!hosting.abilities().includeAnswers()) {
            notYet(delivery, new NotYet("a member is of a release without once(...)"));
            return null;
        }
        return instance.keeping().settles(delivery, request, System.currentTimeMillis()) ? null : request;
    }

    private @Nullable Object decoded(Delivery delivery, Encoded encoded) {
        try {
            return hosting.protocol().request(encoded);
        } catch (NotYet unknown) {
            notYet(delivery, unknown);
        } catch (UnserializableMessage malformed) {
            if (hosting.rollout().isUnderWay()) { // the other release's constructor has taken it
                notYet(delivery, new NotYet(text(malformed), malformed));
            } else {
                tallies.unserializableMessages.increment();
                delivery.replyTo().fail(Verdict.UNSERIALIZABLE, text(malformed));
            }
        }
        return null;
    }

    /** What a message asks for cannot be done yet, and nothing was: it comes again. */
    static void postpone(@Nullable Object message, NotYet reason, EntityInstance instance, Activation entity) {
        if (message instanceof Delivery delivery) {
            notYet(delivery, reason);
        } else if (message instanceof RunningTimers.Fired fired && fired.period() == null) {
            instance.arm(fired, LONG_PAUSE);
        } else if (message instanceof Piped) {
            instance.behavior().awaitPipe();
            entity.later(LONG_PAUSE, message);
        } else if (message instanceof MessageRelay.Reaction) {
            entity.later(LONG_PAUSE, message);
        }
    }

    private static void notYet(Delivery delivery, NotYet reason) {
        String guess = reason.isBusy() ? "" : "; probably a new release is being rolled out";
        delivery.replyTo().notYet(delivery, delivery.label() + " cannot do this yet: " + reason.getMessage() + guess);
    }

    /** The node of an entity in memory has no lease. */
    void fenced(ReplyTo asker, String label, String outcome) {
        tallies.fenced.increment();
        asker.fail(Verdict.NOT_OWNER, label + " " + NOT_SERVED + outcome);
    }

    /** The entity could not come into memory. */
    void notStarted(Delivery delivery, Throwable cause) {
        if (cause instanceof NotOwner) {
            tallies.fenced.increment();
            refuse(delivery, Verdict.NOT_OWNER, NOT_SERVED + "nothing was done");
            return;
        }
        tallies.undelivered.increment();
        refuse(delivery, Verdict.ENTITY_FAILED, "could not start: " + text(cause));
    }

    /** The entity left memory without having looked at the request. */
    void undelivered(Delivery delivery) {
        tallies.undelivered.increment();
        refuse(
                delivery,
                Verdict.ENTITY_FAILED,
                "stopped before it took this request; nothing was done, and it may be asked again");
    }

    /** The entity has failed again and again. */
    void down(Delivery delivery) {
        tallies.undelivered.increment();
        refuse(delivery, Verdict.ENTITY_FAILED, backoffs.reason(delivery.entityId(), System.nanoTime()));
    }

    /** So many requests wait already. */
    void overloaded(Delivery delivery, int waiting) {
        tallies.overloads.increment();
        refuse(delivery, Verdict.OVERLOADED, "has " + waiting + " requests waiting");
    }

    private static void refuse(Delivery delivery, Verdict verdict, String why) {
        String sentence = delivery.label() + " " + why;
        if (delivery.key() == null) {
            delivery.replyTo().fail(verdict, sentence);
        } else { // it comes again until it has run
            delivery.replyTo().notYet(delivery, sentence);
        }
    }

    /** A failure in a sentence for whoever asked. */
    static String text(Throwable cause) {
        if (cause instanceof UnserializableMessage) {
            return String.valueOf(cause.getMessage());
        }
        return cause.getMessage() == null
                ? cause.getClass().getSimpleName()
                : cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
}
