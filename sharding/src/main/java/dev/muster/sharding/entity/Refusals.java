package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/** Answers and counts the requests that an entity does not handle. There is one for each entity type; thread safe. */
final class Refusals {
    private static final Logger LOG = OneLineLogger.of(Admission.class);

    private static final long DROP_LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** What is said of a node without a lease, before what became of the request. */
    private static final String NOT_SERVED = "is not served here: too few members hear this node; ";

    private final ShardingTallies tallies;
    private final Backoffs backoffs;
    private final AtomicLong nextDropLogNanos = new AtomicLong(System.nanoTime());

    Refusals(ShardingTallies tallies, Backoffs backoffs) {
        this.tallies = tallies;
        this.backoffs = backoffs;
    }

    /** Refuses a request that cannot be handled until a rollout is over. */
    static void notYet(Delivery delivery, NotYet reason) {
        String text = delivery.label() + " cannot do this yet: " + reason.getMessage();
        delivery.replyTo().notYet(delivery, text + "; probably a new release is being rolled out");
    }

    /** Fails a request that leaves the {@link Backlog} unhandled. */
    void expired(Delivery delivery, String text) {
        if (!delivery.replyTo().isTold()) {
            delivery.replyTo().fail(Verdict.NOT_OWNER, text);
            return;
        }
        tallies.undelivered.increment();
        long nowNanos = System.nanoTime();
        long nextNanos = nextDropLogNanos.get();
        if (nowNanos - nextNanos >= 0
                && nextDropLogNanos.compareAndSet(nextNanos, nowNanos + DROP_LOG_INTERVAL_NANOS)) {
            LOG.warn("Dropped a tell; further drops within a minute are only counted: [{}]", text);
        }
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
