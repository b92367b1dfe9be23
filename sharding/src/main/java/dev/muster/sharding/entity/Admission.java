package dev.muster.sharding.entity;

import dev.muster.sharding.NotOwner;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.delivery.Verdict;

/** Answers the requests that an entity does not take. One for each entity type; thread safe. */
record Admission(ShardingTallies tallies, Backoffs backoffs) {
    /** What is said of a node without a lease, before what became of the request. */
    static final String NOT_SERVED = "is not served here: too few members hear this node; ";

    /** The entity could not come into memory. */
    void notStarted(Delivery delivery, Throwable cause) {
        if (cause instanceof NotOwner) {
            tallies.fenced.increment();
            refuse(delivery, Verdict.NOT_OWNER, NOT_SERVED + "nothing was done");
            return;
        }
        tallies.undelivered.increment();
        refuse(delivery, Verdict.ENTITY_FAILED, "could not start: " + EntityInstance.text(cause));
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
}
